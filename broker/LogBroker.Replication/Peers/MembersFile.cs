using System.Globalization;
using System.Text.Json;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Stores a node's last member list as <c>nodes.json</c> in its data directory, replaced atomically by a rename.
/// <code>
/// { "clusterId", "version", "restores" if known, "recoveryEpoch", "recoveryId" and "fencedAt" if there are any,
///   "members": [{ "nodeId", "address" }, …], "removed": [{ "nodeId", "directoryId" }, …], "checksum" }
/// </code>
/// The checksum is the CRC-32C of the same JSON without it. The file is outside the state store, because a node that loses the store
/// must still find its peers. Failure policy: a damaged file is treated as missing; the metadata log and the peers restore it.
/// </summary>
public static class MembersFile
{
    internal const string FileName = "nodes.json";

    private const int BytesMax = 4 * 1024 * 1024;

    /// <summary>The member list of a directory that belongs to a cluster; null when it has none, or a damaged one.</summary>
    public static ClusterMembers? Read(IDisk disk, DataDirectory directory, out bool isDamaged) =>
        Read(disk, directory.Path, directory.Meta, out isDamaged);

    /// <summary>Reads the member list of a data directory that is not open.</summary>
    public static ClusterMembers? Read(IDisk disk, string directory, MetaFile meta, out bool isDamaged)
    {
        string path = directory + "/" + FileName;
        isDamaged = false;
        if (!disk.FileExists(path))
        {
            return null;
        }

        using IDiskFile file = disk.Open(path, DiskAccess.ReadOnly);
        var text = new byte[Math.Min(file.Length, BytesMax)];
        ClusterMembers? members = Decode(text.AsMemory(0, file.Read(0, text)), meta.BootstrapVoters);
        isDamaged = members is null;

        // A file of another cluster remains if the node crashed between writing it and meta.json, and then joined elsewhere.
        return members?.Cluster == meta.ClusterId ? members : null;
    }

    /// <summary>Replaces a directory's member list; durable when it returns.</summary>
    /// <exception cref="DiskException">The write failed; the file has either its old or its new content.</exception>
    public static void Write(IDisk disk, DataDirectory directory, ClusterMembers members) =>
        SmallFile.Replace(disk, directory.Path, FileName, Encode(members, ChecksumOf(members)));

    public static string PathOf(DataDirectory directory) => directory.Path + "/" + FileName;

    private static string ChecksumOf(ClusterMembers members) =>
        Crc32C.Compute(Encode(members, checksum: null)).ToString("x8", CultureInfo.InvariantCulture);

    private static byte[] Encode(ClusterMembers members, string? checksum)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, new JsonWriterOptions { Indented = true, NewLine = "\n" }))
        {
            json.WriteStartObject();
            json.WriteString("clusterId", members.Cluster.ToString());
            json.WriteNumber("version", members.Version);
            if (members.Restores is { } restores)
            {
                json.WriteNumber("restores", restores);
            }

            if (members.Recovery != default)
            {
                json.WriteNumber("recoveryEpoch", members.Recovery.Epoch.Value);
                json.WriteString("recoveryId", members.Recovery.Id.ToString("N"));
            }

            if (members.FencedAt != Epoch.None)
            {
                json.WriteNumber("fencedAt", members.FencedAt.Value);
            }

            WriteNodes(json, "members", "address", members.Members.Select(m => (m.Node, m.PeerAddress)));
            WriteNodes(json, "removed", "directoryId", members.Removed.Select(r => (r.Node, r.Directory.ToString())));
            if (checksum is not null)
            {
                json.WriteString("checksum", checksum);
            }

            json.WriteEndObject();
        }

        stream.Write("\n"u8);
        return stream.ToArray();
    }

    private static void WriteNodes(Utf8JsonWriter json, string name, string field, IEnumerable<(NodeId Node, string Text)> nodes)
    {
        json.WriteStartArray(name);
        foreach ((NodeId node, string text) in nodes)
        {
            json.WriteStartObject();
            json.WriteNumber("nodeId", node.Value);
            json.WriteString(field, text);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static ClusterMembers? Decode(ReadOnlyMemory<byte> text, IReadOnlyList<BootstrapVoter> bootstrapVoters)
    {
        static NodeId NodeOf(JsonElement entry) => new(entry.GetProperty("nodeId").GetInt32());
        static string TextOf(JsonElement entry, string field) => entry.GetProperty(field).GetString() ?? "";
        static Guid IdOf(JsonElement entry, string field) => Guid.ParseExact(TextOf(entry, field), "N");
        try
        {
            using JsonDocument document = JsonDocument.Parse(text);
            JsonElement root = document.RootElement;
            var members = new ClusterMembers(
                new ClusterId(IdOf(root, "clusterId")),
                bootstrapVoters,
                [.. root.GetProperty("members").EnumerateArray().Select(m => new ClusterNode(NodeOf(m), TextOf(m, "address")))],
                [
                    .. root.GetProperty("removed").EnumerateArray()
                        .Select(r => new RemovedDirectory(NodeOf(r), new DirectoryId(IdOf(r, "directoryId")))),
                ],
                root.GetProperty("version").GetInt64())
            {
                Restores = root.TryGetProperty("restores", out JsonElement restores) ? restores.GetInt32() : null,
                Recovery = root.TryGetProperty("recoveryEpoch", out JsonElement epoch)
                    ? new RecoveryMark(new Epoch(epoch.GetInt32()), IdOf(root, "recoveryId"))
                    : default,
                FencedAt = root.TryGetProperty("fencedAt", out JsonElement fencedAt) ? new Epoch(fencedAt.GetInt32()) : Epoch.None,
            };
            return TextOf(root, "checksum") == ChecksumOf(members) ? members : null;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or FormatException or InvalidOperationException)
        {
            return null;
        }
    }
}
