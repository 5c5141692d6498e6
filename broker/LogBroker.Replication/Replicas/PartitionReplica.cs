using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// One replica of one partition. Each of its components owns part of the state; this class drives them, applies the decisions of
/// <see cref="RaftCore"/>, and manages the replica's lifecycle.
/// The order in <see cref="ApplyReady"/> is part of the protocol: a hard state is stored before messages reveal it, and a truncation
/// precedes later appends. Owns no thread: a poll does all pending work and returns, and any thread with new work schedules the next poll
/// (<see cref="ReplicaScheduler"/>). Private methods run in a poll, or after the partition's loop has stopped.
/// Failure policy: a full disk is reported to producers; any other failed write or sync terminates the process, and nothing is acknowledged
/// after it. Damage quarantines only this replica. Rules: docs/internals/replication.md.
/// </summary>
public sealed class PartitionReplica
{
    private readonly ReplicaContext _replica;
    private readonly ReplicaProducers _producers;
    private readonly ProducerSnapshotTransfer _snapshotTransfer;
    private readonly ReplicaAppends _appends;
    private readonly PendingAcks _acks;
    private readonly FetchPace _pace;
    private readonly FollowerAppender _appender;
    private readonly LeadershipChecks _checks;
    private readonly Leadership _leadership;
    private readonly ReplicaVote _vote;
    private readonly ReplicaMaintenance _maintenance;
    private readonly LearnerCopies _learnerCopies;
    private readonly LearnerPace _learnerPace;
    private readonly VoterChange _voterChange;
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _needsTick = true;
    private volatile bool _isQuiet;
    private int _isHealing;

    public PartitionReplica(
        ReplicaEnvironment env,
        IPartitionScheduler scheduler,
        int number,
        TopicInfo topic,
        int index,
        PartitionLog log,
        ReplicaIdentity identity,
        IReadOnlyList<NodeId> voters)
    {
        identity = ReplicaRecovery.RestoreSoleVoterRights(env, log, identity, voters, topic);
        RaftCore core = ReplicaRecovery.Start(env, log, identity, voters, topic);
        _replica = new ReplicaContext(env, new ReplicaScheduler(scheduler, Work), log, core, identity)
        {
            Index = index,
            Number = number,
            Topic = topic,
            LatestTopic = topic,
            TopicTag = new KeyValuePair<string, object?>("topic", topic.Name),
        };
        Inbox = new ReplicaInbox(_replica);
        Reads = new ReplicaReads(_replica);
        Lag = new FollowerLag(_replica);
        Faults = new PeerFaults(_replica);
        _checks = new LeadershipChecks(_replica);
        _acks = new PendingAcks(_replica);
        _producers = new ReplicaProducers(_replica);
        _snapshotTransfer = new ProducerSnapshotTransfer(_replica, _producers);
        Consistency = new ReplicaConsistency(_replica);
        LogStart = new ReplicaLogStart(_replica, _producers);
        _leadership = new Leadership(_replica, _producers, Reads, _acks, Consistency, LogStart, Lag);
        _learnerCopies = new LearnerCopies(_replica);
        _voterChange = new VoterChange(_replica, _learnerCopies, _leadership.Transfer, _leadership.Progress);
        _learnerPace = new LearnerPace(_replica);
        _pace = new FetchPace(_replica, _learnerPace);
        _appender = new FollowerAppender(_replica, _producers, _snapshotTransfer, Reads, Consistency, Lag, LogStart, Faults, _pace);
        Outbox = new ReplicaOutbox(_replica, _snapshotTransfer, _learnerCopies);
        _appends = new ReplicaAppends(_replica, _producers, Reads, _acks, Outbox);
        _vote = new ReplicaVote(_replica, _producers, _snapshotTransfer);
        _maintenance = new ReplicaMaintenance(_replica, _producers, LogStart);
        log.FlushListener = Inbox;
        log.RaiseHighWatermark(core.HighWatermark);
    }

    public PartitionId Id => _replica.Id;

    /// <summary>The partition's index in its topic.</summary>
    public int Index => _replica.Index;

    /// <summary>Sequence number of this replica in the process, in the order of opening.</summary>
    public int Number => _replica.Number;

    public TopicInfo Topic => _replica.Topic;

    /// <inheritdoc cref="ReplicaContext.LatestTopic"/>
    public TopicInfo LatestTopic => _replica.LatestTopic;

