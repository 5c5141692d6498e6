using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// A worker that visits one node after the other: it settles some of its records and fetches more. It crashes, freezes and loses
/// responses. After a lost response, a gRPC worker opens a new session and gives back what it never received. Not thread-safe.
/// </summary>
internal sealed class SimQueueWorker(Clients clients, QueueChecks checks, int number, WorkerProtocol protocol)
{
    private readonly QueueMix _mix = clients.Swarm.Queues!;
    private readonly SimRandom _random = clients.Random.Fork();
    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private readonly List<HeldJob> _held = [];
    private readonly Dictionary<NodeId, TopicPartition[]> _led = [];
    private readonly Dictionary<(IQueues Node, WorkerIdentity Identity), IQueueWorker> _sessions = [];
    private WorkerIdentity _identity = new(QueueMix.Queue, $"worker-{number}", protocol, "", "");
    private bool _givesBackOthers;
    private NodeId? _busyNode; // the node whose last response had records

    public bool IsPaused { get; set; }

    /// <summary>A job that it rejects even after the healing.</summary>
    public (TopicPartition Partition, long Offset)? Rejected { get; set; }

    private SimScheduler Scheduler => clients.Cluster.Scheduler;

    public void Begin() => Scheduler.After(SimScheduler.Ms(clients.IsHealed && _busyNode is not null ? 0 : _random.UpTo(200)), Step);

    private void Step()
    {
        if (IsPaused)
        {
            Scheduler.After(SimScheduler.Ms(100), Step);
            return;
        }

        if (!clients.IsHealed && _random.Chance(_mix.Crashes))
        {
            Scheduler.After(SimScheduler.Ms(_random.UpTo(3 * _mix.Config.LockMs)), Step);
            return;
        }

        if (!clients.IsHealed && _random.Chance(_mix.Crashes))
        {
            Crash();
        }

        NodeId to = _busyNode is { } busy && (clients.IsHealed || _random.Chance(0.5)) ? busy : clients.Any();
        (WorkerIdentity identity, long sentTicks, int takeovers) = (_identity, Scheduler.NowTicks, checks.Takeovers);
        (HeldJob Job, Settlement Settlement)[][] settled = [.. _led.GetValueOrDefault(to, []).Select(Decide)];
        PartitionSettlements[] settlements =
        [
            .. settled.Select((jobs, i) =>
                new PartitionSettlements(_led[to][i], null, [.. jobs.Select(j => j.Settlement)]) { GivesBackOthers = _givesBackOthers })
                .Where(request => request.Ranges.Count > 0 || _givesBackOthers),
        ];
        settled = [.. settled.Where(jobs => jobs.Length > 0 || _givesBackOthers)];
        var fetch = new QueueFetch(
            _led.GetValueOrDefault(to, []), _random.Pick([1, 3, 10, 1_000]), _random.Pick([1, 3_000, 1 << 20]), _random.Pick([0, 0, 30]))
        {
            RoundsUpToBatch = protocol == WorkerProtocol.Kafka && _random.Chance(0.5),
        };
        clients.Request(_link, to, broker => Serve(broker, identity, settlements, fetch), (end, response) =>
        {
            _givesBackOthers = protocol == WorkerProtocol.Stream
                && (end == CallEnd.NoResponse || (_givesBackOthers && _random.Chance(0.7)));
            _identity = response is null ? _identity with { Sequence = _identity.Sequence + 1 } : _identity;
            _led[to] = response?.Led ?? [];
            _busyNode = response?.Fetched.Any(fetched => fetched.Records.Count > 0) == true ? to : null;
            if (response is not null)
            {
                checks.CatchUp();
                OnSettled(settled, response, sentTicks);
                OnFetched(fetch, response, sentTicks, takeovers);
            }

            Begin();
        });
    }

    private void Crash()
    {
        _held.ForEach(job => job.SafeUntilTicks = protocol == WorkerProtocol.Kafka ? 0 : job.SafeUntilTicks);
        _held.Clear();
        foreach (((IQueues queues, _), IQueueWorker session) in _sessions.ToArray())
        {
            clients.Cluster.Nodes.FirstOrDefault(node => node.Broker?.Queues == queues)?.Enter(session.Close);
        }

        _sessions.Clear();
        _identity = _identity with { Id = $"worker-{number}-{Scheduler.NowTicks}" };
    }

    private (HeldJob, Settlement)[] Decide(TopicPartition partition) =>
        [.. _held.Where(job => job.Partition == partition).OrderBy(job => job.Offset).ToArray().Select(job => (job, Decide(job)))];

