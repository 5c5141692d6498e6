using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>A record that a worker has received and not yet settled.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Offset">Its offset.</param>
/// <param name="Attempt">Its attempt.</param>
/// <param name="Holder">The worker.</param>
/// <param name="Takeovers">The number of takeovers in all partitions when the worker sent its fetch.</param>
internal sealed record HeldJob(TopicPartition Partition, long Offset, int Attempt, Holder Holder, int Takeovers)
{
    /// <summary>The worker can rely on its lock until then: one lock time after it sent the fetch or a confirmed renewal.</summary>
    public long SafeUntilTicks { get; set; }
}

/// <summary>The leader's clock before and after a fetch, and the time that it says a record has left; 0 for no limit.</summary>
internal readonly record struct DeliveryTimes(long FromMs, long UntilMs, long ExpiresInMs);

/// <summary>Checks the invariants of docs/internals/queues.md against what workers saw and what was committed. Not thread-safe.</summary>
internal sealed class QueueChecks(SimCluster cluster, Swarm swarm, Func<TopicPartition, Offset> trimmedUpto)
{
    private readonly QueueMix _mix = swarm.Queues!;
    private readonly Dictionary<TopicPartition, CommittedQueuePartition> _partitions = [];
    private readonly List<HeldJob> _held = [];
    private int _batchesRead;

    public long Deliveries { get; private set; }

    /// <summary>The dead letters of expired jobs; known after <see cref="RequireEnds"/>.</summary>
    public int Expired { get; private set; }

    public int Takeovers => _partitions.Values.Sum(partition => partition.Takeovers);

    public IEnumerable<Job> All => _partitions.Values.SelectMany(partition => partition.Jobs.Values);

    public IEnumerable<Job> Dead => All.Where(job => job.Deaths > 0);

    private long NowTicks => cluster.Scheduler.NowTicks;

    public CommittedQueuePartition Of(TopicPartition name) => _partitions.GetValueOrDefault(name)
        ?? (_partitions[name] = new CommittedQueuePartition(_mix, cluster.Checks.Find(name)!, trimmedUpto));

    public Job? JobOf(HeldJob held) => Of(held.Partition).Jobs.GetValueOrDefault(held.Offset);

    /// <summary>Applies the newly committed records of the state topic.</summary>
    public void CatchUp()
    {
        SimPartition states = cluster.Checks.Find(new TopicPartition(QueueCoordinator.Kind.Topic, 0))!;
        foreach (LogRecord record in QueueRecords.Of(states, _batchesRead))
        {
            (QueueStateKey key, long? item) = QueueStateKey.Read(record.Key!.Value.ToArray());
            if (key.Queue != QueueMix.Queue)
            {
                continue;
            }

            CommittedQueuePartition partition = Of(cluster.Checks.Find(key.Partition)!.Name);
            var value = ByteString.CopyFrom(record.Value.GetValueOrDefault().Span);
            if (item is null)
            {
                partition.ApplyHead(QueueHead.Parser.ParseFrom(value));
            }
            else if (item >= CancelledOffsets.FirstItemId)
            {
                partition.ApplyCancelled(new QueueStateItem { Id = item.Value, Value = value });
            }
            else if (item >= 0)
            {
                partition.ApplyPage(item.Value, value);
            }
        }

        _batchesRead = states.Batches.Count;
    }

    public void CompareLeaders()
    {
        CatchUp();
        IEnumerable<PartitionReplica> replicas = cluster.Nodes.SelectMany(node => node.Broker?.Hosted.Replicas ?? [])
            .Where(replica => replica.Name.Topic != RecreatedTopic.Name);
        foreach (QueuePartition leader in replicas.SelectMany(replica => ReplicaQueues.Of(replica)?.Partitions ?? []))
        {
            Of(leader.Replica.Name).Compare(leader);
        }
    }

    /// <summary>Checks the result of a cancellation against the committed state.</summary>
    public void OnCancelled(Job job, CancelOutcome outcome)
    {
        CatchUp();
        CommittedQueuePartition partition = Of(job.Partition);
        bool isTrue = outcome switch
        {
            CancelOutcome.Cancelled => job.IsCancelled || partition.MayBeTrimmed(job), // a trim drops the bit, also before it is written
            CancelOutcome.Held => job.Locks.Any(held => held.Holder != default),
            CancelOutcome.Finished => partition.MayBeFinished(job),
            _ => false,
        };
        partition.Require(isTrue || !partition.IsChecked, "CancelledStaysCancelled", $"cancelling {job} has returned {outcome}");
        if (outcome == CancelOutcome.Cancelled)
        {
            job.CancelledTicks = Math.Min(job.CancelledTicks, NowTicks);
        }
    }