    public TopicPartition Name => _replica.Name;

    /// <summary>The label of this topic's metrics.</summary>
    public KeyValuePair<string, object?> TopicTag => _replica.TopicTag;

    /// <summary>The voter sets of the last epoch marker in this replica's log (R31). Any thread.</summary>
    public VoterSets VoterConfig => _replica.VoterConfig;

    /// <summary>
    /// All nodes in <see cref="VoterConfig"/>, preferred leader first; the new set first in a joint configuration. Any thread.
    /// </summary>
    public IReadOnlyList<NodeId> Voters => _replica.Voters;

    /// <summary>
    /// The completed assignment to report (R39); set while this replica leads and has committed the target voters. Any thread.
    /// </summary>
    public SettledVoters? Settled => _voterChange.Settled;

    /// <summary>Progress of the pending reassignment, while this replica leads. Any thread.</summary>
    public MoveProgress? Move => _voterChange.Progress;

    /// <summary>True when <see cref="Move"/> is not null. Any thread.</summary>
    public bool IsMoving => _voterChange.IsMoving;

    /// <summary>True once it has released its log. Any thread.</summary>
    public bool IsStopped => _replica.Lifecycle == ReplicaLifecycle.Stopped;

    public PartitionLog Log => _replica.Log;

    /// <summary>Decides elections, replication and the high watermark. Loop only; simulations inspect it between steps.</summary>
    public RaftCore Core => _replica.Core;

    public ReplicaView View => _replica.View;

    public ReplicaView LastFollowed => _replica.LastFollowed;

    /// <summary>Set while the node is stalled and <see cref="View"/> is out of date. Any thread.</summary>
    public ReplicaView? CorrectedView
    {
        get => _replica.CorrectedView;
        set
        {
            _replica.CorrectedView = value;
            Reads.Waiters.OnChanged();
        }
    }

    /// <summary>The leader state that is reported to clients and peers. Any thread.</summary>
    public ReplicaView AdvertisedView => CorrectedView ?? View;

    /// <summary>True when this replica serves, or follows a reachable leader. Any thread.</summary>
    public bool HasLeader => _replica.HasLeader;

    /// <summary>Any thread; may be slightly stale.</summary>
    internal bool HasVotingRights => Core.HasVotingRights;

    /// <summary>True if it has voting rights, and is not in doubt (R68). Any thread; may be slightly stale.</summary>
    public bool HasFullVote => Votes.IsFull(Core.HasVotingRights, Core.IsInDoubt, VoterConfig.IsOnly(Self.Id));

    /// <summary>Schedules this replica's polls. Any thread.</summary>
    public ReplicaScheduler Scheduler => _replica.Scheduler;

    /// <summary>Runs an action in the next poll. Any thread.</summary>
    public void Post(Action action) => Scheduler.Post(action);

    /// <summary>Schedules a poll. Any thread.</summary>
    public void Schedule() => Scheduler.Schedule();

    /// <summary>Receives peer messages and durability notifications. Any thread.</summary>
    public ReplicaInbox Inbox { get; }

    /// <summary>For consumers. Any thread.</summary>
    public ReplicaReads Reads { get; }

    /// <summary>Tells whether a compacted log is complete. Any thread.</summary>
    public ReplicaConsistency Consistency { get; }

    /// <summary>How far this replica lags its leader. Any thread.</summary>
    public FollowerLag Lag { get; }

    /// <summary>For deletions of records. Any thread.</summary>
    public ReplicaLogStart LogStart { get; }

    /// <summary>The state of idempotent producers. Partition loop only.</summary>
    public ReplicaProducers Producers => _producers;

    /// <summary>Sends messages to other replicas. Partition loop only.</summary>
    internal ReplicaOutbox Outbox { get; }

    /// <summary>Counts and logs invalid messages from other replicas. Partition loop only.</summary>
    internal PeerFaults Faults { get; }

    /// <summary>The hooks that observe this replica's log and leadership.</summary>
    public ReplicaHooks Hooks => _replica.Hooks;

    /// <summary>The state that the replica shares with its components and hooks.</summary>
    public ReplicaContext Context => _replica;

    public LocalNode Self => _replica.Self;

    /// <summary>Completes when the replica first serves, or has published why it cannot.</summary>
    public Task Served => _leadership.Served;

