namespace LogBroker.Archive;

/// <summary>Folds the objects of a chain into pages, except its first and last ones (A23 in docs/internals/archive.md). Pure.</summary>
/// <param name="PageObjects">The most objects in a page.</param>
/// <param name="KeptObjects">The objects that stay unfolded at each end, for retention and for uploads; at least 1.</param>
public sealed record ObjectPaging(int PageObjects, int KeptObjects)
{
    internal static ObjectPaging Default { get; } = new(PageObjects: 256, KeptObjects: 16);

    /// <summary>Appends a range, and folds the one that is no longer among the last.</summary>
    /// <param name="ranges">The ranges so far.</param>
    /// <param name="next">The next range.</param>
    /// <param name="skipped">The number of ranges before those that count as the first.</param>
    internal void Append(IList<ArchiveRange> ranges, ArchiveRange next, int skipped = 0)
    {
        ranges.Add(next);
        int index = ranges.Count - 1 - KeptObjects;
        if (index < 1)
        {
            return;
        }

        ArchiveRange before = ranges[index - 1];
        bool mayBegin = index > skipped + KeptObjects && before.From == before.Object.Name.First;
        if ((before.Object.IsPage || mayBegin) && MayJoin(before, ranges[index]))
        {
            ranges[index - 1] = before with { Object = Join(before.Object, ranges[index]) };
            ranges.RemoveAt(index);
        }
    }

    private static ArchiveObject Join(ArchiveObject page, ArchiveRange next) => next.Object with
    {
        Name = next.Object.Name with
        {
            First = page.Name.First,
            TimestampMsMax = Math.Max(page.Name.TimestampMsMax, next.Object.Name.TimestampMsMax),
            AppendedMs = Math.Max(page.Name.AppendedMs, next.Object.Name.AppendedMs),
        },
        Bytes = page.Bytes + next.Bytes,
        Objects = page.Objects + 1,
    };

    private bool MayJoin(ArchiveRange before, ArchiveRange next) => before.Object.Objects < PageObjects && next.Object.Objects == 1
        && before.Until == next.From && next.Until == next.Object.Name.Next && before.Object.Prefix.SequenceEqual(next.Object.Prefix);
}
