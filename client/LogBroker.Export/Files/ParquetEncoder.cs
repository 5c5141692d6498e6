using LogBroker.Export.Columns;
using LogBroker.Export.Rows;
using LogBroker.Protocol;
using ParquetSharp;
using ParquetSharp.Schema;

namespace LogBroker.Export.Files;

/// <summary>The records of a file that could not be decoded: how many, and the first of them.</summary>
internal sealed record UndecodedRecords(int Partition, long FirstOffset, string FirstReason, int Count);

/// <summary>Turns records into a Parquet file.</summary>
internal static class ParquetEncoder
{
    private const int RowGroupBytes = 16 * 1024 * 1024;
    private const int ZstdLevel = 3;

    /// <summary>Text with more distinct values than fit here is left to zstd.</summary>
    private const int DictionaryBytesMax = 64 * 1024;

    /// <summary>Loads Arrow's library, before anything is written.</summary>
    /// <exception cref="ExportException">It has no build for this system.</exception>
    public static void RequireLibrary()
    {
        try
        {
            LogicalType.None().Dispose();
        }
        catch (DllNotFoundException)
        {
            throw new ExportException(
                ExitCode.Unexpected,
                "the library that writes Parquet cannot be loaded: it needs Windows, macOS, or Linux with glibc and libstdc++",
                "on Alpine, run the export from another machine or container; it is only a client");
        }
    }

    /// <summary>Writes the file. Returns null if every record was decoded.</summary>
    public static UndecodedRecords? Write(RecordBuffer buffer, FileSchemas schemas, FileFooter footer, Stream output, CancellationToken ct)
    {
        var rows = new RowColumns(schemas);
        RowGroupSize size = rows.Root.Place.Size;
        using GroupNode schema = rows.Root.ToNode();
        using WriterProperties properties = PropertiesOf(rows);
        using var file = new ParquetFileWriter(output, schema, properties, footer.ToMetadata(), leaveOpen: true);
        UndecodedRecords? first = null;
        int undecoded = 0;
        foreach (LogRecord record in buffer.Records)
        {
            ct.ThrowIfCancellationRequested();
            if (rows.Add(buffer.Partition, record) is { } reason)
            {
                first ??= new UndecodedRecords(buffer.Partition, record.Offset.Value, reason, Count: 1);
                undecoded++;
            }

            if (size.Bytes >= RowGroupBytes)
            {
                WriteRowGroup(file, rows.Root);
            }
        }

        if (size.Bytes > 0)
        {
            WriteRowGroup(file, rows.Root);
        }

        file.Close();
        return first is null ? null : first with { Count = undecoded };
    }

    private static WriterProperties PropertiesOf(RowColumns rows)
    {
        using var builder = new WriterPropertiesBuilder();
        builder.Compression(ParquetSharp.Compression.Zstd).CompressionLevel(ZstdLevel).EnablePageChecksum();
        builder.DisableDictionary().DictionaryPagesizeLimit(DictionaryBytesMax);
        builder.Encoding(rows.Offsets.Place.Path, ParquetSharp.Encoding.DeltaBinaryPacked);
        builder.Encoding(rows.Timestamps.Place.Path, ParquetSharp.Encoding.DeltaBinaryPacked);
        foreach (LeafColumn column in rows.Root.Leaves)
        {
            if (column is BytesColumn)
            {
                builder.EnableDictionary(column.Place.Path);
            }

            // Parquet's minimum and maximum leave out NaN, so DuckDB would skip the row groups that have one.
            if (column.Physical is PhysicalType.Float or PhysicalType.Double)
            {
                builder.DisableStatistics(column.Place.Path);
            }
        }

        return builder.Build();
    }

    private static void WriteRowGroup(ParquetFileWriter file, GroupColumn root)
    {
        using RowGroupWriter group = file.AppendRowGroup();
        foreach (LeafColumn column in root.Leaves)
        {
            using ColumnWriter writer = group.NextColumn();
            column.WriteTo(writer);
            column.Clear();
        }

        group.Close();
        root.Place.Size.Bytes = 0;
    }
}
