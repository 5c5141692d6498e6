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

    /// <summary>Due times and expiry cannot be checked in a seed whose clocks jump.</summary>
    private bool ClocksJump => swarm.ClockJumpsPerSecond > 0;

    public CommittedQueuePartition Of(TopicPartition name)
    {
        if (!_partitions.TryGetValue(name, out CommittedQueuePartition? partition))
        {
            partition = new CommittedQueuePartition(_mix, cluster.Checks.Find(name)!, trimmedUpto);
            _partitions.Add(name, partition);
        }

        return partition;
    }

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

    /// <summary>Requires that each leader's state in memory equals what it has committed.</summary>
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
        bool isJustified = outcome switch
        {
            CancelOutcome.Cancelled => job.IsCancelled || partition.MayBeTrimmed(job), // a trim drops the bit, also before it is written
            CancelOutcome.Held => job.Locks.Any(held => held.Holder != default),
            CancelOutcome.Finished => partition.MayBeFinished(job),
            _ => false,
        };
        partition.Require(isJustified || !partition.IsChecked, "CancelledStaysCancelled", $"cancelling {job} has returned {outcome}");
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
        partition.Require(HasValueOf(job!, record), "DeliveredIsWhole", $"the batches lack {job}");
        RequireUnfinished(partition, job!, sentTicks);
        RequireOnTime(partition, job!, times);
        RequireEarlierJobsFinished(partition, job!);
        RequireExclusiveLock(partition, job!, held);
    }

    /// <summary>The final checks, once the queue has drained.</summary>
    public void RequireEnds()
    {
        SimPartition deadLetters = cluster.Checks.Find(new TopicPartition(QueueMix.DeadLetters, 0))!;
        ILookup<string, LogRecord> lettersByJob = QueueRecords.Of(deadLetters).ToLookup(JobNameOf);
        Expired = lettersByJob.Sum(letters => letters.Count(IsOfExpiredJob));
        foreach (CommittedQueuePartition partition in _partitions.Values.Where(partition => partition.IsChecked))
        {
            foreach (Job job in partition.Jobs.Values)
            {
                RequireEnded(partition, job, [.. lettersByJob[job.ToString()]]);
            }
        }
    }

    private static string? HeaderOf(LogRecord letter, string name) => QueueRecords.Header(letter, "dead-letter." + name);

    /// <summary>The origin of a dead letter, in the form of <see cref="Job.ToString"/>.</summary>
    private static string JobNameOf(LogRecord letter) =>
        $"{HeaderOf(letter, "topic")}/{HeaderOf(letter, "partition")}@{HeaderOf(letter, "offset")}";

    private static bool IsOfExpiredJob(LogRecord letter) => HeaderOf(letter, "error-type") == "Expired";

    private static bool HasValueOf(Job job, LogRecord? delivered) =>
        delivered is { } record && record.Value.GetValueOrDefault().Span.SequenceEqual(job.Record.Value.GetValueOrDefault().Span);

    /// <summary>A fetch that was sent after a job had ended must not return it.</summary>
    private static void RequireUnfinished(CommittedQueuePartition partition, Job job, long sentTicks)
    {
        partition.Require(sentTicks < job.FinishedTicks || job.MayBeRedriven, "FinishedStaysFinished", $"{job} came again");
        partition.Require(sentTicks < job.CancelledTicks, "CancelledStaysCancelled", $"{job} came after it was cancelled");
    }

    private void RequireOnTime(CommittedQueuePartition partition, Job job, DeliveryTimes times)
    {
        if (_mix.Config.Schedules && !ClocksJump)
        {
            partition.Require(job.DueMs <= times.UntilMs, "NeverEarly", $"{job} is due at {job.DueMs}, and came at {times.UntilMs}");
        }

        partition.Require(!job.IsInvalid || job.MayBeRedriven, "NeverEarly", $"{job} came with a header that cannot be read");
        partition.Require(HasRightTimeLeft(job, times), "NeverLate", $"{job} expires at {job.ExpiresMs}, and came with {times}");
    }

    /// <summary>True if the time that a delivery reports as left is positive, and was true at some moment of the fetch.</summary>
    private bool HasRightTimeLeft(Job job, DeliveryTimes times)
    {
        if (times.ExpiresInMs == 0)
        {
            return job.ExpiresMs is null || job.MayBeRedriven;
        }

        long? deliveredMs = job.ExpiresMs - times.ExpiresInMs;
        bool isDuringFetch = deliveredMs >= times.FromMs && deliveredMs <= times.UntilMs;
        return times.ExpiresInMs > 0 && (isDuringFetch || ClocksJump);
    }

    private void RequireEarlierJobsFinished(CommittedQueuePartition partition, Job job)
    {
        foreach (Job earlier in partition.Jobs.Values.TakeWhile(other => other != job))
        {
            bool isScheduled = _mix.Config.Schedules && earlier.DueMs != 0; // later jobs may overtake it
            if (ShareOrder(job, earlier) && !isScheduled)
            {
                partition.Require(partition.MayBeFinished(earlier), "KeysAreInOrder", $"{job} came before {earlier} was finished");
            }
        }
    }

    /// <summary>No two workers may rely on locks of the same job, or of jobs that are ordered.</summary>
    private void RequireExclusiveLock(CommittedQueuePartition partition, Job job, HeldJob held)
    {
        _held.RemoveAll(other => !IsLockValid(other));
        if (!IsLockValid(held))
        {
            return;
        }

        foreach (HeldJob other in _held.Where(other => other.Partition == held.Partition))
        {
            partition.Require(other.Offset != held.Offset, "OneHolder", $"{held} and {other}");
            partition.Require(!ShareOrder(job, JobOf(other)!), "KeysAreInOrder", $"{held} and {other} have one key");
        }

        _held.Add(held);
    }

    private void RequireEnded(CommittedQueuePartition partition, Job job, LogRecord[] letters)
    {
        partition.Require(
            letters.Length == job.Deaths, "OneLetter", $"{job} died {job.Deaths} times, and has {letters.Length} dead letters");
        partition.Require(partition.MayBeFinished(job), "NothingIsLost", $"{job} was not accepted, cancelled or dead-lettered");

        long? expiredMs = letters.Where(IsOfExpiredJob).Min(letter => (long?)letter.TimestampMs);
        if (expiredMs is not null && !ClocksJump)
        {
            // A node with a wrong clock takes the time from heartbeats, which are up to that old (R60).
            int skewMs = swarm.WrongClocks > 0 ? 2_000 : 0;
            partition.Require(job.ExpiresMs <= expiredMs + skewMs, "NeverEarly", $"{job} expired at {expiredMs}, before {job.ExpiresMs}");
        }

        if (partition.IsAborted(job))
        {
            partition.Require(job.Locks.Count == 0, "NeverEarly", $"{job} is aborted, and had an entry");
        }
    }

    private bool IsOrdered(Job job) => _mix.Config.Order switch
    {
        QueueOrder.Partition => true,
        QueueOrder.Key => job.Key is not null,
        _ => false,
    };

    /// <summary>True if the queue must deliver two jobs of a partition one after the other.</summary>
    private bool ShareOrder(Job one, Job other) => IsOrdered(one) && (_mix.Config.Order == QueueOrder.Partition || one.Key == other.Key);

    /// <summary>True while the worker can rely on its lock.</summary>
    private bool IsLockValid(HeldJob held)
    {
        bool hasExpired = NowTicks >= held.SafeUntilTicks;
        if (hasExpired || held.Offset < trimmedUpto(held.Partition).Value || JobOf(held) is not { } job)
        {
            return false;
        }

        bool endsAtTakeover = held.Holder.IsKafka && !IsOrdered(job);
        return !endsAtTakeover || held.Takeovers == Takeovers;
    }
}
