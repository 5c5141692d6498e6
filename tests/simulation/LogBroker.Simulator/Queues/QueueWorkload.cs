using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// A queue that reads its own topic and those of the seed, with a producer of jobs, workers, redrives and cancellations. Not thread-safe.
/// </summary>
internal sealed class QueueWorkload(Clients clients, TopicChanges topics)
{
    private const int AttemptsMax = 300;

    private static readonly TopicPartition Jobs = new(QueueMix.Jobs, 0);

    private readonly QueueMix _mix = clients.Swarm.Queues!;
    private readonly SimRandom _random = clients.Random.Fork();
    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private readonly List<SimQueueWorker> _workers = [];
    private IdempotentProducer? _producer;
    private long _jobs;

    public QueueChecks Checks { get; } = new(clients.Cluster, clients.Swarm, topics.TrimmedUpto);

    private SimCluster Cluster => clients.Cluster;

    private IEnumerable<CommittedQueuePartition> Partitions =>
        topics.Partitions.Append(Jobs).Where(name => Cluster.Checks.Find(name) is not null).Select(Checks.Of);

    /// <summary>Creates the topic and the queue, and starts the clients.</summary>
    public void Begin()
    {
        var config = new Dictionary<string, string> { ["retention.queues"] = "wait", ["retention.bytes"] = "1", ["segment.ms"] = "1000" };
        config["message.timestamp.after.max.ms"] = "9223372036854775807"; // jobs have the true time, and a leader's clock may be behind
        config = clients.Swarm.Archive is not { ArchivesTopics: true } ? config : new([.. config, .. ArchiveMix.Enabling()]);
        Retry(broker => broker.CreateTopic(new CreateTopicCommand(Jobs.Topic, 1, 0, config, Jobs.Topic, false), CancellationToken.None));
        var change = new QueueChange(QueueMix.Queue, QueueChangeMode.CreateOrUpdate)
        {
            AddTopics = [Jobs.Topic, .. topics.Partitions.Select(partition => partition.Topic)],
            Settings = _mix.Overrides,
        };
        Retry(broker => broker.Queues.Change(change, CancellationToken.None));
        Cluster.RunUntil(
            () => Cluster.InService.All(node => node.Broker?.Queues.Find(QueueMix.Queue) is not null), SimScheduler.Ms(60_000));
        (_producer = new IdempotentProducer(clients, Jobs, NewBatch)).Begin();
        foreach ((int number, WorkerProtocol protocol) in _mix.Workers.Index())
        {
            _workers.Add(new SimQueueWorker(clients, Checks, number, protocol));
            _workers[^1].Begin();
        }

        topics.Others.Add(Jobs);
        Operate();
    }

    public void PauseWorkers() => _workers.ForEach(worker => worker.IsPaused = true);

    /// <summary>Resumes the workers, and makes them reject one job.</summary>
    public void ResumeWorkers(Offset rejected)
    {
        foreach (SimQueueWorker worker in _workers)
        {
            worker.IsPaused = false;
            worker.Rejected = (Jobs, rejected.Value);
        }
    }

    /// <summary>
    /// After the healing: every record must be finished within a minute. With an archive's tiny cache, some record must be finished in
    /// every minute: each read holds a download for two seconds, and A10 promises only that readers advance.
    /// </summary>
    public void Drain()
    {
        _producer!.End();
        long endTicks = Cluster.Scheduler.NowTicks + SimScheduler.Ms(60_000);
        long finished = 0;
        while (WhyNotDrained() is { } why)
        {
            if (clients.Swarm.Archive is { HasTinyCache: true } && CountFinished() is var count && count > finished)
            {
                (finished, endTicks) = (count, Cluster.Scheduler.NowTicks + SimScheduler.Ms(60_000));
            }

            if (Cluster.Scheduler.NowTicks > endTicks)
            {
                throw new SimViolation("Drains", $"a minute after all was healed, {why}");
            }

            foreach (SimNode node in Cluster.InService)
            {
                node.Pace = new SimPace(); // a key does one record for each commit, and some mixes need 300 ms for that
                if (clients.Swarm.ClockJumpsPerSecond > 0)
                {
                    node.Enter(() => node.Broker?.Queues.AdvanceClock(TimeSpan.FromDays(3))); // past due times from wrong clocks
                }
            }

            Cluster.RunUntil(Cluster.Scheduler.NowTicks + SimScheduler.Ms(100));
        }

        Checks.RequireEnds();
    }

