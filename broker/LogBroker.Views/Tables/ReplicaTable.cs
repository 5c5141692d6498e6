using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// Serves one compacted partition as a table: creates its materialized view on the first read by key, and decides whether this replica may
/// serve reads from it. Any thread, except for the hook's methods. Rules: docs/internals/replication.md.
/// </summary>
public sealed class ReplicaTable(PartitionReplica replica, TableHost host) : IReplicaHook
{
    /// <summary>The timeout for a leadership check, and again for the view to catch up.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private TableView? _view;
    private TableView? _suspended;

    /// <summary>The view, if the partition was read by key since it was opened; else null.</summary>
    public TableView? ViewIfUsed => Volatile.Read(ref _view);

    public Offset? Applied => ViewIfUsed?.Applied;

    public bool ReadsCommittedRecords => replica.Topic.Config.IsCompacted;

    /// <summary>The view, created on demand. It may still be lagging.</summary>
    internal TableView View
    {
        get
        {
            if (Volatile.Read(ref _view) is { } view)
            {
                return view;
            }

            var created = new TableView(replica, host);
            TableView? other = Interlocked.CompareExchange(ref _view, created, null);
            if (other is null)
            {
                created.Advance();
            }

            return other ?? created;
        }
    }

    public static ReplicaTable Of(PartitionReplica replica) => replica.Hooks.Find<ReplicaTable>()!;

    /// <summary>Returns an error if this replica cannot serve table reads now, else null.</summary>
    internal BrokerError? Refusal(bool allowsFollower)
    {
        if (TableErrors.CheckIsTable(replica.Name, replica.LatestTopic.Config) is { } notATable)
        {
            return notATable;
        }

        ReplicaView view = replica.View;
        BrokerError? error = replica.Context.CheckReadable(view, Epoch.None, allowsFollower);
        if (error is not null || view.Leader == replica.Self.Id || replica.Lag.HasReachedEnd)
        {
            return error;
        }

        replica.Consistency.RequestWatermark();
        return replica.Context.NotLeader(view with { Detail = "this replica has not reached the end of its leader's log yet" });
    }

    /// <summary>Waits until the view is new enough for a read. Returns null, or an error. Completes at once on a quiet table.</summary>
    internal ValueTask<BrokerError?> CatchUp(TableQuery query)
    {
        TableView view = View;
        if (!query.Linearizable && !replica.View.Serves)
        {
            // A new leader does not know yet what its predecessor has committed.
            return query.AllowsFollower ? Reach(view, Offset.Zero) : new(PartitionErrors.NotYetServing(replica.Name));
        }

        // The caller's write is beyond this log if it was lost, or if another node leads by now.
        LogBounds bounds = replica.Log.Bounds;
        if (query.Linearizable || query.AppliedMin > bounds.End)
        {
            return ConfirmAndReach(view, query.AppliedMin);
        }

        StableLog stable = replica.Context.Stable;
        return stable.UnindexedFrom < bounds.HighWatermark
            ? ReachOnceIndexed(view, bounds, query.AppliedMin)
            : Reach(view, Offset.Max(stable.ReadableEnd(bounds), query.AppliedMin));
    }

    public void OnCommitted() => ViewIfUsed?.Advance();

    public void OnStable() => ViewIfUsed?.Advance();

    public void OnCaughtUp() => ViewIfUsed?.Advance();

    public void OnConfigured() => ViewIfUsed?.Advance();

    public void Maintain() => ViewIfUsed?.SweepIfDue();

    public void BeforeTruncate(Offset end)
    {
        _suspended = ViewIfUsed is { } view && view.MayHoldRecordsFrom(end) ? view : null;
        _suspended?.Suspend();
    }

    public void AfterTruncate(Offset end) => (end == Offset.None ? ViewIfUsed : _suspended)?.Rebuild();

    /// <summary>Makes a read at least as new as every earlier response, from any node.</summary>
    private async ValueTask<BrokerError?> ConfirmAndReach(TableView view, Offset appliedMin)
    {
        Task<bool> confirmed = replica.ConfirmLeadership();
        if (!await Waiting.InTime(confirmed, WaitMax, replica.Self.Time) || !confirmed.Result)
        {
            return replica.Context.NotLeader(replica.View with { Detail = "its leader could not confirm its leadership" });
        }

        if (!replica.View.Serves)
        {
            return PartitionErrors.NotYetServing(replica.Name);
        }

        LogBounds bounds = replica.Log.Bounds;
        return await Reach(view, Offset.Max(bounds.HighWatermark, Offset.Min(appliedMin, bounds.End)));
    }

    /// <summary>
    /// Only the transaction index shows whether an open transaction stops the view. The loop updates it right after each commit, so it
    /// lags for longer only after a restart or a very large commit.
    /// </summary>
    private async ValueTask<BrokerError?> ReachOnceIndexed(TableView view, LogBounds bounds, Offset appliedMin)
    {
        var polled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Post(polled.SetResult);
        await Waiting.InTime(polled.Task, WaitMax, replica.Self.Time);
        StableLog stable = replica.Context.Stable;
        return stable.UnindexedFrom < bounds.HighWatermark
            ? TableErrors.TableLagging(replica.Name, view)
            : await Reach(view, Offset.Max(stable.ReadableEnd(bounds), appliedMin));
    }

    private ValueTask<BrokerError?> Reach(TableView view, Offset end) =>
        view.IsReady && view.Applied >= end ? default : WaitUntilReached(view, end);

    private async ValueTask<BrokerError?> WaitUntilReached(TableView view, Offset end)
    {
        Task<bool> reached = view.Reached(end);
        if (!view.IsReady)
        {
            replica.Consistency.RequestWatermark();
        }

        return await Waiting.InTime(reached, WaitMax, replica.Self.Time) && reached.Result
            ? null
            : TableErrors.TableLagging(replica.Name, view);
    }
}
