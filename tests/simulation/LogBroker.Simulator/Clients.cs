using System.Buffers;
using System.Runtime.ExceptionServices;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>The result of a client call.</summary>
internal enum CallEnd
{
    /// <summary>The node responded.</summary>
    Responded,

    /// <summary>The node could not be reached: nothing happened.</summary>
    Unreachable,

    /// <summary>The call timed out. The request may have taken effect.</summary>
    NoResponse,
}

/// <summary>The simulated client network: delays and drops messages, but keeps the order per client and node. Not thread-safe.</summary>
internal sealed class Clients(SimCluster cluster, Swarm swarm, SimRandom random)
{
    private static readonly long ResponseTicksMax = SimScheduler.Ms(2_000);
    private static readonly long TaskTicksMax = SimScheduler.Ms(300_000);

    /// <summary>The broker-side produce timeout, in milliseconds.</summary>
    public const int ProduceTimeoutMs = 1_500;

    private bool _isReliable;
    private long _progressTicks;

    public SimCluster Cluster => cluster;

    /// <summary>When the operator first asked for each partition that it adds to a topic.</summary>
    public Dictionary<TopicPartition, long> AddedTicks { get; } = [];

    public SimRandom Random => random;

    public Swarm Swarm => swarm;

    public int Acknowledged { get; private set; }

    public int Refused { get; private set; }

    public int Unknown { get; private set; }

    /// <summary>Stops dropping messages and minimizes latency.</summary>
    public void Heal() => _isReliable = true;

    public bool IsHealed => _isReliable;

    /// <summary>Restarts the time limit of <see cref="RunToEnd"/>: reading many small objects from a slow store takes minutes.</summary>
    public void OnProgress() => _progressTicks = cluster.Scheduler.NowTicks;

    /// <summary>Sends a batch. The callback runs exactly once.</summary>
    public void Produce(ClientLink link, NodeId to, TopicPartition partition, byte[] batch, Action<CallEnd, ProduceOutcome> done) =>
        Produce(link, to, new ProduceCommand(partition, 0, RequiredAcks.Quorum, ProduceTimeoutMs, Epoch.None), batch, done);

