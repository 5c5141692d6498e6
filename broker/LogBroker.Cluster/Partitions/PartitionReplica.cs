using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// One replica of one partition. Its parts each own a piece of its state; this class runs them. It carries out what
/// <see cref="RaftCore"/> decides, and takes the replica through its life.
/// The order of effects in <see cref="CarryOut"/> is part of the protocol: a hard state before what shows it, a cut before what follows it.
/// Owns no thread: a poll does all work that is there and returns, and whoever has work schedules the next one
/// (<see cref="ReplicaTurns"/>). Private methods run in a poll, or after the partition's loop has ended.
/// Failure policy: a full disk is an answer to producers; every other failed write or sync ends the process, and nothing is
/// acknowledged after it. Damage quarantines this replica alone.
/// </summary>
internal sealed class PartitionReplica
{
    private readonly ReplicaContext _replica;
    private readonly ReplicaProducers _producers;
    private readonly SentProducers _sentProducers;
    private readonly ReplicaAppends _appends;
    private readonly ReplicaAnswers _answers;
    private readonly FetchPace _pace;
    private readonly LeaderItems _leaderItems;
    private readonly LeadershipProofs _proofs;
    private readonly Leadership _leadership;
    private readonly ReplicaVote _vote;
    private readonly ReplicaUpkeep _upkeep;
    private readonly ReplicaMove _move;
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _needsTick = true;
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
        identity = ReplicaRecovery.IdentityOf(env, log, identity, voters, topic);
        RaftCore core = ReplicaRecovery.Start(env, log, identity, voters, topic);
        _replica = new ReplicaContext(env, new ReplicaTurns(scheduler, Work), log, core, identity)
        {
            Index = index,
            Number = number,
            Topic = topic,
            TopicTag = new KeyValuePair<string, object?>("topic", topic.Name),
        };
        Inbox = new ReplicaInbox(_replica);
        Reads = new ReplicaReads(_replica);
        Distance = new LeaderDistance(_replica);
        Faults = new PeerFaults(_replica);
        _proofs = new LeadershipProofs(_replica);
        _answers = new ReplicaAnswers(_replica);
        _producers = new ReplicaProducers(_replica);
        _sentProducers = new SentProducers(_replica, _producers);
        Table = new ReplicaTable(_replica, Distance, _proofs);
        LogStart = new ReplicaLogStart(_replica, _producers);
        Compaction = new ReplicaCompaction(_replica, _producers, Table, LogStart);
        var conditions = new AppendConditions(_replica, Table);
        _appends = new ReplicaAppends(_replica, _producers, conditions, Reads, _answers);
        _leadership = new Leadership(_replica, _producers, conditions, Reads, _answers, Table, LogStart, Distance);
        _move = new ReplicaMove(_replica, _leadership.HandOver);
        _pace = new FetchPace(_replica, _move.Pace);
        _leaderItems = new LeaderItems(_replica, _producers, _sentProducers, Reads, Table, Distance, LogStart, Faults, _pace);
        Outbox = new ReplicaOutbox(_replica, _sentProducers, _move.Copies);
        _vote = new ReplicaVote(_replica, _producers, _sentProducers);
        _upkeep = new ReplicaUpkeep(_replica, _producers, LogStart, Table);
        log.FlushListener = Inbox;
        log.RaiseHighWatermark(core.HighWatermark);
    }

    public PartitionId Id => _replica.Id;

    /// <summary>The partition's index in its topic.</summary>
    public int Index => _replica.Index;

    /// <summary>Counts the replicas of this process in the order in which they were opened.</summary>
    public int Number => _replica.Number;

    public TopicInfo Topic => _replica.Topic;

    public TopicPartition Name => _replica.Name;

    /// <summary>The label of this topic's metrics.</summary>
    public KeyValuePair<string, object?> TopicTag => _replica.TopicTag;

    /// <summary>Who votes, by the last row of this replica's log (R31). Any thread.</summary>
    public VoterLists Lists => _replica.Lists;

    /// <summary>Everybody in <see cref="Lists"/>, the preferred leader first; during a change the new list first. Any thread.</summary>
    public IReadOnlyList<NodeId> Voters => _replica.Voters;

    /// <summary>Set while it leads with a committed row of one list that is as wished: the outcome to tell (R39). Any thread.</summary>
    public SettledVoters? Settled => _move.Change.Settled;

    /// <summary>How far the move is, while it leads and a wish is open. Any thread.</summary>
    public MoveProgress? Move => _move.Change.Progress;

    /// <summary>True when <see cref="Move"/> is not null. Any thread.</summary>
    public bool IsMoving => _move.Change.IsMoving;

    /// <summary>True when it has let go of its log. Any thread.</summary>
    public bool IsStopped => _replica.Life == ReplicaLife.Stopped;

    public PartitionLog Log => _replica.Log;

    /// <summary>Decides on elections, replication and the high watermark. The loop's; simulations look at it between two steps.</summary>
    public RaftCore Core => _replica.Core;

    public ReplicaView View => _replica.View;

    /// <summary>Set while the node is stalled and <see cref="View"/> is out of date. Any thread.</summary>
    public ReplicaView? CorrectedView { get => _replica.CorrectedView; set => _replica.CorrectedView = value; }

    /// <summary>The view that clients and peers are told. Any thread.</summary>
    public ReplicaView AdvertisedView => CorrectedView ?? View;

    /// <summary>True when this replica serves, or follows a leader that is heard. Any thread.</summary>
    public bool HasLeader => _replica.HasLeader;

    /// <summary>When it works. Any thread.</summary>
    public ReplicaTurns Turns => _replica.Turns;

    /// <summary>Runs an action in the next poll. Any thread.</summary>
    public void Post(Action action) => Turns.Post(action);

    /// <summary>Has the loop poll soon. Any thread.</summary>
    public void Schedule() => Turns.Schedule();

    /// <summary>For other nodes, and for the threads that make things durable. Any thread.</summary>
    public ReplicaInbox Inbox { get; }

    /// <summary>For consumers. Any thread.</summary>
    public ReplicaReads Reads { get; }

    /// <summary>For readers by key. Any thread.</summary>
    public ReplicaTable Table { get; }

    /// <summary>How fresh is what this replica has. Any thread.</summary>
    public LeaderDistance Distance { get; }

    /// <summary>For deletions of records. Any thread.</summary>
    public ReplicaLogStart LogStart { get; }

    /// <summary>For the cleaner. Any thread.</summary>
    public ReplicaCompaction Compaction { get; }

    /// <summary>What is sent to other replicas. The loop's.</summary>
    public ReplicaOutbox Outbox { get; }

    /// <summary>What was wrong with messages of other replicas. The loop's.</summary>
    public PeerFaults Faults { get; }

    /// <summary>What is built on this partition's records; set before the first poll.</summary>
    public IReplicaCompanion? Companion
    {
        get => _replica.Companion;
        set => _replica.Companion = value;
    }

    /// <summary>Told each time the high watermark moved; on the loop.</summary>
    public Action? HighWatermarkMoved { get; set; }

    /// <summary>Completes when the replica serves for the first time, or has said in its view why it does not.</summary>
    public Task Served => _leadership.Served;

    /// <summary>True while producers and deletions wait for answers, which have deadlines. Any thread.</summary>
    public bool HasPending => _answers.Count > 0 || LogStart.TrimsCount > 0;

    /// <summary>True when the next tick may change something whoever is heard. Any thread.</summary>
    public bool NeedsTick => _needsTick;

    /// <summary>How far the replicas are, as of the last look; empty unless this one leads. Any thread.</summary>
    public IReadOnlyList<ReplicaProgress> Progress => _leadership.Progress.Replicas;

    /// <summary>Which voters are not in sync, when this replica leads; see <see cref="LedPartition.Lagging"/>.</summary>
    public IReadOnlyList<NodeId> Lagging => _leadership.Progress.Lagging;

    /// <summary>False while <see cref="NoteProgress"/> would find nothing new. Any thread.</summary>
    public bool IsProgressDue => _leadership.Progress.IsLookDue;

    /// <summary>Idempotent producers remembered. Any thread.</summary>
    public int ProducersRemembered => _producers.Table.Count;

    /// <summary>Takes a batch in; the answer goes to the sink. Completes when there is room for more. Any thread.</summary>
    public ValueTask Produce(in ProduceCommand command, BatchBuffer batch, IProduceSink sink, bool isInternal) =>
        _appends.Produce(command, batch, sink, isInternal);

    /// <summary>An election tick. Any thread.</summary>
    public void Tick(bool isLeaderHeard) => Inbox.Tick(isLeaderHeard);

    /// <summary>A later wish names this replica: stores its change number, durably (R39). Any thread.</summary>
    public Task KeepFor(long change) => _vote.KeepFor(change);

    /// <summary>
    /// The preferred leader of a partition that never had a leader campaigns soon, without waiting for a time-out. Any thread.
    /// </summary>
    public void BeginWithoutLeader() => Turns.Post(Core.CampaignSoon);

    /// <summary>Sends the present fetch again: what was lost without a sign is made good. Any thread.</summary>
    public void Refresh() => Turns.Post(() =>
    {
        Distance.NoteSilence();
        Core.Refresh();
    });

    /// <summary>Completes with true when this replica is proven to lead still, with false when it leads no more. Any thread.</summary>
    public Task<bool> ConfirmLeadership() => _proofs.Ask();

    /// <summary>
    /// Stops appends, waits (bounded) until a successor has everything, and resigns to it (R18). With <paramref name="must"/> it resigns in
    /// any case. Completes with true when it resigned to a successor that had everything. Any thread.
    /// </summary>
    public Task<bool> Leave(NodeId to, int waitMs, bool must) => _leadership.HandOver.Begin(to, waitMs, must);

    /// <summary>Looks at how far the replicas are, soon. Any thread.</summary>
    public void NoteProgress() => Turns.Post(_leadership.Progress.Look);

    /// <summary>Looks at retention, expiry and snapshots, soon. Any thread.</summary>
    public void Maintain() => Turns.Post(_upkeep.Maintain);

    /// <summary>Stores the high watermark, a hint for the next start. Any thread.</summary>
    public void StoreHighWatermark() => Turns.Post(_upkeep.StoreHighWatermark);

    /// <summary>Takes another configuration, partition count or wish. Any thread.</summary>
    public void Configure(TopicInfo topic) => Turns.Post(() =>
    {
        if (IsStopped)
        {
            return;
        }

        _replica.Topic = topic;
        Log.Config = topic.Config;
        Table.ViewIfUsed?.Advance();
        bool countsAppended = topic.Config.Durability == TopicDurability.Memory;
        if (Core.CountsAppended && !countsAppended)
        {
            _answers.NoteMemoryUntilNow();
            _replica.RequestFlush();
        }

        Core.CountAppended(countsAppended);
    });

    /// <summary>True once: its damage is to be healed by whoever asked. Any thread.</summary>
    public bool TryBeginHealing() => Interlocked.Exchange(ref _isHealing, 1) == 0;

    /// <summary>Refuses batches from now on; completes when those it has are answered. Any thread.</summary>
    public Task Drain()
    {
        Turns.Post(() =>
        {
            _replica.Life = _replica.Life == ReplicaLife.Running ? ReplicaLife.Stopping : _replica.Life;
            if (IsStopped)
            {
                _drained.TrySetResult();
            }
        });
        return _drained.Task;
    }

    /// <summary>
    /// Resigns (R18), stores what makes the next start fast, and closes the log. After <see cref="Drain"/>, when no flush turn can come
    /// any more; not on the loop, which must have ended.
    /// </summary>
    public void Close()
    {
        if (IsStopped)
        {
            return;
        }

        TakeFlushed();
        bool hasServed = _replica.HasServed;
        Core.Resign();
        CarryOut(isClosing: true);
        Stop("the node is stopping");
        Log.Close();
        _producers.StoreAtClose(hasServed);
        Turns.Close();
    }

    /// <summary>Lets go of everything at once. Completes when no file is held but by leases. Any thread.</summary>
    /// <param name="reason">Why, when its topic lives on; null when the topic was deleted.</param>
    public Task Retire(string? reason = null)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Turns.Post(() =>
        {
            _replica.IsTopicDeleted = reason is null;
            if (!IsStopped)
            {
                string why = reason ?? "the topic was deleted";
                Core.Resign();
                Outbox.Send(Core.TakeReady().Messages);
                _answers.FailAll(why);
                Stop(why);
                Log.Dispose();
            }

            Turns.Close();
            _drained.TrySetResult();
            done.SetResult();
        });
        return done.Task;
    }

    /// <summary>One poll: first what others have for the replica, then what it appends, then its answers.</summary>
    private void Work()
    {
        if (!IsStopped)
        {
            TakeEvents();
            CarryOut();
        }

        TakeMail();
        if (!IsStopped)
        {
            CarryOut();
        }

        _sentProducers.Drop();
        Turns.RunPosted();
        Companion?.Work();
        if (!_leadership.IsHolding())
        {
            _appends.AppendWaiting();
        }

        if (!IsStopped)
        {
            _pace.Look();
            CarryOut();
            if (LogStart.TryMove())
            {
                CarryOut(); // the report of it, and resets of those in front of it
            }

            if (_move.Change.Step())
            {
                CarryOut();
            }

            if (_leadership.HandOver.IsUnderWay)
            {
                _leadership.GoOnWithHandOver(() => CarryOut());
                _move.Change.NoteOffice();
            }

            Outbox.ServeFollowers();
            _leadership.Progress.NoteChanges();
            _needsTick = Core.NeedsTick || _leadership.NeedsTick || _move.NeedsTick;
        }

        _proofs.Answer();
        _answers.Answer();
        if (_replica.Life == ReplicaLife.Stopping && _answers.Count == 0)
        {
            _drained.TrySetResult();
        }
    }

    /// <summary>Tells the core what has become durable, and that time has passed.</summary>
    private void TakeEvents()
    {
        TakeFlushed();
        while (Inbox.TryTakeWritten(out HardState state))
        {
            Core.HardStatePersisted(state);
        }

        if (Inbox.TakeTick() is { } tick)
        {
            Core.Tick(tick);
        }
    }

    private void TakeFlushed()
    {
        if (Inbox.TakeFlushed() is { } flushed && Log.CompleteFlush(flushed))
        {
            Core.Flushed(flushed.Position);
        }
    }

    private void TakeMail()
    {
        while (Inbox.TryTakeMail(out PeerMail mail))
        {
            BatchBuffer? received = mail.Message.Received;
            if (!IsStopped && Log.Damage is null)
            {
                var sender = new RaftSender(mail.From.Node, mail.Message.Directory);
                if (mail.Message.Message is not FetchResult result)
                {
                    Core.Receive(sender, mail.Message.Message);
                }
                else if (!_leaderItems.TryTake(sender, result, received, mail.Message.AppendedMs))
                {
                    CarryOut(); // a cut or a reset comes before whatever follows
                }

                Faults.NoteMessage(mail.From.Node);
            }

            received?.Return();
        }
    }

    /// <summary>Carries out what the core has decided, until there is nothing more.</summary>
    private void CarryOut(bool isClosing = false)
    {
        for (RaftReady ready = Core.TakeReady(); !ready.IsEmpty; ready = Core.TakeReady())
        {
            if (ready.LeadershipLost)
            {
                _leadership.Lose();
            }

            if (ready.LeaderChanged)
            {
                _leadership.PublishLeader();
            }

            if (ready.Persist is { } state && !isClosing)
            {
                _replica.Env.HardStates.Request(this, state);
            }

            if (ready.Truncate is { } cut)
            {
                _leaderItems.Cut(cut);
            }

            if (ready.Reset is { } start)
            {
                _leaderItems.BeginAnew(start, ready.ResetLists);
            }

            if (ready.GiveUp)
            {
                _leaderItems.GiveUp(isWhole: Log.Bounds.HighWatermark == Log.Bounds.LogStart);
            }

            if (ready.StoreReadmitted)
            {
                _vote.StoreReadmission();
            }

            if (ready.AppendRow is { } row)
            {
                _leadership.Begin(row);
            }

            if (ready.HighWatermark is { } highWatermark)
            {
                Log.RaiseHighWatermark(highWatermark);
                _producers.Commit(highWatermark);
                Reads.ShowVisible(highWatermark);
                Table.ViewIfUsed?.Advance();
                HighWatermarkMoved?.Invoke();
            }

            Outbox.Send(ready.Messages);
        }

        _replica.PublishLists();
        if (!isClosing)
        {
            _leadership.GoOn();
        }
    }

    private void Stop(string why)
    {
        _replica.Life = ReplicaLife.Stopped;
        _replica.Publish(View with { Leader = NodeId.None, Serves = false, Detail = why });
        LogStart.Stop();
        _proofs.Answer();
        _leadership.Stop();
        _move.Change.Rest();
        Reads.Waiters.WakeAll();
    }
}
