using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>The sizes of an index in stored bytes of the log. They shrink with small segments, which retention deletes whole.</summary>
internal readonly record struct IndexSizes(int FileBytes)
{
    public int BlockBytes => Math.Min(64 * 1024, FileBytes / 32);

    /// <summary>A shorter end of the log is left to the scan.</summary>
    public int TailBytesMin => FileBytes / 64;

    public static IndexSizes Of(TopicConfig config) => new(Math.Min(64 * 1024 * 1024, config.SegmentBytesMax));
}

/// <summary>A range of offsets to index. One file is built, which may end earlier.</summary>
/// <param name="From">The first offset.</param>
/// <param name="Until">The offset after the last one.</param>
/// <param name="IsMerge">True if the file replaces small ones, and is final at any size.</param>
internal readonly record struct IndexJob(Offset From, Offset Until, bool IsMerge = false);

/// <summary>Chooses the next range to index among a replica's files (I8). Pure.</summary>
internal static class IndexPlanner
{
    /// <summary>Returns the first range after the log start and before a file that no file covers.</summary>
    public static IndexJob? FindGap(IEnumerable<IndexHeader> files, Offset logStart)
    {
        Offset covered = logStart;
        foreach (IndexHeader file in files)
        {
            if (file.From > covered)
            {
                return new IndexJob(covered, file.From);
            }

            covered = Offset.Max(covered, file.Until);
        }

        return null;
    }

    /// <summary>Returns adjacent small files that the file after them cannot join, so that no record is indexed more than twice.</summary>
    public static IndexJob? FindMerge(IEnumerable<IndexHeader> files, IndexSizes sizes)
    {
        IndexJob merge = default;
        int count = 0;
        long bytes = 0;
        foreach (IndexHeader file in files)
        {
            if (file.IsFinal || bytes + file.LogBytes > sizes.FileBytes)
            {
                if (count > 1)
                {
                    return merge;
                }

                count = 0;
                bytes = 0;
            }

            if (!file.IsFinal)
            {
                merge = new IndexJob(count++ == 0 ? file.From : merge.From, file.Until, IsMerge: true);
                bytes += file.LogBytes;
            }
        }

        return null;
    }
}