    private string? WhyNotDrained()
    {
        Checks.CatchUp();
        return !_producer!.IsDone ? _producer.Condition : Partitions.FirstOrDefault(partition => !partition.IsDrained)?.ToString();
    }

    private long CountFinished() => Partitions.Sum(partition => partition.Head.Accepted + partition.Head.Dead);

    private void Retry<T>(Func<LogBroker.Cluster.Broker, ValueTask<Result<T>>> request)
    {
        (bool? isDone, BrokerError? error) = (false, null);
        if (!Cluster.TryWithAndWithoutNetworkFaults(Succeeds))
        {
            throw new SimViolation("ClusterForms", $"the queue or its topic was not created: {error}");
        }

        bool Succeeds()
        {
            for (int attempt = 0; attempt < AttemptsMax && isDone != true; attempt++)
            {
                isDone = null;
                clients.Request(
                    _link, clients.Any(), request, (end, r) => (isDone, error) = (end == CallEnd.Responded && r.IsOk, r.Error));
                Cluster.RunUntil(() => isDone is not null, SimScheduler.Ms(10_000));
                Cluster.RunUntil(Cluster.Scheduler.NowTicks + SimScheduler.Ms(20));
            }

            return isDone == true;
        }
    }

    private void Operate()
    {
        Checks.CompareLeaders();
        if (!clients.IsHealed && _random.Chance(0.2) && Checks.Dead.ToArray() is [_, ..] dead)
        {
            Job job = _random.Pick(dead);
            job.MayBeRedriven = true;
            clients.Request(
                _link, clients.Any(), b => b.Queues.Redrive(QueueMix.Queue, job.Partition, [job.Offset], default), (_, _) => { });
            clients.Request(_link, clients.Any(), b => b.Queues.Describe([QueueMix.Queue], default), (_, _) => { });
        }

        if (!clients.IsHealed && _random.Chance(_mix.Cancellations))
        {
            Cancel();
        }

        Cluster.Scheduler.After(SimScheduler.Ms(200), Operate);
    }

    /// <summary>Cancels a few jobs of one partition, mostly unfinished ones.</summary>
    private void Cancel()
    {
        Job[] candidates = [.. Checks.All.Where(job => !Checks.Of(job.Partition).MayBeFinished(job) || _random.Chance(0.05))];
        if (candidates.Length == 0)
        {
            return;
        }

        TopicPartition partition = _random.Pick(candidates).Partition;
        candidates = Array.FindAll(candidates, job => job.Partition == partition);
        Job[] jobs = [.. Enumerable.Range(0, _random.Next(1, 4)).Select(_ => _random.Pick(candidates))];
        foreach (Job job in jobs)
        {
            job.WasCancelSent = true;
        }

        long[] offsets = Array.ConvertAll(jobs, job => job.Offset);
        clients.Request(_link, clients.Any(), b => b.Queues.Cancel(QueueMix.Queue, partition, offsets, default), (end, result) =>
        {
            foreach ((Job job, CancelOutcome outcome) in jobs.Zip(end == CallEnd.Responded && result.IsOk ? result.Value : []))
            {
                Checks.OnCancelled(job, outcome);
            }
        });
    }

    private byte[] NewBatch(int records, ProducerIdentity producer, int sequence)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax, _random.Chance(0.1) ? CompressionCodec.Gzip : CompressionCodec.None);
        long nowMs = SimTime.Begin.AddTicks(Cluster.Scheduler.NowTicks).ToUnixTimeMilliseconds();
        for (int i = 0; i < records; i++)
        {
            string? due = _random.Next(20) switch { 0 => QueueRecords.NoTime, < 5 => SoonAfter(nowMs), _ => null };
            string? expiry = _random.Next(40) switch
            {
                0 => QueueRecords.NoTime,
                1 => ExpiresAtHeader.Never,
                < 12 => SoonAfter(nowMs),
                _ => null,
            };
            byte[]? key = _random.Chance(0.15) ? null : [(byte)_random.Next(_mix.Keys)];
            RecordHeader[] headers = [.. HeaderOf(DeliverAtHeader.Key, due), .. HeaderOf(ExpiresAtHeader.Key, expiry)];
            Invariant.Require(builder.TryAppend(nowMs, key, Encoding.UTF8.GetBytes($"job {++_jobs,60}"), headers));
        }

        return builder.Finish(producer.Id, producer.Epoch, sequence).ToArray();

        static RecordHeader[] HeaderOf(string key, string? text) => text is null ? [] : [new(key, Encoding.UTF8.GetBytes(text))];
    }

    private string SoonAfter(long nowMs) => $"{nowMs + _random.Between(-500, 3_000)}";
}
