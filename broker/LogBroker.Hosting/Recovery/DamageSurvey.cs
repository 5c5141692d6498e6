using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Finds what a replica loses to its damage: the offsets of which neither another replica nor the archive has a copy, and what follows for
/// transactions (R70 in docs/internals/replication.md). Used once. Throws the failures of the disk and of the archive's store, and
/// <see cref="OperationCanceledException"/> if a source does not respond or the replica has changed.
/// </summary>
/// <param name="parts">The node.</param>
/// <param name="store">The archive's store.</param>
/// <param name="replica">The replica. It is open only for a plan on a single node.</param>
/// <param name="partition">Its partition.</param>
/// <param name="sources">The other nodes that have records of it.</param>
internal sealed class DamageSurvey(
    RepairParts parts, RecoveryStore store, QuarantinedReplica replica, PartitionInfo partition, NodeId[] sources)
{
    private readonly List<OffsetGap> _lost = [];
    private readonly List<Offset> _damagedSegments = [];
    private readonly List<OffsetGap> _segmentsWithCopies = [];
    private ArchivedCopies? _archive;

    /// <summary>Reads a log up to an offset, or to its end. Changes nothing.</summary>
    public async Task<SurveyedLog> Run(DamagedLog log, Offset until)
    {
        InterruptedTransactions transactions = await parts.Files.Run(replica, () => Begin(log));
        LogDamage? first = null;
        foreach (SegmentReading segment in log.ReadSegments(transactions.OnBatch).TakeWhile(segment => segment.Base <= until))
        {
            await Read(segment, until, transactions);
            first ??= segment.Damage;
            if (segment.CopiedBatches > 0)
            {
                _segmentsWithCopies.Add(new OffsetGap(segment.Base.Value, segment.End.Value));
            }
            else if (segment is { IsComplete: true, Damage: not null })
            {
                _damagedSegments.Add(segment.Base);
            }
        }

        bool keepsTail = until >= log.Checkpoint.Offset;
        DamagedLogEnd? end = !keepsTail ? null : await parts.Files.Run(replica, () => log.ReadTail(transactions.OnBatch));
        OpenTransaction[] open = transactions.End();
        var lost = new LostBatches([.. _damagedSegments], [.. _lost], [.. transactions.Lost], [.. transactions.Markers]);
        return new SurveyedLog(first, lost, open, end);
    }

    /// <summary>Writes the copies that it has found into the closed log, and leaves the other damage. That loses nothing.</summary>
    public async Task TakeCopies(DamagedLog log, LostBatches lost, Offset until)
    {
        Invariant.Require(replica.Hosted is HostedPartition.Quarantined); // only the files of a closed log change
        using IEnumerator<SegmentRepair> repairs = log.BeginRepairs(_segmentsWithCopies).GetEnumerator();
        while (await parts.Files.Run(replica, repairs.MoveNext))
        {
            SegmentRepair repair = repairs.Current;
            _ = await new SegmentTransfer(parts, replica, sources).Run(repair, async search =>
            {
                if (await TakeFromArchiveOrSkip(repair, search) is { } skipped && skipped.From < until.Value
                    && !lost.Includes(new Offset(skipped.From), Offset.Min(new Offset(skipped.Until), until)))
                {
                    throw new OperationCanceledException();
                }
            });
        }
    }

    private InterruptedTransactions Begin(DamagedLog log)
    {
        LogEnvironment logs = parts.Env.Logs;
        ClosedLog closed = parts.Logs.Of(partition);
        if (partition.Topic.Config.IsArchived && parts.Env.Self.Settings.HasArchive)
        {
            _archive = new ArchivedCopies(store, partition, closed.AsCopySource());
        }

        // The index forgets the aborts that compaction has passed, and a copy may bring their batches back (R65).
        Offset cleaned = new LogFiles(logs, partition.Id, closed.Directory).CleanedUpto;
        TransactionIndex? stored = new StoredTransactionIndex(logs.State, partition.Id).Load();
        bool isUsable = stored?.Fits(log.Start, log.Checkpoint.Offset, cleaned) == true && (cleaned == Offset.Zero || sources.Length == 0);
        return new InterruptedTransactions(isUsable ? stored : null);
    }

    private async Task Read(SegmentReading segment, Offset until, InterruptedTransactions transactions)
    {
        do
        {
            await parts.Files.Run(replica, () => segment.Advance());
            if (segment.Wanted is not { } wanted)
            {
                continue;
            }

            if (wanted.Offset >= until)
            {
                return;
            }

            CopySearch search = await parts.Copies.Search(replica.Id, wanted, sources, segment.TryTakeCopies, findsNext: true);
            if (search.Found is null && await TakeFromArchiveOrSkip(segment, search) is { } skipped)
            {
                transactions.OnLost(skipped);
                AddLost(skipped);
            }
        }
        while (!segment.IsComplete);
    }

    /// <summary>Returns the offsets that it has skipped, or null.</summary>
    private async Task<OffsetGap?> TakeFromArchiveOrSkip(SegmentCheck segment, CopySearch search)
    {
        if (!sources.All(search.Refusals.ContainsKey))
        {
            throw new OperationCanceledException();
        }

        Offset wanted = search.Wanted.Offset;
        if (_archive is not null && segment.TryTakeCopies(await _archive.Read(wanted)))
        {
            return null;
        }

        Offset? next = new[] { search.NextCopy, _archive?.NextObjectAfter(wanted) }.Min();
        return await parts.Files.Run(replica, () => segment.Skip(next));
    }

    private void AddLost(OffsetGap offsets)
    {
        if (_lost is [.., var last] && last.Until == offsets.From)
        {
            _lost[^1] = last with { Until = offsets.Until };
        }
        else
        {
            _lost.Add(offsets);
        }
    }
}

/// <summary>The result of a <see cref="DamageSurvey"/>.</summary>
/// <param name="FirstDamage">Null if the log is intact up to its checkpoint.</param>
/// <param name="Lost">What its recovery loses.</param>
/// <param name="Open">The transactions that are then open at its end, oldest first.</param>
/// <param name="End">Its end; null if it was not read that far.</param>
internal sealed record SurveyedLog(LogDamage? FirstDamage, LostBatches Lost, OpenTransaction[] Open, DamagedLogEnd? End);