    /// <summary>True while produce or delete requests are pending; they have deadlines. Any thread.</summary>
    public bool HasPending => _acks.Count > 0 || LogStart.PendingDeletionCount > 0;

    /// <summary>True if the next tick may change something, regardless of which peers are reachable. Any thread.</summary>
    public bool NeedsTick => _needsTick;

    /// <summary>Until this monotonic time, it leaves elections to the preferred leader if that is reachable (R56). Any thread.</summary>
    public long ElectionsHeldUntilMs { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Replication progress as of the last update; empty unless this replica leads. Any thread.</summary>
    public IReadOnlyList<ReplicaProgress> Progress => _leadership.Progress.Replicas;

    /// <summary>Which voters are not in sync, when this replica leads; see <see cref="PartitionLeadership.Lagging"/>.</summary>
    public IReadOnlyList<NodeId> Lagging => _leadership.Progress.Lagging;

    /// <summary>False while <see cref="UpdateProgress"/> would find nothing new. Any thread.</summary>
    public bool IsProgressDue => _leadership.Progress.IsUpdateDue;

    /// <summary>Number of idempotent producers with state. Any thread.</summary>
    public int ProducersRemembered => _producers.Table.Count;

    /// <summary>True while a reassignment depends on time. One that waits for a copy slot or a node is woken instead.</summary>
    private bool MoveNeedsTick => _learnerCopies.HasSlot || _learnerCopies.IsThrottled || _learnerPace.IsWaiting;

    /// <summary>Accepts a batch; the result goes to the callback. Completes when the queue has capacity for more. Any thread.</summary>
    public ValueTask Produce(in ProduceCommand command, BatchBuffer batch, IProduceCallback callback, bool isInternal) =>
        _appends.Produce(command, batch, callback, isInternal);

    /// <summary>Accepts batches that <see cref="BatchImport"/> has converted; the result goes to the callback. Any thread.</summary>
    public void Import(in ProduceCommand command, BatchBuffer batches, int records, IProduceCallback callback) =>
        _appends.Import(command, batches, records, callback);

    /// <summary>Durably stores the id of a later reassignment that includes this replica (R39). Any thread.</summary>
    public Task StoreReassignmentId(long change) => _vote.StoreReassignmentId(change);

    /// <summary>If there has never been a leader, lets the preferred one campaign before the election timeout. Any thread.</summary>
    public void CampaignIfNeverLed() => Scheduler.Post(Core.CampaignSoon);

    /// <summary>Recovers from silently lost messages; a quiet replica is not even polled (R55). Any thread.</summary>
    public void RepairLosses()
    {
        if (!_isQuiet)
        {
            Scheduler.Post(Core.RepairLosses);
        }
    }

    /// <summary>Returns true once leadership is confirmed, false if this replica is no longer the leader. Any thread.</summary>
    public Task<bool> ConfirmLeadership() => _checks.Request();

    /// <summary>Like <see cref="ConfirmLeadership()"/>, but also false after <see cref="LeadershipChecks.TimeMax"/>.</summary>
    public async Task<bool> ConfirmLeadershipInTime()
    {
        Task<bool> check = ConfirmLeadership();
        return await Waiting.InTime(check, LeadershipChecks.TimeMax, Self.Time) && check.Result;
    }

    /// <summary>Confirms leadership, and reports the result to a callback. Partition loop only.</summary>
    public void ConfirmLeadership(Action<bool> done) => _checks.Request(done);

    /// <summary>
    /// Stops appends, waits up to a timeout for a successor to catch up, and resigns in its favour (R18). With <paramref name="force"/> it
    /// resigns in any case. Returns true if the successor was caught up. Any thread.
    /// </summary>
    public Task<bool> TransferLeadership(NodeId to, int waitMs, bool force) => _leadership.Transfer.Begin(to, waitMs, force);

    /// <summary>Schedules an update of <see cref="Progress"/>. Any thread.</summary>
    public void UpdateProgress() => Scheduler.Post(_leadership.Progress.Update);

    /// <inheritdoc cref="ProgressWatch.Refresh"/>
    public Task RefreshProgress() => _leadership.Progress.Refresh();

    /// <summary>Schedules retention, expiry and snapshot checks. Any thread.</summary>
    public void Maintain() => _maintenance.Request();

    /// <summary>Schedules a roll of the active segment if it is larger, and then a check of retention. Any thread.</summary>
    public void RollIfLarger(long bytes) => _maintenance.RequestRollIfLarger(bytes);

    /// <summary>Schedules the deletion of segments that are left before the log start. Any thread.</summary>
    public void DeleteRemainingSegments() => _maintenance.RequestDeletion();

    /// <summary>Schedules a flush of everything that is appended. Any thread.</summary>
    public void RequestFlush() => Scheduler.Post(_replica.RequestFlush);

    /// <summary>Stores the high watermark, a hint for the next start. Any thread.</summary>
    public void StoreHighWatermark() => Scheduler.Post(_maintenance.StoreHighWatermark);

    /// <summary>Applies a new configuration, partition count or target assignment. Any thread.</summary>
    public void Configure(TopicInfo topic)
    {
        _replica.LatestTopic = topic;
        Scheduler.Post(() => ApplyTopic(topic));
    }

    private void ApplyTopic(TopicInfo topic)
    {
        if (IsStopped)
        {
            return;
        }

        bool wasMemory = _replica.Topic.Config.Durability == TopicDurability.Memory;
        _replica.Topic = topic;
        Log.Config = topic.Config;
        Hooks.Each(static hook => hook.OnConfigured());
        if (wasMemory && topic.Config.Durability != TopicDurability.Memory)
        {
            _acks.MarkMemoryUntilNow();
            _replica.RequestFlush();
        }

        _replica.ApplyDurability();
    }

    /// <summary>Returns true only to the first caller, which must then close the damaged replica. Any thread.</summary>
    public bool TryBeginHealing() => Interlocked.Exchange(ref _isHealing, 1) == 0;

    /// <summary>Rejects new batches; completes when all pending ones have a result. Any thread.</summary>
    public Task Drain()
    {
        Scheduler.Post(() =>
        {
            if (_replica.Lifecycle == ReplicaLifecycle.Running)
            {
                _replica.Lifecycle = ReplicaLifecycle.Stopping;
            }

            if (IsStopped)
            {
                _drained.TrySetResult();
            }
        });
        return _drained.Task;
    }

    /// <summary>
    /// Resigns (R18), stores state that speeds up the next start, and closes the log. Call after <see cref="Drain"/>, once the loop has
    /// stopped and no further group commit can run.
    /// </summary>
    public void Close()
    {
        if (IsStopped)
        {
            return;
        }

        HandleFlushed();
        bool hasServed = _replica.HasServed;
        Core.Resign();
        ApplyReady(isClosing: true);
        Stop("the node is stopping");
        Log.Close();
        _producers.StoreAtClose(hasServed);
        Hooks.Each(static hook => hook.OnClosed());
        Scheduler.Close();
    }

    /// <summary>Releases everything immediately. Completes when only outstanding slices still hold files. Any thread.</summary>
    /// <param name="reason">The reason, if the topic still exists; null when the topic was deleted.</param>
    public Task Retire(string? reason = null)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Scheduler.Post(() =>
        {
            _replica.IsTopicDeleted = reason is null;
            if (!IsStopped)
            {
                string why = reason ?? "the topic was deleted";
                Core.Resign();
                Outbox.Send(Core.TakeReady().Messages);
                _acks.FailAll(why);
                bool isQuarantined = reason is not null && Log.CloseReason is LogDamage;
                if (isQuarantined)
                {
                    _maintenance.StoreHighWatermark(); // it limits what a repair or a recovery does with damaged batches
                }

                Stop(why);
                if (isQuarantined)
                {
                    Log.CloseForRepair();
                }

                Log.Dispose();
            }

            Scheduler.Close();
            _drained.TrySetResult();
            _replica.Env.Threads.HardStates.AfterWritten(Inbox, done.SetResult); // a later write would outlive the deletion of its state
        });
        return done.Task;
    }

