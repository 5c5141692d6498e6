using System.Text.Json;
using LogBroker.Client;
using LogBroker.Mirror.Source.Registry;

namespace LogBroker.Cli;

/// <summary>
/// Replays the topic in which Confluent's registry, Karapace and Redpanda store their schemas. Keys are compared by their fields: these
/// registries have written the same key in several byte forms, so compaction leaves outdated records.
/// </summary>
internal static class SchemasTopicReader
{
    public static async Task<SourceRegistry> ReadAsync(LogBrokerClient client, string topic, CancellationToken ct)
    {
        var registry = new SourceRegistry();
        await foreach (ConsumedRecord record in client.ReadAsync(topic, Position.Start, Position.End, cancellationToken: ct))
        {
            try
            {
                JsonElement key = JsonElement.Parse(record.Key.GetValueOrDefault().Span);
                Apply(registry, key, record.Value is { IsEmpty: false } value ? JsonElement.Parse(value.Span) : null);
            }
            catch (Exception e) when (e is JsonException or FormatException)
            {
                throw CliException.Usage(
                    $"{topic}/{record.Partition} offset {record.Offset} is not a record of a schema registry: {e.Message}",
                    "--topic takes the registry's own topic, usually _schemas; or import from the registry's URL");
            }
        }

        return registry;
    }

    private static void Apply(SourceRegistry registry, JsonElement key, JsonElement? value)
    {
        string subject = SourceJson.Optional(key, "subject")?.ToString() ?? SourceRegistry.AllSubjects;
        switch (SourceJson.Text(key, "keytype"), value)
        {
            case ("SCHEMA", null):
                registry.VersionsOf(subject).Remove(SourceJson.Number(key, "version"));
                break;
            case ("SCHEMA", { } stored):
                var version = SourceVersion.Parse(stored);
                registry.VersionsOf(version.Version.Subject)[version.Version.Version] = version;
                break;
            case ("CONFIG", _):
                registry.SetLevel(subject, value);
                break;
            case ("DELETE_SUBJECT", { } deletion):
                int last = SourceJson.Number(deletion, "version");
                Dictionary<int, SourceVersion> versions = registry.VersionsOf(subject);
                foreach (int number in versions.Keys.Where(number => number <= last).ToArray())
                {
                    versions[number] = versions[number].AsDeleted();
                }

                break;
            case ("CLEAR_SUBJECT", not null):
                registry.Subjects[subject] = registry.VersionsOf(subject).Where(v => !v.Value.Version.IsDeleted).ToDictionary();
                break;
        }
    }
}
