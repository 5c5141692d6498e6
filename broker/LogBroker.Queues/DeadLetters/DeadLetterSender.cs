using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>
/// Writes a partition's dead letters exactly once (Q17). It commits a plan, appends the planned batch as an idempotent producer, and only
/// then removes the entries. A new leader repeats the plan, and the target recognizes the duplicate. Each plan has its own producer epoch
/// and starts at sequence 0, so it does not matter if the target has forgotten the producer between two plans.
/// Ownership: the partition's loop. Failure policy: every error is retried, and shown in <see cref="Problem"/>.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="replica">The partition of the original records.</param>
/// <param name="queue">The queue's name.</param>
/// <param name="machine">The queue's state in that partition.</param>
/// <param name="post">Runs an action on the loop, unless the state was dropped.</param>
/// <param name="afterCommit">Runs an action once the present state is committed.</param>
internal sealed class DeadLetterSender(
    QueueNode node, PartitionReplica replica, string queue, QueueMachine machine, Action<Action> post, Action<Action> afterCommit)
{
    public const int TimeoutMs = 5_000;

    private const int LettersMax = 250;
    private const int RetryMs = 500;

    private bool _isBusy;
    private long _retryAtMs;

    /// <summary>The id in this sender's plans. A stored one is not continued: if the state went back, its next epochs are used.</summary>
    private ProducerId? _producer;

    /// <summary>Why the last attempt failed; null after a success.</summary>
    public string? Problem { get; private set; }

    public long WakeAtMs => _isBusy || State.DeadLettering.Count == 0 || State.IsWriteFull ? long.MaxValue : _retryAtMs;

    private QueueState State => machine.State;

    /// <summary>Starts the next batch, or the next attempt, if one is due.</summary>
    public void Poll(long nowMs)
    {
        if (nowMs < WakeAtMs)
        {
            return;
        }

        string name = machine.Config.DeadLetterTopic;
        TopicCatalog topics = node.Cluster.Hosted.Catalog;
        if (State.Head.Plan is { Offsets.Count: > 0 } plan && !IsAbandoned(plan, topics.Find(name)))
        {
            Build(topics.Find(QueueInfoCodec.TopicIdOf(plan.TopicId)), plan);
        }
        else if (name.Length == 0)
        {
            Finish([.. State.DeadLettering.Keys.Take(LettersMax)], isDropped: true);
        }
        else
        {
            Build(topics.Find(name), null);
        }
    }

    /// <summary>A plan is given up only if its topic was deleted, or if it fails and the queue now names another topic.</summary>
    private bool IsAbandoned(DeadLetterPlan plan, TopicInfo? configured)
    {
        TopicId planned = QueueInfoCodec.TopicIdOf(plan.TopicId);
        return node.Cluster.IsDeleted(planned)
            || (Problem is not null && planned != configured?.Id && node.Cluster.Hosted.Catalog.Find(planned) is not null);
    }

    private DeadLetterPlan NextPlan(TopicInfo target)
    {
        DeadLetterPlan? last = State.Head.Plan;
        if (last is null || last.ProducerId != _producer?.Value || last.ProducerEpoch == short.MaxValue)
        {
            last = null;
            _producer = ProducerId.ForDeadLetters(node.Calls.RandomId());
        }

        return new DeadLetterPlan
        {
            TopicId = QueueInfoCodec.BytesOf(target.Id),
            Partition = replica.Index % target.PartitionCount,
            ProducerId = _producer!.Value.Value,
            ProducerEpoch = last is null ? 0 : last.ProducerEpoch + 1,
        };
    }

    private void Build(TopicInfo? target, DeadLetterPlan? committed)
    {
        if (target is null)
        {
            Fail(machine.Config.DeadLetterTopic, "it does not exist; create it, or give the queue another dead-letter topic");
            return;
        }

        _isBusy = true;
        DeadLetterPlan plan = committed ?? NextPlan(target);
        IEnumerable<long> offsets = committed?.Offsets ?? State.DeadLettering.Keys.Take(LettersMax);
        DeadRecord[] records = [.. offsets.Select(at => new DeadRecord(at, State.Entries[at].Failures, State.DeadLettering[at]))];
        var letters = new DeadLetterBatch(replica, queue, machine.Config, target);
        int lettersMin = committed is null ? 1 : records.Length;
        replica.Context.Env.Threads.Start(async () =>
        {
            Result<(ByteString Batch, int Letters)> built = await letters.Build(records, lettersMin, plan);
            post(() => OnBuilt(built));
        });

        void OnBuilt(Result<(ByteString Batch, int Letters)> built)
        {
            if (!built.IsOk)
            {
                Fail(target.Name, built.Error.Message);
            }
            else if (committed is not null)
            {
                Append(target, plan, built.Value.Batch);
            }
            else
            {
                plan.Offsets.Add(records.Take(built.Value.Letters).Select(record => record.Offset));
                State.Head.Plan = plan;
                afterCommit(() => Append(target, plan, built.Value.Batch));
            }
        }
    }

    private void Append(TopicInfo target, DeadLetterPlan plan, ByteString batch)
    {
        var partition = new PartitionId(target.Id, plan.Partition);
        QueuePeerRequest request = QueueCalls.RequestFor(queue, partition);
        request.DeadLetters = batch;
        node.Calls.Send(node.Cluster.Hosted.Find(partition)?.Leader ?? NodeId.None, request, TimeoutMs, response => post(() =>
        {
            if (QueueCalls.ErrorOf(response) is { } error)
            {
                if (error.Code == ErrorCode.ProducerFenced)
                {
                    // The target has a later plan, so the state went back, or this leader is deposed and cannot commit a new one.
                    State.Head.Plan?.Offsets.Clear();
                    _producer = null;
                }

                Fail(target.Name, error.Message);
            }
            else
            {
                Finish([.. plan.Offsets], isDropped: false);
            }
        }));
    }

    private void Finish(long[] offsets, bool isDropped)
    {
        foreach (var offset in offsets)
        {
            machine.FinishDead(offset, isDropped);
        }

        State.Head.Plan?.Offsets.Clear();
        _isBusy = false;
        Problem = null;
    }

    private void Fail(string topic, string why)
    {
        Problem = $"dead letters cannot be written to topic {ShownValue.Of(topic)}: {why}";
        _isBusy = false;
        _retryAtMs = node.Self.MonotonicMs + RetryMs;
    }
}
