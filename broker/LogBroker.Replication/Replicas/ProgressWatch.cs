using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Publishes the replication progress of a partition, for operators, metrics and the choice of a successor (R62). The leader publishes it
/// when its epoch starts, when a voter gets in or out of sync, on request, and periodically while a voter lacks records. Used only from the
/// partition's loop, except where noted; any thread may read the result. Rules: docs/internals/replication.md.
/// </summary>
internal sealed class ProgressWatch(ReplicaContext replica)
{
    private VoterLag[] _voters = [];
    private RecentAppends? _appends; // null unless this replica leads
    private Epoch _epoch;
    private TaskCompletionSource? _requested; // waits for the next poll
    private TaskCompletionSource? _reporting; // waits for the end of this poll
    private volatile IReadOnlyList<ReplicaProgress> _replicas = [];
    private volatile IReadOnlyList<NodeId> _lagging = [];
    private volatile bool _isUpdateDue;
    private bool _hasPublishedLag;

    /// <summary>False while an update would change nothing: no voter lacks a record, and the last update said so.</summary>
    public bool IsUpdateDue => _isUpdateDue;

    /// <summary>True while a voter in sync lacks records, because time alone can then put it out of sync.</summary>
    public bool NeedsTick { get; private set; }

    /// <summary>Progress of the voters as of the last update; empty unless this replica leads.</summary>
    public IReadOnlyList<ReplicaProgress> Replicas => _replicas;

    /// <summary>The voters that are not in sync. It outlasts the leadership, so that no late reader takes all to be in sync.</summary>
    public IReadOnlyList<NodeId> Lagging => _lagging;

    /// <summary>Completes once <see cref="Replicas"/> comes from a poll that began after this call. Any thread.</summary>
    public Task Refresh()
    {
        var own = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource shared = Interlocked.CompareExchange(ref _requested, own, null) ?? own;
        replica.Scheduler.ScheduleSubmitted();
        return shared.Task;
    }

    /// <summary>True if another voter is in sync now.</summary>
    public bool IsInSync(NodeId voter)
    {
        Check();
        return Array.Find(_voters, v => v.Node == voter) is { IsInSync: true };
    }

    /// <summary>The leadership was lost.</summary>
    public void Forget()
    {
        _voters = [];
        _appends = null;
        _epoch = Epoch.None;
        _replicas = [];
        _isUpdateDue = false;
        NeedsTick = false;
    }

    public void OnPollStarted()
    {
        if (_reporting is null && Volatile.Read(ref _requested) is not null)
        {
            _reporting = Interlocked.Exchange(ref _requested, null);
        }
    }

    /// <summary>Called at the end of each poll, which may have changed anything.</summary>
    public void OnPollEnded()
    {
        if (_reporting is null)
        {
            Check();
        }
        else if (!replica.Core.IsRenewingEpoch) // between two epochs, a leader knows no progress
        {
            Update();
            _reporting.SetResult();
            _reporting = null;
            if (Volatile.Read(ref _requested) is not null)
            {
                replica.Scheduler.ScheduleSubmitted();
            }
        }
    }

    /// <summary>Publishes the progress as it is now.</summary>
    public void Update() => Check(mustPublish: true);

    private void Check(bool mustPublish = false)
    {
        RaftCore core = replica.Core;
        if (!core.IsLeader)
        {
            return;
        }

        RecentAppends appends = _appends ??= new RecentAppends(core.End);
        if (core.Epoch != _epoch)
        {
            BeginEpoch(appends);
            mustPublish = true;
        }

        if (core.End != appends.End)
        {
            appends.OnAppended(core.End, replica.Self.MonotonicMs);
        }

        bool isRecordLacked = false;
        NeedsTick = false;
        foreach (VoterLag voter in _voters)
        {
            bool wasInSync = voter.IsInSync;
            voter.Check();
            bool lacksRecords = voter.LacksRecords;
            mustPublish |= voter.IsInSync != wasInSync;
            isRecordLacked |= lacksRecords;
            NeedsTick |= lacksRecords && voter.IsInSync;
        }

        if (!isRecordLacked)
        {
            appends.Clear();
        }

        if (mustPublish)
        {
            Publish();
            _hasPublishedLag = isRecordLacked;
        }

        _isUpdateDue = isRecordLacked || _hasPublishedLag || _lagging.Count > 0;
    }

    private void BeginEpoch(RecentAppends appends)
    {
        _epoch = replica.Core.Epoch;
        _voters = [.. replica.Core.Peers.Where(p => p.IsVoter).Select(p => new VoterLag(replica, p, appends))];
    }

    private void Publish()
    {
        _replicas = [new ReplicaProgress(replica.Self.Id, true, 0, 0, replica.Core.HasVotingRights), .. _voters.Select(v => v.Describe())];
        NodeId[] lagging = [.. _voters.Where(v => !v.IsInSync).Select(v => v.Node)];
        if (!_lagging.SequenceEqual(lagging))
        {
            _lagging = lagging;
            replica.Env.Peers.OnLeaderStateChanged(replica.Id); // sent to the other nodes with the next heartbeat
        }
    }
}
