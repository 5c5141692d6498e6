using LogBroker.Storage;
using static LogBroker.Metadata.TopicKeyTypes;

namespace LogBroker.Metadata;

/// <summary>The topic keys of schema enforcement: Confluent's four, and one for the content. Pure.</summary>
internal static class SchemaTopicKeys
{
    private const string JavaPackage = "io.confluent.kafka.serializers.subject.";

    public static IReadOnlyList<TopicConfigKey> All { get; } =
    [
        Flag("confluent.key.schema.validation",
            "true: a record is refused unless its key is null, or has the id of a schema that is registered under the key's subject.",
            c => c.RequiresKeySchema, (c, v) => c with { RequiresKeySchema = v }),
        Flag("confluent.value.schema.validation",
            "true: a record is refused unless its value is null, or has the id of a schema that is registered under the value's subject.",
            c => c.RequiresValueSchema, (c, v) => c with { RequiresValueSchema = v }),
        Strategy("key", c => c.KeySubjectStrategy, (c, v) => c with { KeySubjectStrategy = v }),
        Strategy("value", c => c.ValueSubjectStrategy, (c, v) => c with { ValueSubjectStrategy = v }),
        Flag("schema.content.validation",
            "true: a value must fit a schema of its subject, and so must a key that needs a schema id. Plain JSON must fit the subject's "
            + "latest version or an earlier one that the latest can read, unless confluent.value.schema.validation requires an id.",
            c => c.ValidatesContent, (c, v) => c with { ValidatesContent = v }),
    ];

    /// <summary>Takes the names of Confluent's Java classes with or without their package, and shows them with it.</summary>
    private static TopicConfigKey Strategy(
        string part, Func<TopicConfig, SubjectNameStrategy> get, Func<TopicConfig, SubjectNameStrategy, TopicConfig> set)
    {
        TopicConfigKey key = Choice(
            $"confluent.{part}.subject.name.strategy",
            $"The subject of a {part}. TopicNameStrategy: TOPIC-{part}. RecordNameStrategy: the full name of its type. "
            + "TopicRecordNameStrategy: TOPIC-NAME. The Java package may be left out.",
            [
                ("TopicNameStrategy", SubjectNameStrategy.TopicName),
                ("RecordNameStrategy", SubjectNameStrategy.RecordName),
                ("TopicRecordNameStrategy", SubjectNameStrategy.TopicRecordName),
            ],
            get, set);
        return key with
        {
            Apply = (config, text) => key.Apply(config, text.Replace(JavaPackage, "", StringComparison.Ordinal)),
            Show = config => JavaPackage + key.Show(config),
        };
    }
}
