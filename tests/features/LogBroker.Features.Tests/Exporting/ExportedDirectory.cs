using ParquetSharp;

namespace LogBroker.Features.Tests;

/// <summary>A directory that a test exports to, and the columns of its files.</summary>
internal sealed class ExportedDirectory : IDisposable
{
    private readonly TestDirectory _parent = new();

    public string Path => _parent.File("lake/topic");

    public string[] Files => Directory.Exists(Path) ? [.. Directory.GetFiles(Path, "*.parquet").Order(StringComparer.Ordinal)] : [];

    public string[] Names => [.. Files.Select(file => System.IO.Path.GetFileName(file))];

    public long[] Offsets => [.. Column<long?>("_offset").Select(offset => offset!.Value)];

    /// <summary>The paths of the last file's columns.</summary>
    public string[] Columns
    {
        get
        {
            using var reader = new ParquetFileReader(Files[^1]);
            return ColumnsOf(reader);
        }
    }

    /// <summary>The values of a column in all files.</summary>
    public T[] Column<T>(string path)
    {
        List<T> values = [];
        foreach (string file in Files)
        {
            using var reader = new ParquetFileReader(file);
            for (int index = 0; index < reader.FileMetaData.NumRowGroups; index++)
            {
                using RowGroupReader group = reader.RowGroup(index);
                using LogicalColumnReader<T> column = group.Column(ColumnsOf(reader).IndexOf(path)).LogicalReader<T>();
                values.AddRange(column.ReadAll((int)group.MetaData.NumRows));
            }
        }

        return [.. values];
    }

    public List<string?> Texts(string path) => [.. Column<string?>(path)];

    public void Dispose() => _parent.Dispose();

    private static string[] ColumnsOf(ParquetFileReader reader) =>
        [.. Enumerable.Range(0, reader.FileMetaData.NumColumns).Select(i => reader.FileMetaData.Schema.Column(i).Path.ToDotString())];
}
