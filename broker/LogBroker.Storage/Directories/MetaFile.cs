using System.Globalization;
using System.Text;
using System.Text.Json;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The identity of a data directory: the file <c>meta.json</c>, replaced atomically by a rename. Immutable.
/// <code>
/// { "formatVersion": 1, "clusterId": "32 hex", "nodeId": 1, "directoryId": "32 hex", "loneVoter": true }
/// </code>
/// A cluster member has <c>"loneVoter": false</c> and, once the cluster is formed, <c>"formedWith": [{ "nodeId", "directoryId" }, …]</c>;
/// until then its cluster id is all zeros. The last field is <c>"checksum": "8 hex"</c>, the CRC-32C of the other fields as this program
/// formats them, so reformatting the file does not invalidate it. Older directories have none. While there is a journal, the file has
/// <c>"formatVersion": 6</c>, <c>"formatVersionWithout": 1</c> and <c>"journal": { "id": "32 hex" }</c>. Version 5 had that second version
/// inside the journal. Versions 2, 3 and 5, and <c>"inDoubt": true</c> of version 6, are only read. R-numbers refer to
/// docs/internals/replication.md.
/// </summary>
/// <param name="FormatVersion">Version of the formats in the directory, apart from the journal. It never decreases.</param>
/// <param name="ClusterId">The cluster.</param>
/// <param name="NodeId">The node.</param>
/// <param name="DirectoryId">The id of this directory; a wiped node gets a new one.</param>
/// <param name="IsSingleNode">True while this node alone is the voter set, so that it may rebuild lost state from its log (R30).</param>
public sealed record MetaFile(int FormatVersion, ClusterId ClusterId, NodeId NodeId, DirectoryId DirectoryId, bool IsSingleNode)
{
    /// <summary>The voters and their directory ids at cluster bootstrap (R27), ordered by id; empty for a standalone node.</summary>
    public IReadOnlyList<BootstrapVoter> BootstrapVoters { get; init; } = [];

    /// <summary>The journal that the next start must replay, or null.</summary>
    public StoredJournal? Journal { get; init; }

    /// <summary>False when the file was read without a checksum and must be rewritten.</summary>
    public bool HasChecksum { get; init; } = true;

    /// <summary>True when the directory belongs to a cluster, of one node or more.</summary>
    public bool IsBootstrapped => ClusterId != default;

    /// <summary>The format version of a new directory.</summary>
    public const int FirstFormatVersion = 1;

    /// <summary>The format version of a directory that may hold transactions (T25 in docs/internals/transactions.md).</summary>
    public const int TransactionsFormatVersion = 4;

    /// <summary>The format version in the file while it names a journal without sector checksums.</summary>
    public const int FirstJournalFormatVersion = 5;

    /// <summary>The format version in the file with a journal (J7 in docs/internals/storage.md).</summary>
    public const int JournalFormatVersion = 6;

    /// <summary>The newest format version that this program reads and writes.</summary>
    public const int CurrentFormatVersion = JournalFormatVersion;

    /// <summary>Name of the file.</summary>
    public const string FileName = "meta.json";

    private const int BytesMax = 64 * 1024;

    private const string LineEnd = "\n";

    /// <summary>On Windows, earlier versions computed the checksum over this line end.</summary>
    private const string OldWindowsLineEnd = "\r\n";

    private static readonly string[] Fields =
        ["formatVersion", "clusterId", "nodeId", "directoryId", "loneVoter", "formedWith", "checksum"];

    /// <summary>The field <c>inDoubt</c>, which has no effect. It is set only to verify the checksum, which covers it.</summary>
    private bool HasDoubt { get; init; }

    private int VersionInFile => this switch
    {
        { Journal.HasSectorChecksums: false } => FirstJournalFormatVersion,
        { Journal: not null } or { HasDoubt: true } => JournalFormatVersion,
        _ => FormatVersion,
    };

    /// <summary>The file as text.</summary>
    public byte[] Encode() => Encode(Checksum(LineEnd), LineEnd);

    private string Checksum(string lineEnd) => Crc32C.Compute(Encode(checksum: null, lineEnd)).ToString("x8", CultureInfo.InvariantCulture);

    private bool Matches(string? checksum) => checksum == Checksum(LineEnd) || checksum == Checksum(OldWindowsLineEnd);