    private Settlement Decide(HeldJob held)
    {
        SettleAction action = clients.IsHealed ? SettleAction.Accept : (held.Offset % 13, _random.Next(20)) switch
        {
            (3, < 17) or (_, < 3) => SettleAction.Renew, // a slow job
            (7, _) or (_, 3) => SettleAction.Release, // a poison record
            (_, 4) => SettleAction.Reject,
            (_, 5) when protocol != WorkerProtocol.Kafka => SettleAction.GiveBack,
            _ => SettleAction.Accept,
        };
        if (Rejected == (held.Partition, held.Offset))
        {
            action = SettleAction.Reject;
        }

        if (action != SettleAction.Renew)
        {
            _held.Remove(held);
            held.SafeUntilTicks = 0;
            checks.JobOf(held)?.WasAcceptSent |= action == SettleAction.Accept;
        }

        return new Settlement(held.Offset, held.Offset, action, protocol == WorkerProtocol.Kafka ? 0 : held.Attempt);
    }

    /// <summary>Runs in the node's process, in place of a listener.</summary>
    private async ValueTask<Response?> Serve(
        Cluster.Broker broker, WorkerIdentity identity, PartitionSettlements[] settlements, QueueFetch fetch)
    {
        if (!_sessions.TryGetValue((broker.Queues, identity), out IQueueWorker? session))
        {
            if (broker.Queues.OpenWorker(identity) is not { IsOk: true } opened)
            {
                return null;
            }

            session = _sessions[(broker.Queues, identity)] = opened.Value;
        }

        long fromMs = broker.Self.EarliestClockMs;
        WorkerResponse response = session.Send(settlements, fetch, CancellationToken.None);
        (QueueDelivery, List<LogRecord>)[] fetched;
        try
        {
            fetched = [.. (await response.Fetched).Select(delivery => (delivery, QueueRecords.Of(delivery)))];
        }
        catch (IOException)
        {
            return null; // a listener would close the connection
        }

        IEnumerable<TopicPartition> led = broker.Cluster.PartitionsOf(broker.Queues.Find(QueueMix.Queue))
            .Where(hosted => hosted.Partition.Leader == broker.NodeId).Select(hosted => hosted.Name);
        return new Response(new(fromMs, broker.Self.WallClockMs, 0), await response.Settled, fetched, [.. led]);
    }

    private void OnSettled((HeldJob Job, Settlement Settlement)[][] settled, Response response, long sentTicks)
    {
        foreach (((HeldJob held, Settlement settlement), SettleOutcome outcome) in
            settled.Zip(response.Settled).Where(pair => pair.Second.IsOk).SelectMany(pair => pair.First.Zip(pair.Second.Value)))
        {
            if (outcome != SettleOutcome.Done)
            {
                _held.Remove(held);
                held.SafeUntilTicks = protocol == WorkerProtocol.Kafka ? 0 : held.SafeUntilTicks;
            }
            else if (settlement.Action == SettleAction.Renew && held.SafeUntilTicks > Scheduler.NowTicks)
            {
                held.SafeUntilTicks = SafeUntil(sentTicks);
            }
            else if (settlement.Action is SettleAction.Accept or SettleAction.Reject && checks.JobOf(held) is { } job)
            {
                job.FinishedTicks = Math.Min(job.FinishedTicks, Scheduler.NowTicks);
            }
        }
    }

    private void OnFetched(QueueFetch fetch, Response response, long sentTicks, int takeovers)
    {
        int received = 0;
        foreach ((QueueDelivery delivery, List<LogRecord> records) in response.Fetched)
        {
            var expiresInMs = new Queue<long>(delivery.ExpiresInMs);
            foreach (AcquiredRange range in delivery.Ranges)
            {
                clients.Cluster.Trace.Note(
                    "acquired", 0, range.First, range.Last, range.Attempt, _identity.Id, $"{delivery.Partition} {range}");
                for (long offset = range.First; offset <= range.Last; offset++, received++)
                {
                    var held = new HeldJob(delivery.Partition, offset, range.Attempt, Holder.Of(_identity.Id, protocol), takeovers)
                    {
                        SafeUntilTicks = SafeUntil(sentTicks),
                    };
                    LogRecord? record = records.Cast<LogRecord?>().FirstOrDefault(r => r!.Value.Offset.Value == offset);
                    DeliveryTimes times = response.Times with { ExpiresInMs = delivery.ExpiresInMs is [] ? 0 : expiresInMs.Dequeue() };
                    checks.OnDelivered(held, record, sentTicks, times);
                    _held.RemoveAll(earlier => (earlier.Partition, earlier.Offset) == (held.Partition, offset));
                    _held.Add(held);
                }
            }
        }

        if (received > fetch.RecordsMax && !fetch.RoundsUpToBatch)
        {
            throw new SimViolation("Bounded", $"{_identity.Id} asked for {fetch.RecordsMax} records, and got {received}");
        }
    }

    /// <summary>The broker's clock counts whole milliseconds.</summary>
    private long SafeUntil(long sentTicks) => sentTicks + SimScheduler.Ms(_mix.Config.LockMs - 1);

    private sealed record Response(
        DeliveryTimes Times, Result<SettleOutcome[]>[] Settled, (QueueDelivery Delivery, List<LogRecord> Records)[] Fetched,
        TopicPartition[] Led);
}
