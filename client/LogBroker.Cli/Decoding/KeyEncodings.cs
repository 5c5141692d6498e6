using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// The bytes that a key has under each version of a subject. They begin with the schema's id, so a table has them as different keys.
/// </summary>
internal sealed class KeyEncodings(IReadOnlyList<SchemaEncoder> newestFirst)
{
    public int LatestVersion => newestFirst[0].Version;

    /// <summary>Includes the soft-deleted versions, because their records remain.</summary>
    /// <exception cref="CliException">There is no such subject.</exception>
    public static async Task<KeyEncodings> FetchAsync(LogBrokerClient client, string subject, CancellationToken ct)
    {
        List<SchemaEncoder> encoders = [await SchemaEncoder.FetchAsync(client, subject, SchemaVersion.Latest, null, ct)];
        IReadOnlyList<SchemaVersion> versions = await client.Schemas.ListVersionsAsync(subject, includeDeleted: true, ct);
        foreach (SchemaVersion other in versions.Reverse().Where(v => v.Version != encoders[0].Version))
        {
            encoders.Add(await SchemaEncoder.FetchAsync(client, subject, other.Version, null, ct, includesDeleted: true));
        }

        return new KeyEncodings(encoders);
    }

    /// <summary>Returns the different encodings of a key, each with the newest version that gives it.</summary>
    /// <exception cref="CliException">The key fits no version.</exception>
    public List<(int Version, ReadOnlyMemory<byte> Bytes)> Of(ReadOnlyMemory<byte> key, int number)
    {
        List<(int Version, ReadOnlyMemory<byte> Bytes)> encodings = [];
        foreach (SchemaEncoder encoder in newestFirst)
        {
            if (encoder.EncodeKey(key) is null && !encodings.Exists(known => known.Bytes.Span.SequenceEqual(encoder.Bytes.Span)))
            {
                encodings.Add((encoder.Version, encoder.Bytes.ToArray()));
            }
        }

        return encodings.Count > 0 ? encodings : throw CliException.Usage($"key {number} {newestFirst[0].EncodeKey(key)}");
    }
}
