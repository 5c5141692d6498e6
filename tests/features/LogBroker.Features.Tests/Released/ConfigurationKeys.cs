using System.Globalization;
using LogBroker.Metadata;
using LogBroker.Server.Configuration;
using LogBroker.Storage;

namespace LogBroker.Features.Tests.Released;

/// <summary>
/// Lists the broker and topic keys with their defaults. Numeric defaults are normalized to the key's unit, so their notation may change.
/// </summary>
internal static class ConfigurationKeys
{
    public static IEnumerable<string> All() =>
    [
        .. ConfigTable.All.SelectMany(OfBroker),
        .. TopicConfigKeys.All.Select(k => $"topic {k.Key} = {k.Show(new TopicConfig())}"),
    ];

    private static IEnumerable<string> OfBroker(ConfigKey key) =>
    [
        $"{key.Name} = {DefaultOf(key)}",
        $"{key.Name}: flag {key.Flag}",
        $"{key.Name}: variable {key.EnvironmentVariable}",
        .. key.ShortFlag is null ? [] : (string[])[$"{key.Name}: flag {key.ShortFlag}"],
        .. key.Choices.Select(word => $"{key.Name}: takes {word}"),
    ];

    private static string DefaultOf(ConfigKey key)
    {
        if (key.TopicKey is { } topicKey)
        {
            TopicConfigKey ofTopic = TopicConfigKeys.Find(topicKey)!;
            return ofTopic.Show(ofTopic.Apply(new TopicConfig(), key.Default).Value);
        }

        Assert.Null(ConfigValue.TryParse(key, key.Default, ConfigOrigin.Default, "default", out ConfigValue? value));
        return key.Type is ConfigType.Integer or ConfigType.Bytes or ConfigType.Duration or ConfigType.Percent
            ? (value!.Number.ToString(CultureInfo.InvariantCulture) + " " + key.Unit).TrimEnd()
            : value!.Text;
    }
}
