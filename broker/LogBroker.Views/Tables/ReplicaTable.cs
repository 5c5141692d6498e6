using LogBroker.Protocol;

namespace LogBroker.Views;

/// <summary>
/// Serves one compacted partition as a table: creates its materialized view on the first read by key, and decides whether this replica may
/// serve reads from it. Any thread, except for the hook's methods. Rules: docs/internals/replication.md.
/// </summary>
internal sealed class ReplicaTable(PartitionReplica replica, TableHost host) : IReplicaHook
{
    private TableView? _view;
    private TableView? _suspended;

    /// <summary>The view, if the partition was read by key since it was opened; else null.</summary>
    public TableView? ViewIfUsed => Volatile.Read(ref _view);

    public Offset? Applied => ViewIfUsed?.Applied;

    public bool ReadsCommittedRecords => replica.Topic.Config.IsCompacted;

    /// <summary>The view, created on demand. It may still be lagging.</summary>
    public TableView View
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
    public BrokerError? Refusal(bool allowsFollower)
    {
        if (!replica.Topic.Config.IsCompacted)
        {
            return TableErrors.NotATable(replica.Name);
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

    /// <summary>
    /// Confirms leadership, then waits until the view has everything committed at that point, so that reads are at least as new as every
    /// earlier response. Returns null, or an error.
    /// </summary>
    /// <param name="timeMax">The timeout for the leadership check, and again for the view.</param>
    public async Task<BrokerError?> CatchUp(TimeSpan timeMax)
    {
        Task<bool> confirmed = replica.ConfirmLeadership();
        if (!await Waiting.InTime(confirmed, timeMax, replica.Self.Time) || !confirmed.Result)
        {
            return replica.Context.NotLeader(replica.View with { Detail = "its leader could not confirm its leadership" });
        }

        if (!replica.View.Serves)
        {
            return PartitionErrors.NotYetServing(replica.Name);
        }

        Task<bool> reached = View.Reached(replica.Log.Bounds.HighWatermark);
        return await Waiting.InTime(reached, timeMax, replica.Self.Time) && reached.Result
            ? null
            : TableErrors.TableLagging(replica.Name, View);
    }

    public void OnCommitted() => ViewIfUsed?.Advance();

    public void OnStable() => ViewIfUsed?.Advance();

    public void OnCaughtUp() => ViewIfUsed?.Advance();

    public void OnConfigured() => ViewIfUsed?.Advance();

    public void Maintain() => ViewIfUsed?.SweepIfDue();

    public void BeforeTruncate(Offset end)
    {
        _suspended = ViewIfUsed is { } view && (view.Applied < Offset.Zero || view.Applied > end) ? view : null;
        _suspended?.Suspend();
    }

    public void AfterTruncate(Offset end) => (end == Offset.None ? ViewIfUsed : _suspended)?.Rebuild();
}
