using System.Globalization;
using System.Text;

namespace LogBroker.Bench.Interfaces;

/// <summary>A record of ten fields and about 200 bytes of JSON. Its number determines it.</summary>
internal readonly record struct Order(int Number)
{
    public const string CsvHeader = "id,customer,status,total,weight,created,note,tags,city,zip";

    public const string AvroSchema = """
        {"type": "record", "name": "Order", "fields": [
          {"name": "id", "type": "long"},
          {"name": "customer", "type": "string"},
          {"name": "status", "type": {"type": "enum", "name": "Status", "symbols": ["NEW", "PAID", "SENT"]}},
          {"name": "total", "type": {"type": "bytes", "logicalType": "decimal", "precision": 18, "scale": 2}},
          {"name": "weight", "type": "double"},
          {"name": "created", "type": {"type": "long", "logicalType": "timestamp-millis"}},
          {"name": "note", "type": ["null", "string"]},
          {"name": "tags", "type": {"type": "array", "items": "string"}},
          {"name": "address", "type": {"type": "record", "name": "Address", "fields": [
            {"name": "city", "type": "string"}, {"name": "zip", "type": "int"}]}}]}
        """;

    private static readonly string[] Statuses = ["NEW", "PAID", "SENT"];
    private static readonly string[] AllTags = ["web", "gift", "express"];

    /// <summary>No other order has this word.</summary>
    public string Customer => $"customer{Number}";

    public string Status => Statuses[Number % Statuses.Length];

    private uint Hash => unchecked((uint)Number * 2_654_435_761);

    private decimal Total => Hash % 1_000_000 / 100m;

    private double Weight => Hash % 50_000 / 1000.0;

    private DateTime Created => DateTime.UnixEpoch.AddMilliseconds(1_770_000_000_000 + (7L * Number));

    private string? Note => Number % 4 == 0 ? $"{Hash:x8}{~Hash:x8}{Hash / 3:x8}{Hash / 7:x8}" : null;

    private IEnumerable<string> Tags => AllTags.Take(Number % 4);

    public byte[] ToJson()
    {
        string note = Note is null ? "null" : $"\"{Note}\"";
        string tags = string.Join(',', Tags.Select(tag => $"\"{tag}\""));
        return Encoding.UTF8.GetBytes(string.Create(
            CultureInfo.InvariantCulture,
            $"{{\"id\":{Number},\"customer\":\"{Customer}\",\"status\":\"{Status}\",\"total\":{Total},\"weight\":{Weight},"
            + $"\"created\":\"{Created:yyyy-MM-ddTHH:mm:ss.fffZ}\",\"note\":{note},\"tags\":[{tags}],"
            + $"\"address\":{{\"city\":\"city-{Hash % 500}\",\"zip\":{Hash % 90_000}}}}}"));
    }

    public string ToCsv() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Number},{Customer},{Status},{Total},{Weight},{Created:yyyy-MM-ddTHH:mm:ss.fffZ},{Note},\"{string.Join(", ", Tags)}\","
        + $"city-{Hash % 500},{Hash % 90_000}");
}