    /// <summary>Sends a batch with an optional condition. The callback runs exactly once.</summary>
    public void Produce(ClientLink link, NodeId to, ProduceCommand command, byte[] batch, Action<CallEnd, ProduceOutcome> done)
    {
        var call = new Call<ProduceOutcome>(this, done);
        Send(call, link, to, node => node.Call(broker =>
        {
            ulong body = SimLogModel.BodyOf(batch);
            ProduceStream stream = link.StreamTo(node);
            ulong correlationId = stream.Add(outcome =>
            {
                Note(command.Partition, outcome, body);
                Respond(call, outcome);
            });
            _ = broker.Produce(
                command with { CorrelationId = correlationId }, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch)), stream);
            return Task.CompletedTask;
        }));
    }

    /// <summary>Sends a request to a node. The callback runs exactly once.</summary>
    public void Request<T>(ClientLink link, NodeId to, Func<Broker, ValueTask<T>> request, Action<CallEnd, T?> done)
    {
        var call = new Call<T>(this, (end, response) => done(end, response));
        Send(call, link, to, node => node.Call(async broker => Respond(call, await request(broker))));
    }

    /// <summary>The leader named in an error, or else a random node.</summary>
    public NodeId Next(BrokerError? error)
    {
        bool hasLeaderHint = error?.Metadata is { } facts && facts.TryGetValue("leaderNodeId", out string? text)
            && int.TryParse(text, out int id) && id > 0 && id <= cluster.Nodes.Count;
        return hasLeaderHint ? new NodeId(int.Parse(error!.Metadata["leaderNodeId"])) : Any();
    }

    public NodeId Any() => random.Pick(cluster.InService).Id;

    /// <summary>Completes in a step of the scheduler.</summary>
    public Task Sleep(double ms)
    {
        var done = new TaskCompletionSource();
        cluster.Scheduler.After(SimScheduler.Ms(ms), done.SetResult);
        return done.Task;
    }

    /// <summary>Takes steps until a client's task has ended, and throws its exception.</summary>
    public void RunToEnd(Task task)
    {
        OnProgress();
        while (!task.IsCompleted)
        {
            long progressTicks = _progressTicks;
            cluster.RunUntil(() => task.IsCompleted, progressTicks + TaskTicksMax - cluster.Scheduler.NowTicks);
            if (!task.IsCompleted && _progressTicks == progressTicks)
            {
                throw new SimViolation("RequestsSucceed", "a client has waited for five minutes without faults");
            }
        }

        task.GetAwaiter().GetResult();
    }

    /// <summary>Makes the exception of a task end the run, although nothing waits for it yet.</summary>
    public async Task InBackground(Task task)
    {
        try
        {
            await task;
        }
        catch (Exception e)
        {
            cluster.Scheduler.After(0, () => ExceptionDispatchInfo.Throw(e));
        }
    }

    private void Send<T>(Call<T> call, ClientLink link, NodeId to, Action<SimNode> request)
    {
        SimNode node = cluster.Node(to);
        call.Expire(ResponseTicksMax);
        if (IsLost())
        {
            return;
        }

        long at = link.ArrivalAt(to, cluster.Scheduler.NowTicks + DrawLatency());
        cluster.Scheduler.At(at, () =>
        {
            if (node.State is SimNodeState.Up or SimNodeState.Stopping)
            {
                request(node);
            }
            else
            {
                cluster.Scheduler.After(DrawLatency(), () => call.End(CallEnd.Unreachable, default));
            }
        });
    }

    private void Respond<T>(Call<T> call, T response)
    {
        if (IsLost())
        {
            (response as IDisposable)?.Dispose();
            return;
        }

        cluster.Scheduler.After(DrawLatency(), () => call.End(CallEnd.Responded, response));
    }

    /// <summary>Checks the response against the model right after the step that produced it.</summary>
    private void Note(TopicPartition name, ProduceOutcome outcome, ulong body) => cluster.Scheduler.After(0, () =>
    {
        cluster.Trace.Note(
            "answer", 0, outcome.BaseOffset.Value, outcome.LeaderEpoch.Value, (long)(outcome.Error?.Code ?? 0), name.Topic,
            cluster.Trace.IsText ? $"{name} {outcome}" : "");
        if (outcome.Error is null)
        {
            Acknowledged++;
            if (!cluster.IsChecked || name.Topic == RecreatedTopic.Name || cluster.Checks.UncheckedTopics.Contains(name.Topic))
            {
                return; // there is no model, or the name may stand for several
            }

            if (cluster.Checks.Find(name) is not { } partition)
            {
                throw new SimViolation("AckedIsCommitted", $"{name} acknowledged a batch and has no replica");
            }

            partition.Acknowledge(outcome.BaseOffset, body, outcome.LeaderEpoch, outcome.IsDuplicate);
        }
        else if (outcome.Error.Code is ErrorCode.OutcomeUnknown)
        {
            Unknown++;
        }
        else
        {
            Refused++;
        }
    });

    /// <summary>Decides whether to drop a request or response.</summary>
    public bool IsLost() => !_isReliable && random.Chance(swarm.ClientLoss);

    /// <summary>Draws a one-way latency, in ticks.</summary>
    public long DrawLatency() => SimScheduler.Ms(_isReliable ? 0.1 : random.NextDouble() * swarm.ClientDelayMsMax);

    private sealed class Call<T>(Clients clients, Action<CallEnd, T?> done)
    {
        private SimEvent? _expiry;
        private bool _isOver;

        public void Expire(long afterTicks) =>
            _expiry = clients.Cluster.Scheduler.After(afterTicks, () => End(CallEnd.NoResponse, default));

        public void End(CallEnd end, T? response)
        {
            if (_isOver)
            {
                (response as IDisposable)?.Dispose();
                return;
            }

            _isOver = true;
            _expiry?.Cancel();
            done(end, response);
        }
    }
}

/// <summary>One produce stream: the callback for all its batches.</summary>
internal sealed class ProduceStream : IProduceCallback
{
    private readonly Dictionary<ulong, Action<ProduceOutcome>> _waiting = [];
    private ulong _next;

    public ulong Add(Action<ProduceOutcome> completed)
    {
        _waiting.Add(++_next, completed);
        return _next;
    }

    public void Completed(ulong correlationId, in ProduceOutcome outcome)
    {
        if (!_waiting.Remove(correlationId, out Action<ProduceOutcome>? completed))
        {
            throw new SimViolation("AnsweredOnce", $"a batch was answered twice, the second time with {outcome}");
        }

        completed(outcome);
    }
}

/// <summary>The connections of one client: what it sends to one node arrives in order.</summary>
internal sealed class ClientLink(int nodes)
{
    private readonly long[] _lastTicks = new long[nodes + 1];
    private readonly (int Life, ProduceStream? Stream)[] _streams = new (int, ProduceStream?)[nodes + 1];

    public long ArrivalAt(NodeId to, long ticks) => _lastTicks[to.Value] = Math.Max(_lastTicks[to.Value], ticks);

    /// <summary>The stream to the current process of a node.</summary>
    public ProduceStream StreamTo(SimNode node)
    {
        ref (int Life, ProduceStream? Stream) known = ref _streams[node.Id.Value];
        if (known.Stream is null || known.Life != node.Lives)
        {
            known = (node.Lives, new ProduceStream());
        }

        return known.Stream!;
    }
}
