using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Serves one compacted partition as a table: creates its materialized view on the first read by key, and decides whether this replica may
/// serve reads from it. A compacted log may lack a key's older record before the newer one has arrived; that cannot happen from
/// <see cref="ConsistentFrom"/> on.
/// Any thread, except <see cref="OnEntries"/> and <see cref="OnCaughtUp"/>, which belong to the partition's loop.
/// </summary>
internal sealed class ReplicaTable(ReplicaContext replica, FollowerLag distance, LeadershipChecks checks)
{
    private TableView? _view;
    private long _consistentFrom = long.MaxValue;

    /// <summary>The view, if the partition was read by key since it was opened; else null.</summary>
    public TableView? ViewIfUsed => Volatile.Read(ref _view);

    /// <summary>The view, created on demand. It may still be lagging.</summary>
    public TableView View
    {
        get
        {
            if (Volatile.Read(ref _view) is { } view)
            {
                return view;
            }

            var made = new TableView(replica.Env, replica, this, distance);
            TableView? other = Interlocked.CompareExchange(ref _view, made, null);
            if (other is null)
            {
                made.Advance();
            }

            return other ?? made;
        }
    }

    /// <summary>
    /// The offset from which a view is consistent. Before it, compaction may have removed records in favor of a newer one that this replica
    /// lacks or does not know to be committed. Greater than any offset until the replica has all committed records.
    /// </summary>
    public Offset ConsistentFrom => Offset.Max(
        new Offset(Volatile.Read(ref _consistentFrom)), Offset.Min(replica.Log.SupersededUpto, replica.Log.Bounds.End));

    /// <summary>Returns an error if this replica cannot serve table reads now, else null.</summary>
    public BrokerError? Refusal(bool allowsFollower)
    {
        if (!replica.Topic.Config.IsCompacted)
        {
            return PartitionErrors.NotATable(replica.Name);
        }

        ReplicaView view = replica.View;
        BrokerError? error = replica.RefusalOfRead(view, Epoch.None, allowsFollower);
        if (error is not null || view.Leader == replica.Env.Node || distance.HasReachedEnd)
        {
            return error;
        }

        RequestWatermark();
        return replica.NotLeader(view with { Detail = "this replica has not reached the end of its leader's log yet" });
    }

    /// <summary>
    /// Confirms leadership, then waits until the view has everything committed at that point, so that reads are at least as new as every
    /// earlier response. Returns null, or an error.
    /// </summary>
    /// <param name="timeMax">The timeout for the leadership check, and again for the view.</param>
    public async Task<BrokerError?> CatchUp(TimeSpan timeMax)
    {
        Task<bool> confirmed = checks.Request();
        if (!await Waiting.InTime(confirmed, timeMax, replica.Env.Time) || !confirmed.Result)
        {
            return replica.NotLeader(replica.View with { Detail = "its leader could not confirm its leadership" });
        }

        bool knowsAll = replica.View.Serves;
        if (!knowsAll)
        {
            return PartitionErrors.NotYetServing(replica.Name); // it does not know yet what earlier leaders committed (R29)
        }

        Task<bool> reached = View.Reached(replica.Log.Bounds.HighWatermark);
        return await Waiting.InTime(reached, timeMax, replica.Env.Time) && reached.Result
            ? null
            : PartitionErrors.TableBehind(replica.Name, View);
    }

    /// <summary>Requests the leader's high watermark if this follower does not know that it has all committed records.</summary>
    public void RequestWatermark() => replica.Turns.Post(() =>
    {
        if (replica.Life == ReplicaLife.Running && !replica.Core.IsLeader && _consistentFrom == long.MaxValue)
        {
            replica.Core.AskForWatermark();
        }
    });

    /// <summary>Handles entries from the leader (none if caught up). Compacted entries may lack earlier records.</summary>
    public void OnEntries(ReadOnlySpan<byte> entries)
    {
        if (!replica.Topic.Config.IsCompacted)
        {
            return;
        }

        if (HasCompacted(entries))
        {
            Volatile.Write(ref _consistentFrom, long.MaxValue);
        }

        if (replica.Core.HasAllCommitted && _consistentFrom == long.MaxValue)
        {
            OnCaughtUp();
        }
    }

    /// <summary>Records that this replica has all committed records, up to its known high watermark.</summary>
    public void OnCaughtUp()
    {
        Volatile.Write(ref _consistentFrom, replica.Core.HighWatermark.Value);
        ViewIfUsed?.Advance();
    }

    private static bool HasCompacted(ReadOnlySpan<byte> entries)
    {
        while (!entries.IsEmpty && RecordBatch.TryParse(entries, Limits.BatchBytesMax, out RecordBatch batch) == BatchFault.None)
        {
            if (batch.IsCompacted)
            {
                return true;
            }

            entries = entries[batch.TotalBytes..];
        }

        return false;
    }
}
