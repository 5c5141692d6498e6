using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Gets the copies for a <see cref="SegmentRepair"/>, and installs it: all batches from a replica without damage there, or else the
/// damaged ones from any (R64 in docs/internals/replication.md). Throws the disk's failures.
/// </summary>
/// <param name="parts">The node.</param>
/// <param name="replica">The quarantined replica.</param>
/// <param name="sources">The nodes to ask, in order.</param>
internal sealed class SegmentTransfer(RepairParts parts, QuarantinedReplica replica, NodeId[] sources)
{
    /// <summary>Returns null once the segment is replaced, or else the search that found no copy.</summary>
    /// <param name="repair">The repair.</param>
    /// <param name="goOnWithoutCopy">If set, it supplies or skips a batch that no node has, and the segment is replaced anyway.</param>
    public async Task<CopySearch?> Run(SegmentRepair repair, Func<CopySearch, Task>? goOnWithoutCopy = null)
    {
        bool isInstalling = false;
        try
        {
            // A recovery must get no batch that its plan has not seen, such as an aborted one that only this replica has compacted.
            NodeId[] mayBeClean = goOnWithoutCopy is not null && repair.MayBeCompacted ? [] : sources;
            Offset superseded = Offset.Zero;
            CleanReplica? clean = await parts.Copies.FindClean(replica.Id, repair.Next, repair.End, mayBeClean);
            repair.PreferCopies(repair.Next, clean?.Until ?? repair.Next);
            while (!repair.IsComplete)
            {
                await parts.Files.Run(replica, () => repair.Advance());
                if (repair.Wanted is not { } wanted)
                {
                    continue;
                }

                NodeId[] asked = repair.PrefersCopy ? [clean!.Node] : sources;
                CopySearch search = await parts.Copies.Search(replica.Id, wanted, asked, repair.TryTakeCopies, goOnWithoutCopy is not null);
                if (search.Found is { } found)
                {
                    superseded = Offset.Max(superseded, new Offset(found.SupersededUpto));
                }
                else if (repair.PrefersCopy)
                {
                    repair.PreferCopies(NextOffsetOf(clean!, search), clean!.Until);
                }
                else if (goOnWithoutCopy is not null)
                {
                    await goOnWithoutCopy(search);
                }
                else
                {
                    return search;
                }
            }

            isInstalling = true;
            await parts.Files.Run(replica, () => repair.Install(ChangesOfState(repair), superseded));
            return null;
        }
        finally
        {
            if (!isInstalling)
            {
                await parts.Files.Run(replica, repair.Discard);
            }
        }
    }

    /// <summary>Where a clean replica can help again after it has sent no copy: at its log start, or nowhere in another history.</summary>
    /// <exception cref="OperationCanceledException">It has failed since it was verified, so the next attempt chooses again.</exception>
    private static Offset NextOffsetOf(CleanReplica clean, CopySearch search) => search.Refusals.GetValueOrDefault(clean.Node) switch
    {
        { } trimmed when trimmed.Start > search.Wanted.Offset.Value => new Offset(trimmed.Start),
        { LacksBatch: true } or { Batches.IsEmpty: false } => clean.Until,
        _ => throw new OperationCanceledException(),
    };

    /// <summary>R65: the index forgets the aborts that compaction has passed, and would show a copy of one as committed.</summary>
    private StateBatch ChangesOfState(SegmentRepair repair) =>
        repair.UndoesCompaction ? parts.Logs.ForgetTransactions(replica.Id, new StateBatch()) : new StateBatch();
}