    /// <summary>One poll: handles incoming events and messages, then appends, then acknowledgements.</summary>
    private void Work()
    {
        _leadership.Progress.OnPollStarted();
        if (!IsStopped)
        {
            HandleEvents();
            ApplyReady();
        }

        HandleMessages();
        if (!IsStopped)
        {
            ApplyReady();
        }

        _snapshotTransfer.Drop();
        Scheduler.RunPosted();
        Hooks.Each(static hook => hook.OnPoll());
        if (!_leadership.IsHolding())
        {
            _appends.AppendWaiting();
        }

        if (!IsStopped)
        {
            _pace.Update();
            ApplyReady();
            _maintenance.OnPoll();
            _vote.DeleteEndedDoubt();
            if (LogStart.TryMove())
            {
                ApplyReady(); // reports the new log start, and resets followers that are before it
            }

            if (_voterChange.Step())
            {
                ApplyReady();
            }

            if (_leadership.Transfer.IsInProgress)
            {
                _leadership.AdvanceTransfer(() => ApplyReady());
                _voterChange.ResetIfDeposed();
            }

            Outbox.ServeFollowers();
            _leadership.Progress.OnPollEnded();
            _needsTick = Core.NeedsTick || _leadership.NeedsTick || MoveNeedsTick;
            _isQuiet = Core.IsQuiet;
        }
        else
        {
            _leadership.Progress.OnPollEnded(); // completes a refresh
        }

        Reads.Waiters.OnChanged(); // before the acknowledgements, so that a fetch that follows one sees its records
        _checks.CompleteReady();
        _acks.CompleteReady();
        if (_replica.Lifecycle == ReplicaLifecycle.Stopping && _acks.Count == 0)
        {
            _drained.TrySetResult();
        }
    }

