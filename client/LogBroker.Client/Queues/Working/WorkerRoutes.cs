using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client;

/// <summary>
/// Keeps one work stream open to each leader of a worker's partitions. A stream cannot gain partitions, so it is replaced by one with a
/// higher sequence number. Thread-safe through the lock of <see cref="WorkerState"/>.
/// </summary>
internal sealed class WorkerRoutes(BrokerCalls calls, MetadataCache metadata, string queue, WorkerState state, Action<Exception> fail)
{
    /// <summary>A route that fails after this long starts with the shortest backoff again.</summary>
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(5);

    /// <summary>When a response is this late, the worker looks for a new leader.</summary>
    private static readonly TimeSpan SuspectAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);
    private static readonly RetryPolicy Backoff = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(1), Random.Shared.NextDouble);

    private readonly string _workerId = Guid.NewGuid().ToString("N");
    private readonly Dictionary<WorkerPartition, Route> _routes = [];
    private long _sequence;
    private TimeSpan _warnAt;
    private bool _isClosed;

    /// <summary>True while a partition has no stream, or a server does not respond.</summary>
    public bool NeedsMetadata { get; private set; } = true;

    /// <summary>True while all servers report that the queue and its topics have not changed.</summary>
    public bool IsMetadataCurrent { get; private set; }

    /// <summary>True for an error that the worker waits out.</summary>
    public static bool IsTransient(LogBrokerException e) => e.IsRetriable
        || e.Reason is ErrorCode.Timeout or ErrorCode.OutcomeUnknown or ErrorCode.UnknownTopicOrPartition or ErrorCode.PartitionQuarantined
            or ErrorCode.DiskFull or ErrorCode.FencedMemberEpoch or ErrorCode.Internal;

    public void SetPartitions(HashSet<TopicPartition> partitions)
    {
        lock (state.Lock)
        {
            foreach (WorkerPartition gone in state.Partitions.Values.Where(p => !partitions.Contains(p.Id)).ToArray())
            {
                // Closing the stream keeps its server from delivering the partition.
                Close(gone.Stream);
                foreach (var delivery in gone.Deliveries.ToArray())
                {
                    state.Lose(delivery);
                }

                state.Partitions.Remove(gone.Id);
                _routes.Remove(gone);
            }

            foreach (TopicPartition id in partitions.Where(id => !state.Partitions.ContainsKey(id)))
            {
                _routes.Add(state.Partitions[id] = new WorkerPartition(id), new Route());
            }

            Update();
        }
    }

    public void OnTick()
    {
        lock (state.Lock)
        {
            TimeSpan now = state.Now;
            state.OnTick(now);
            foreach (WorkCall stream in state.Streams.ToArray())
            {
                stream.OnTick(now);
                if (stream.Heartbeats.Overdue(now) > calls.Options.RequestTimeout)
                {
                    OnStreamFailed(stream, new ServerUnreachableException($"{stream.Server} does not respond"));
                }
            }

            Update();
        }
    }

    public void OnPartitionFailed(WorkCall stream, WorkerPartition partition, LogBrokerException why)
    {
        metadata.ApplyLeaderHint(partition.Id.Topic, partition.Id.Partition, why);
        lock (state.Lock)
        {
            if (partition.Stream == stream)
            {
                BackOff([partition], why);
            }
        }
    }

    public void OnStreamFailed(WorkCall stream, Exception why)
    {
        lock (state.Lock)
        {
            if (stream.Partitions.ToArray() is [_, ..] partitions)
            {
                calls.Servers.Suspect(stream.Server);
                BackOff(partitions, why);
            }

            Close(stream);
        }
    }

    /// <summary>Logs that the worker will try again. A lasting failure is a warning at intervals.</summary>
    public void Report(Exception why, TimeSpan wait, bool isLasting)
    {
        lock (state.Lock)
        {
            bool warns = isLasting && state.Now >= _warnAt;
            if (warns)
            {
                _warnAt = state.Now + WarningInterval;
            }

            LogEvents.QueueRetried(calls.Log, warns ? LogLevel.Warning : LogLevel.Debug, queue, wait.TotalMilliseconds, why.Message);
        }
    }

    public void CloseAll()
    {
        lock (state.Lock)
        {
            _isClosed = true;
            foreach (WorkCall open in state.Streams.ToArray())
            {
                Close(open);
            }
        }
    }

    /// <summary>Takes partitions out of their stream. They get another with a later tick, which handles all failures together.</summary>
    private void BackOff(WorkerPartition[] partitions, Exception why)
    {
        TimeSpan now = state.Now;
        int failures = 1 + partitions.Select(p => _routes[p]).Min(route => now - route.OpenedAt > StableAfter ? 0 : route.Failures);
        TimeSpan wait = Backoff.Wait(failures);
        foreach (WorkerPartition partition in partitions)
        {
            partition.Detach();
            _routes[partition].Failures = failures;
            _routes[partition].RetryAt = now + wait;
        }

        // A node may learn of a new queue later than the worker. The subscription detects a queue that was deleted.
        if (why is LogBrokerException e && (IsTransient(e) || e.Reason == ErrorCode.UnknownQueue))
        {
            Report(why, wait, isLasting: failures > 6);
        }
        else
        {
            fail(why);
        }

        state.Flush();
    }

    private void Update()
    {
        TimeSpan now = state.Now;
        NeedsMetadata = _routes.Count == 0 || state.Streams.Exists(s => s.Heartbeats.Overdue(now) > SuspectAfter);
        IsMetadataCurrent = state.Streams.TrueForAll(static s => s.Heartbeats.IsMetadataCurrent);
        List<WorkerPartition> moving = [];
        foreach ((WorkerPartition partition, Route route) in _routes)
        {
            NeedsMetadata |= partition.Stream is null && (route.Failures > 0 || route.Leader is null);
            if (!_isClosed && metadata.LeaderOf(partition.Id.Topic, partition.Id.Partition) is { } leader
                && leader.Server != partition.Stream?.Server && (now >= route.RetryAt || leader != route.Leader))
            {
                route.Leader = leader;
                route.OpenedAt = now;
                moving.Add(partition);
            }
        }

        foreach (WorkerPartition attached in moving.FindAll(static p => p.Stream is not null))
        {
            attached.Detach();
        }

        foreach (IGrouping<string, WorkerPartition> added in moving.GroupBy(p => _routes[p].Leader!.Value.Server))
        {
            Open(added.Key, added);
        }

        foreach (WorkCall unused in state.Streams.FindAll(static stream => !stream.Partitions.Any()))
        {
            Close(unused);
        }

        state.Flush();
    }

    private void Open(string server, IEnumerable<WorkerPartition> added)
    {
        WorkCall? previous = state.Streams.Find(s => s.Server == server);
        WorkerPartition[] partitions = [.. previous?.Partitions ?? [], .. added];
        Close(previous);
        var stream = new WorkCall(calls, state, this, server, partitions);
        state.Streams.Add(stream);
        state.Credit.Add(stream.Credit);
        foreach (WorkerPartition partition in partitions)
        {
            partition.Attach(stream);
        }

        _ = stream.RunAsync(new WorkOpen { Queue = queue, WorkerId = _workerId, Sequence = ++_sequence });
    }

    private void Close(WorkCall? stream)
    {
        if (stream is not null && state.Streams.Remove(stream))
        {
            foreach (WorkerPartition partition in stream.Partitions.ToArray())
            {
                partition.Detach();
            }

            state.Credit.Remove(stream.Credit);
            stream.Close();
        }
    }

    /// <summary>The last attempt to reach a partition's leader. A new leader is tried without backoff.</summary>
    private sealed class Route
    {
        public LeaderLocation? Leader { get; set; }

        public TimeSpan OpenedAt { get; set; }

        public int Failures { get; set; }

        public TimeSpan RetryAt { get; set; }
    }
}
