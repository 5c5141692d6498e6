using LogBroker.Client;
using LogBroker.Protocol;
using Entry = LogBroker.Client.TableEntry<System.ReadOnlyMemory<byte>, byte[]?>;

namespace LogBroker.Inspection;

/// <summary>
/// The bytes that a key has under each version of a subject. They begin with the schema's id, so a table has them as different keys.
/// </summary>
internal sealed class KeyEncodings(IReadOnlyList<SchemaEncoder> newestFirst)
{
    /// <summary>Includes the soft-deleted versions, because their records remain.</summary>
    public static async Task<KeyEncodings> FetchAsync(LogBrokerClient client, string subject, SchemaEncoder latest, CancellationToken ct)
    {
        List<SchemaEncoder> encoders = [latest];
        IReadOnlyList<SchemaVersion> versions = await client.Schemas.ListVersionsAsync(subject, includeDeleted: true, ct);
        foreach (SchemaVersion other in versions.Reverse().Where(v => v.Version != encoders[0].Version))
        {
            SchemaVersionDescription found = await client.Schemas.GetVersionAsync(subject, other.Version, includeDeleted: true, ct);
            encoders.Add(new SchemaEncoder(new LoadedSchema(found.Resolved), found.Version, messageName: null));
        }

        return new KeyEncodings(encoders);
    }

    /// <summary>Returns for each key the entry that was written last, whichever version of the schema it has.</summary>
    public async Task<IReadOnlyList<Entry>> GetNewestAsync(
        Table<ReadOnlyMemory<byte>, byte[]?> table, ReadOnlyMemory<byte>[] keys, Action<string>? warn, CancellationToken ct)
    {
        var formsOfKeys = keys.Select((key, i) => Of(key, i + 1)).ToList();
        ReadOnlyMemory<byte>[] allForms = [.. formsOfKeys.SelectMany(forms => forms).Select(form => form.Bytes)];
        var responses = new Queue<Entry>(await table.GetManyAsync(allForms, cancellationToken: ct));
        int latest = newestFirst[0].Version;
        List<Entry> newest = [];
        foreach (var forms in formsOfKeys)
        {
            List<(int Version, Entry Entry)> entries = [];
            foreach (var form in forms)
            {
                entries.Add((form.Version, responses.Dequeue()));
            }

            var stored = entries.Where(form => form.Entry.HasValue).OrderByDescending(form => form.Entry.Timestamp).ToList();
            newest.Add(stored.Count > 0 ? stored[0].Entry : entries[0].Entry);
            if (stored.Exists(form => form.Version != latest))
            {
                warn?.Invoke($"key {newest.Count} is stored with version {string.Join(" and ", stored.Select(form => form.Version))} of "
                    + $"its schema, and the latest is {latest}; to the table, each version is another key");
            }
        }

        return newest;
    }

    /// <summary>Returns the different encodings of a key, each with the newest version that gives it.</summary>
    /// <exception cref="LogBrokerException">The key fits no version.</exception>
    private List<(int Version, ReadOnlyMemory<byte> Bytes)> Of(ReadOnlyMemory<byte> key, int number)
    {
        List<(int Version, ReadOnlyMemory<byte> Bytes)> encodings = [];
        foreach (SchemaEncoder encoder in newestFirst)
        {
            if (encoder.EncodeJsonOrText(key) is null && !encodings.Exists(known => known.Bytes.Span.SequenceEqual(encoder.Bytes.Span)))
            {
                encodings.Add((encoder.Version, encoder.Bytes.ToArray()));
            }
        }

        return encodings.Count > 0
            ? encodings
            : throw new LogBrokerException(ErrorCode.InvalidArgument, $"key {number} {newestFirst[0].EncodeJsonOrText(key)}");
    }
}