    /// <summary>Passes completed flushes, persisted hard states and ticks to the core.</summary>
    private void HandleEvents()
    {
        HandleFlushed();
        while (Inbox.TryTakeWritten(out HardState state))
        {
            Core.HardStatePersisted(state);
        }

        if (Inbox.TakeTick() is { } tick)
        {
            Core.Tick(tick);
        }
    }

    private void HandleFlushed()
    {
        if (Inbox.TakeFlushed() is { } flushed && Log.CompleteFlush(flushed))
        {
            Core.Flushed(flushed.Position);
        }
    }

    private void HandleMessages()
    {
        while (Inbox.TryTakeMessage(out InboundMessage inbound))
        {
            BatchBuffer? received = inbound.Message.Received;
            if (!IsStopped && Log.CloseReason is null)
            {
                var sender = new RaftSender(inbound.From.Node, inbound.Message.Directory);
                if (inbound.Message.Message is not FetchResult result)
                {
                    Core.Receive(sender, inbound.Message.Message);
                }
                else if (!_appender.TryApplyResponse(sender, result, inbound.Message))
                {
                    ApplyReady(); // apply a truncation or reset before the next message
                }

                Faults.OnMessage(inbound.From.Node);
            }

            received?.Return();
        }
    }

    /// <summary>Applies the core's decisions until none are left.</summary>
    private void ApplyReady(bool isClosing = false)
    {
        while (Core.MayHaveReady && Core.TakeReady() is { IsEmpty: false } ready)
        {
            if (ready.LeadershipLost)
            {
                _leadership.StepDown();
            }

            if (ready.LeaderChanged)
            {
                _leadership.PublishLeader();
            }

            if (ready.Persist is { } state && !isClosing)
            {
                _replica.Env.Threads.HardStates.Request(Inbox, state);
            }

            if (ready.Truncate is { } truncation)
            {
                _appender.Truncate(truncation);
            }

            if (ready.Reset is { } start)
            {
                _appender.Reset(start, ready.ResetVoters);
            }

            if (ready.AbandonLog)
            {
                _appender.ReopenAfterDataLoss(isWhole: Log.Bounds.HighWatermark <= Log.BoundariesAround(Log.Bounds.LogStart).After);
            }

            if (ready.StoreVotingRights && Log.CloseReason is not AbandonedLog)
            {
                _vote.StoreVotingRights();
            }

            if (ready.AppendMarker is { } marker)
            {
                _leadership.Begin(marker);
            }

            if (ready.HighWatermark is { } highWatermark)
            {
                Log.RaiseHighWatermark(highWatermark);
                _producers.Commit(highWatermark);
                Reads.OnHighWatermark(highWatermark);
                Hooks.Each(static hook => hook.OnCommitted());
            }

            Outbox.Send(ready.Messages);
        }

        _replica.PublishVoters();
        if (!isClosing)
        {
            _leadership.Advance();
        }
    }

    private void Stop(string why)
    {
        _replica.Lifecycle = ReplicaLifecycle.Stopped;
        _replica.Publish(View with { Leader = NodeId.None, Serves = false, Detail = why });
        LogStart.Stop();
        _checks.CompleteReady();
        _leadership.Stop();
        _voterChange.Reset();
        Reads.Waiters.WakeAll();
    }
}