    private byte[] Encode(string? checksum, string lineEnd)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, new JsonWriterOptions { Indented = true, NewLine = lineEnd }))
        {
            json.WriteStartObject();
            json.WriteNumber("formatVersion", VersionInFile);
            json.WriteString("clusterId", ClusterId.ToString());
            json.WriteNumber("nodeId", NodeId.Value);
            json.WriteString("directoryId", DirectoryId.ToString());
            json.WriteBoolean("loneVoter", IsSingleNode);
            if (BootstrapVoters.Count > 0)
            {
                WriteVoters(json);
            }

            WriteJournalAndDoubt(json);
            if (checksum is not null)
            {
                json.WriteString("checksum", checksum);
            }

            json.WriteEndObject();
        }

        stream.Write("\n"u8);
        return stream.ToArray();
    }

    /// <summary>Reads the text; an error says what is wrong with it. A newer format is read no further than its version.</summary>
    public static Result<MetaFile> Decode(ReadOnlySpan<byte> text, string path)
    {
        try
        {
            var reader = new Utf8JsonReader(text);
            using JsonDocument document = JsonDocument.ParseValue(ref reader);
            JsonElement root = document.RootElement;
            int version = root.GetProperty("formatVersion").GetInt32();
            if (version > CurrentFormatVersion)
            {
                return Refusal(
                    string.Create(CultureInfo.InvariantCulture, $"{path}: the directory has format version {version}, ")
                    + string.Create(CultureInfo.InvariantCulture, $"this program reads up to {CurrentFormatVersion}: use a newer program"));
            }

            var meta = new MetaFile(
                version,
                new ClusterId(Guid.ParseExact(root.GetProperty("clusterId").GetString()!, "N")),
                new NodeId(root.GetProperty("nodeId").GetInt32()),
                new DirectoryId(Guid.ParseExact(root.GetProperty("directoryId").GetString()!, "N")),
                root.GetProperty("loneVoter").GetBoolean())
            {
                BootstrapVoters = root.TryGetProperty("formedWith", out JsonElement voters) ? ReadVoters(voters) : [],
                HasChecksum = root.TryGetProperty("checksum", out JsonElement checksum),
            };
            if (version >= FirstJournalFormatVersion)
            {
                meta = WithJournalAndDoubt(meta, root, isVersion5: version == FirstJournalFormatVersion);
            }

            if (!meta.HasChecksum && root.EnumerateObject().Select(p => p.Name).FirstOrDefault(n => !Fields.Contains(n)) is { } unknown)
            {
                return Damaged(path, $"unknown field {ShownValue.Of(unknown)}");
            }

            return !meta.HasChecksum || meta.Matches(checksum.GetString())
                ? meta with { HasDoubt = false }
                : Damaged(path, $"its checksum is {ShownValue.Of(checksum.GetString() ?? "")}, its content has {meta.Checksum(LineEnd)}");
        }
        catch (Exception e) when (
            e is JsonException or KeyNotFoundException or FormatException or InvalidOperationException or ArgumentNullException)
        {
            string shown = ShownValue.Of(Encoding.UTF8.GetString(text));
            return Refusal(
                $"{path} cannot be read, topic data is untouched: {e.Message}; its text is {shown}; restore the file from a backup");
        }
    }

    /// <summary>The file in a directory, or null when there is none.</summary>
    public static Result<MetaFile>? TryRead(IDisk disk, string directory)
    {
        string path = directory + "/" + FileName;
        if (!disk.FileExists(path))
        {
            return null;
        }

        using IDiskFile file = disk.Open(path, DiskAccess.ReadOnly);
        var text = new byte[Math.Min(file.Length, BytesMax)];
        int count = file.Read(0, text);
        return Decode(text.AsSpan(0, count), path);
    }

    /// <summary>Makes this the file in a directory; durable when it returns.</summary>
    public void Write(IDisk disk, string directory) => SmallFile.Replace(disk, directory, FileName, Encode());

    private static MetaFile WithJournalAndDoubt(MetaFile meta, JsonElement root, bool isVersion5) => meta with
    {
        FormatVersion = (isVersion5 ? root.GetProperty("journal") : root).GetProperty("formatVersionWithout").GetInt32(),
        Journal = root.TryGetProperty("journal", out JsonElement journal)
            ? new StoredJournal(Guid.ParseExact(journal.GetProperty("id").GetString()!, "N"), HasSectorChecksums: !isVersion5)
            : null,
        HasDoubt = !isVersion5 && root.TryGetProperty("inDoubt", out JsonElement doubt) && doubt.GetBoolean(),
    };

    private static BootstrapVoter[] ReadVoters(JsonElement voters) =>
    [
        .. voters.EnumerateArray().Select(v => new BootstrapVoter(
            new NodeId(v.GetProperty("nodeId").GetInt32()),
            new DirectoryId(Guid.ParseExact(v.GetProperty("directoryId").GetString()!, "N")))),
    ];

    private void WriteJournalAndDoubt(Utf8JsonWriter json)
    {
        if (VersionInFile == JournalFormatVersion)
        {
            json.WriteNumber("formatVersionWithout", FormatVersion);
        }

        if (Journal is { } journal)
        {
            json.WriteStartObject("journal");
            json.WriteString("id", journal.Id.ToString("N"));
            if (VersionInFile == FirstJournalFormatVersion)
            {
                json.WriteNumber("formatVersionWithout", FormatVersion);
            }

            json.WriteEndObject();
        }

        if (HasDoubt)
        {
            Invariant.Require(VersionInFile == JournalFormatVersion);
            json.WriteBoolean("inDoubt", true);
        }
    }

    private void WriteVoters(Utf8JsonWriter json)
    {
        json.WriteStartArray("formedWith");
        foreach (BootstrapVoter voter in BootstrapVoters)
        {
            json.WriteStartObject();
            json.WriteNumber("nodeId", voter.Node.Value);
            json.WriteString("directoryId", voter.Directory.ToString());
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static BrokerError Damaged(string path, string reason) =>
        Refusal($"{path} is damaged, topic data is untouched: {reason}; restore the file from a backup");

    internal static BrokerError Refusal(string message) => new(ErrorCode.InvalidConfig, message);
}

/// <summary>A journal as <see cref="MetaFile"/> names it.</summary>
/// <param name="Id">Its random id.</param>
/// <param name="HasSectorChecksums">False for one of format version 5.</param>
public readonly record struct StoredJournal(Guid Id, bool HasSectorChecksums = true);
