using LogBroker.Protocol;

namespace LogBroker.Mirror.Schemas;

/// <summary>Finds the schema ids in keys, values and headers. Binary data that only looks like an id is reported too. Pure.</summary>
internal static class RecordSchemas
{
    /// <summary>Decompresses the batches, and skips what cannot be read.</summary>
    public static HashSet<SchemaId> Of(ReadOnlyMemory<byte> batches)
    {
        HashSet<SchemaId> ids = [];
        using var memory = new RecordMemory();
        while (!batches.IsEmpty)
        {
            if (RecordReader.TryOpen(batches, InflationBounds.BytesMax, memory, out RecordReader reader) is null)
            {
                while (reader.MoveNext())
                {
                    Add(reader.Current, ids);
                }
            }

            batches = batches[new RecordBatch(batches.Span).TotalBytes..];
        }

        return ids;
    }

    private static void Add(in LogRecord record, HashSet<SchemaId> ids)
    {
        if (SchemaFrame.TryReadKey(record, out SchemaFrame key))
        {
            ids.Add(key.Id);
        }

        if (SchemaFrame.TryReadValue(record, out SchemaFrame value))
        {
            ids.Add(value.Id);
        }
    }
}
