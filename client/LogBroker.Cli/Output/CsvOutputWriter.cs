using System.Buffers;

namespace LogBroker.Cli;

/// <summary>Writes a header with the JSON field names, and a row of plain values per item. Nested lists are omitted.</summary>
internal sealed class CsvOutputWriter(CliHost host, bool isForSpreadsheet) : OutputWriter
{
    private readonly CsvRowWriter _rows = new(',', isForSpreadsheet);
    private readonly ArrayBufferWriter<byte> _bytes = new();
    private string[] _header = [];

    public override void Single(OutputRecord record)
    {
        Item(record);
        if (string.Join(", ", record.Lists.Where(l => l.Items.Count > 0).Select(l => l.Name)) is { Length: > 0 } lists)
        {
            host.Stderr.WriteLine($"warning: CSV is one table, so this is left out: {lists}; -o json has everything");
        }
    }

    public override void BeginList(string name)
    {
    }

    public override void Item(OutputRecord record)
    {
        OutputField[] fields = [.. record.Scalars.Where(f => f.InTable)];
        if (!fields.Select(f => f.Name).SequenceEqual(_header))
        {
            _header = [.. fields.Select(f => f.Name)];
            _rows.Write(_header, _bytes);
        }

        _rows.Write(fields.Select(f => OutputText.Plain(f.Value)), _bytes);
        host.Stdout.Write(_bytes.WrittenSpan);
        _bytes.ResetWrittenCount();
    }

    public override void EndList()
    {
    }
}
