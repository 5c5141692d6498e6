using LogBroker.Protocol;

namespace LogBroker.Views;

/// <summary>Builds the index files that travel inside an archived object, and looks up words in them (I13). Thread-safe.</summary>
/// <remarks>Rule numbers refer to docs/internals/search.md.</remarks>
internal static class ArchivedIndex
{
    /// <summary>Downloads of pages that one lookup has in flight.</summary>
    private const int ParallelPages = 16;

    /// <summary>Indexes whole batches. If the words of a record cannot be found, the rest stays without an index.</summary>
    public static List<BuiltIndexFile> Build(PartitionReplica replica, ReadOnlySpan<byte> batches, IRecordWords words)
    {
        var files = new List<BuiltIndexFile>();
        var builder = new IndexBuilder();
        try
        {
            while (!batches.IsEmpty)
            {
                files.Add(BuildFile(replica, ref batches, words, builder));
            }
        }
        catch (Exception e)
        {
            // A record that breaks the indexer must not stop the uploads.
            SearchIndexLog.SearchIndexFailed(replica.Self.Log, replica.Name.ToString(), e.Message);
        }

        return files;
    }

    /// <summary>See <see cref="ISearchIndexes.Find"/>. Downloads the directory of one file, and a page for each word.</summary>
    public static async Task<IReadOnlyList<IndexRun>> Find(
        PartitionReplica replica, Offset offset, WordFilter filter, IRecordWords words, bool decodes)
    {
        Result<ArchivedIndexFile> found = await replica.Context.Archive!.FindIndexFile(offset);
        if (!found.IsOk)
        {
            return [IndexRun.Everything with { Until = Offset.Max(offset + 1, replica.Context.Start) }]; // the fetch reports why
        }

        ArchivedIndexFile stored = found.Value;
        try
        {
            IndexFile? file = stored.Bytes > 0 ? await Open(stored, filter) : null;
            if (file is not null && file.Header.WordsVersion == words.Version)
            {
                ReplicaIndex.RequireCurrent(file, file.Header, decodes ? words : null);
                return
                [
                    .. ReplicaIndex.RunsOf(file, filter.Apply(file), stored.From, decodes)
                        .TakeWhile(run => run.From < stored.Until).Select(run => run with { Until = Offset.Min(run.Until, stored.Until) }),
                ];
            }
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // An object is never rewritten, so its records are scanned.
        }

        return [new IndexRun(stored.From, stored.Until, IndexRunKind.NotIndexed)];
    }

    private static BuiltIndexFile BuildFile(
        PartitionReplica replica, ref ReadOnlySpan<byte> batches, IRecordWords words, IndexBuilder builder)
    {
        int blockBytes = IndexSizes.Of(replica.Topic.Config).BlockBytes;
        var last = new RecordBatch(batches);
        Offset from = last.BaseOffset;
        int bytesBefore = batches.Length;
        builder.Clear();
        while (!batches.IsEmpty && !builder.IsFull)
        {
            int bytes = 0;
            while (bytes < batches.Length)
            {
                var batch = new RecordBatch(batches[bytes..]);
                if (bytes > 0 && bytes + batch.TotalBytes > blockBytes)
                {
                    break;
                }

                last = batch;
                bytes += batch.TotalBytes;
            }

            words.Add(batches[..bytes], builder);
            builder.EndBlock(last.NextOffset, bytes);
            batches = batches[bytes..];
        }

        var header = new IndexHeader(
            replica.Id, from, last.NextOffset, last.LeaderEpoch, last.Crc, words.Version, bytesBefore - batches.Length, IsFinal: true);
        ReadOnlyMemory<byte>[] parts = IndexFile.Encode(header, builder);
        return new BuiltIndexFile(last.NextOffset, parts[0], parts[1]);
    }

    /// <summary>Opens a file of which only the directory and the pages of a filter's words can be read.</summary>
    private static async Task<IndexFile> Open(ArchivedIndexFile stored, WordFilter filter)
    {
        var parts = new Dictionary<long, byte[]> { [0] = await stored.Read(0, stored.DirectoryBytes) };
        var file = new IndexFile(Read, stored.Bytes);
        foreach (long[] positions in filter.Hashes.SelectMany(file.PositionsOf).Distinct().Chunk(ParallelPages))
        {
            byte[][] pages = await Waiting.All(
                [.. positions.Select(at => stored.Read(at, (int)Math.Min(PageCoding.PageBytes, stored.Bytes - at)))]);
            foreach ((long position, byte[] page) in positions.Zip(pages))
            {
                parts[position] = page;
            }
        }

        return file;

        int Read(long position, Span<byte> destination)
        {
            int bytes = Math.Min(parts[position].Length, destination.Length);
            parts[position].AsSpan(0, bytes).CopyTo(destination);
            return bytes;
        }
    }
}