    /// <summary>Checks a record that has just reached a worker. Call <see cref="CatchUp"/> first.</summary>
    public void OnDelivered(HeldJob held, LogRecord? record, long sentTicks, DeliveryTimes times)
    {
        Deliveries++;
        CommittedQueuePartition partition = Of(held.Partition);
        if (!partition.IsChecked)
        {
            return;
        }

        Job? job = JobOf(held);
        partition.Require(
            job?.Locks.Contains((held.Holder, held.Attempt)) == true, "DeliveredIsCommitted", $"no committed state has {held}");
        bool isSame = record?.Value.GetValueOrDefault().Span.SequenceEqual(job!.Record.Value.GetValueOrDefault().Span) == true;
        partition.Require(isSame, "DeliveredIsWhole", $"the batches lack {job}");
        partition.Require(sentTicks < job!.FinishedTicks || job.MayBeRedriven, "FinishedStaysFinished", $"{job} came again");
        partition.Require(sentTicks < job.CancelledTicks, "CancelledStaysCancelled", $"{job} came after it was cancelled");
        bool isDue = !_mix.Config.Schedules || job.DueMs <= times.UntilMs || swarm.ClockJumpsPerSecond > 0;
        partition.Require(isDue, "NeverEarly", $"{job} is due at {job.DueMs}, and came at {times.UntilMs}");
        partition.Require(!job.IsInvalid || job.MayBeRedriven, "NeverEarly", $"{job} came with a header that cannot be read");
        partition.Require(IsInTime(job, times), "NeverLate", $"{job} expires at {job.ExpiresMs}, and came with {times}");
        Job? earlier = partition.Jobs.Values.TakeWhile(other => other != job).FirstOrDefault(
            other => ShareOrder(job, other) && (other.DueMs == 0 || !_mix.Config.Schedules) && !partition.MayBeFinished(other));
        partition.Require(earlier is null, "KeysAreInOrder", $"{job} came before {earlier} was finished");

        _held.Add(held);
        _held.RemoveAll(other => !IsSafe(other));
        foreach (HeldJob other in _held.Where(other => !ReferenceEquals(other, held) && other.Partition == held.Partition && IsSafe(held)))
        {
            partition.Require(other.Offset != held.Offset, "OneHolder", $"{held} and {other}");
            partition.Require(!ShareOrder(job, JobOf(other)!), "KeysAreInOrder", $"{held} and {other} have one key");
        }
    }

    /// <summary>The final checks, once the queue has drained.</summary>
    public void RequireEnds()
    {
        ILookup<string, LogRecord> letters = QueueRecords.Of(cluster.Checks.Find(new TopicPartition(QueueMix.DeadLetters, 0))!)
            .ToLookup(letter => $"{Origin(letter, "topic")}/{Origin(letter, "partition")}@{Origin(letter, "offset")}");
        int skewMs = swarm.WrongClocks > 0 ? 2_000 : 0; // such a node takes the time from heartbeats, which are up to that old (R60)
        Expired = letters.Sum(ofJob => ofJob.Count(IsExpired));
        foreach (CommittedQueuePartition partition in _partitions.Values.Where(partition => partition.IsChecked))
        {
            foreach (Job job in partition.Jobs.Values)
            {
                int written = letters[job.ToString()].Count();
                partition.Require(written == job.Deaths, "OneLetter", $"{job} died {job.Deaths} times, and has {written} dead letters");
                partition.Require(partition.MayBeFinished(job), "NothingIsLost", $"{job} was not accepted, cancelled or dead-lettered");
                long? expiredMs = letters[job.ToString()].Where(IsExpired).Min(letter => (long?)letter.TimestampMs);
                bool isInTime = expiredMs is null || job.ExpiresMs <= expiredMs + skewMs || swarm.ClockJumpsPerSecond > 0;
                partition.Require(isInTime, "NeverEarly", $"{job} expired at {expiredMs}, before {job.ExpiresMs}");
                partition.Require(!partition.IsAborted(job) || job.Locks.Count == 0, "NeverEarly", $"{job} is aborted, and had an entry");
            }
        }

        static bool IsExpired(LogRecord letter) => Origin(letter, "error-type") == "Expired";

        static string? Origin(LogRecord letter, string name) => QueueRecords.Header(letter, "dead-letter." + name);
    }

    private bool IsInTime(Job job, DeliveryTimes times)
    {
        if (times.ExpiresInMs == 0)
        {
            return job.ExpiresMs is null || job.MayBeRedriven;
        }

        long? deliveredMs = job.ExpiresMs - times.ExpiresInMs;
        return times.ExpiresInMs > 0 && (swarm.ClockJumpsPerSecond > 0 || (deliveredMs >= times.FromMs && deliveredMs <= times.UntilMs));
    }

    private bool ShareOrder(Job one, Job other) =>
        _mix.Config.Order == QueueOrder.Partition || (_mix.Config.Order == QueueOrder.Key && one.Key is not null && one.Key == other.Key);

    /// <summary>A lock also ends when its record is deleted, and a Kafka client's lock on an unordered record at a takeover.</summary>
    private bool IsSafe(HeldJob held) => NowTicks < held.SafeUntilTicks && held.Offset >= trimmedUpto(held.Partition).Value
        && JobOf(held) is { } job && (!held.Holder.IsKafka || ShareOrder(job, job) || held.Takeovers == Takeovers);
}
