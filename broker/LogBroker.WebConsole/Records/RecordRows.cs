using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>
/// Decodes the records of one call, and turns them into rows with the call's columns and key type. If the registry does not respond, the
/// call's remaining records stay bytes, so that they can still be read while the cluster has no controller. Not thread-safe.
/// </summary>
internal sealed class RecordRows
{
    private const int SampledRowsMax = 50;
    private const int OfferedFieldsMax = 200;

    private readonly ApiCall _call;
    private readonly KeyType _keyType;
    private readonly RecordColumn[] _columns;
    private readonly string? _term;
    private readonly HashSet<string> _offered = [];
    private long _rows;

    public RecordRows(ApiCall call)
    {
        SearchExpression? query = SearchExpression.Parse(call.Text("query") ?? "");
        _call = call;
        _keyType = TypedKeys.TypeOf(call);
        _columns = RecordColumn.AllOf(call.Text("columns"), query);
        _term = QueryParts.FirstTermOf(query);
    }

    /// <summary>Why the call has stopped decoding, or null.</summary>
    public string? Failure { get; private set; }

    /// <summary>The columns of the rows, and the word to mark in them.</summary>
    public object Layout => new { Columns = _columns.Select(column => new { column.Name, column.IsSearched }), Term = _term };

    public async ValueTask<ShownRecord> DecodeAsync(ShownRecord record)
    {
        try
        {
            return Failure is null ? await _call.Decoder.DecodeAsync(_call.Session.FastClient, record, _call.Cancellation) : record;
        }
        catch (LogBrokerException e)
        {
            Failure = $"the schema could not be fetched: {e.Message}";
            return record;
        }
    }

    public ValueTask<RecordRow> OfAsync(ConsumedRecord record) => OfAsync(ShownRecord.Of(record), _keyType);

    public async ValueTask<RecordRow> OfAsync(ShownRecord record, KeyType keyType)
    {
        // A small number begins with a zero byte, as does a key that names a schema.
        ShownRecord shown = await DecodeAsync(keyType == KeyType.Auto ? record : record with { Key = null });
        Preview? key = shown.KeyDecoding?.Json is null && record.Key is { } bytes
            ? TypedKeys.Show(bytes.Span, keyType)
            : Preview.OfDecoded(record.Key, shown.Key);
        var row = new RecordRow(shown.Partition, shown.Offset, shown.TimestampMs, key, Preview.OfDecoded(record.Value, shown.Value))
        {
            Failure = ReasonOf(record),
        };
        return WithFields(row, shown with { Key = shown.Key ?? record.Key });
    }

    private static string? ReasonOf(ShownRecord record) =>
        record.Headers.LastOrDefault(header => header.Key == "dead-letter.reason").Value is { } reason
            ? Encoding.UTF8.GetString(reason.Span[..Math.Min(reason.Length, 200)])
            : null;

    private RecordRow WithFields(RecordRow row, ShownRecord record)
    {
        bool isSampled = _rows++ < SampledRowsMax;
        if (!isSampled && _columns.Length == 0 && _term is null)
        {
            return row;
        }

        using var fields = new RecordFields(record);
        string?[] cells = [.. _columns.Select(column => fields.CellOf(column.Field))];
        bool lacksTerm = _term is not null && !cells.Append(row.Key?.Text).Append(row.Value?.Text)
            .Any(text => text?.Contains(_term, StringComparison.OrdinalIgnoreCase) == true);
        return row with
        {
            Cells = cells,
            NewFields = isSampled ? [.. fields.Names.TakeWhile(_ => _offered.Count < OfferedFieldsMax).Where(_offered.Add)] : [],
            Found = lacksTerm ? fields.Find(_term!) : null,
        };
    }
}
