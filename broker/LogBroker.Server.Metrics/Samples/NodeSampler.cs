using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Protocol.V1;
using LogBroker.Queues;
using Microsoft.Extensions.Logging;
using QueueCounts = LogBroker.Protocol.Peer.V1.QueuePeerResponse.Types.Counts;

namespace LogBroker.Server.Metrics;

/// <summary>
/// Samples the node's rates, lag and sizes on a thread of its own, because a lookup may wait for the disk. It samples at multiples of the
/// interval by the wall clock, so the samples of all nodes line up. A failed sample is logged and skipped. Thread-safe.
/// </summary>
public sealed partial class NodeSampler(Broker broker, NodeTraffic traffic, TimeSpan interval, ILogger log) : IDisposable
{
    /// <summary>Coordinators and other nodes have this long to report their offsets before a sample.</summary>
    private const int PrepareMsMax = 250;

    private readonly long _intervalMs = (long)interval.TotalMilliseconds;
    private readonly ManualResetEventSlim _stop = new(initialState: false, spinCount: 0);
    private Thread? _thread;
    private long _sampledAt = traffic.Time.GetTimestamp();

    public SampleStore Store { get; } = new((long)interval.TotalMilliseconds);

    public NodeTraffic Traffic => traffic;

    private long WallClockMs => traffic.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Starts sampling, unless it has started already.</summary>
    public void Start()
    {
        lock (Store.Lock)
        {
            if (_thread is null && !_stop.IsSet)
            {
                _thread = new Thread(Run) { IsBackground = true, Name = "samples" };
                _thread.UnsafeStart();
            }
        }
    }

    /// <summary>Stops sampling, and waits for a sample in progress. Call it before the broker closes its logs.</summary>
    public void Dispose()
    {
        lock (Store.Lock)
        {
            _stop.Set();
        }

        _thread?.Join();
    }

    [LoggerMessage(1901, LogLevel.Error, "A sample of rates and lag failed; the console's charts will have a gap")]
    private static partial void Failed(ILogger logger, Exception exception);

    private void Run()
    {
        NodeCounts? counts = null;
        while (true)
        {
            // The first sample is a whole interval away, so that compiling this code does not compete with the first clients.
            long slot = (WallClockMs / _intervalMs) + (counts is null ? 2 : 1);
            if (_stop.Wait((int)Math.Clamp((slot * _intervalMs) - WallClockMs + 1, 0, 2 * _intervalMs)))
            {
                return;
            }

            try
            {
                (counts ??= broker.OpenCounts()).Prepare();
                if (!_stop.Wait((int)Math.Min(PrepareMsMax, _intervalMs / 4)))
                {
                    Sample(counts);
                }
            }
            catch (Exception e)
            {
                Failed(log, e);
            }
        }
    }

    private void Sample(NodeCounts counts)
    {
        long slot = WallClockMs / _intervalMs;
        long now = traffic.Time.GetTimestamp();
        counts.Read();
        lock (Store.Lock)
        {
            if (!Store.Begin(slot))
            {
                return;
            }

            double seconds = traffic.Time.GetElapsedTime(_sampledAt, now).TotalSeconds;
            _sampledAt = now;
            AddTopicsAndNode(counts, seconds);
            foreach (var queue in counts.Queues)
            {
                AddQueue(queue, seconds);
            }

            foreach (var group in counts.Groups)
            {
                AddGroup(group, seconds);
            }

            Store.End();
        }
    }

    private void AddTopicsAndNode(NodeCounts counts, double seconds)
    {
        Dictionary<string, TrafficChange> changes = traffic.TakeChanges();
        double allRecords = 0;
        double allBytes = 0;
        long allLogBytes = 0;
        TrafficChange all = default;
        foreach (TopicCounts topic in counts.Topics)
        {
            SampleSubject subject = Store.Find(SampleKind.Topic, topic.Topic.Name, topic.Topic.Name, topic.Topic.Id.GetHashCode());
            if (subject.LastSlot == 0 && !Store.HasJustRestarted)
            {
                subject.GrowthTo(0, 0, 0); // replicas count from 0
            }

            (double records, double bytes) = subject.GrowthTo(topic.Records, topic.Bytes, 0);
            TrafficChange change = changes.GetValueOrDefault(topic.Topic.Name);
            AddTraffic(subject, seconds, (records, bytes), change, topic.LogBytes);
            allLogBytes += topic.LogBytes;
            if (!topic.Topic.IsInternal)
            {
                if (!double.IsNaN(records))
                {
                    allRecords += records;
                    allBytes += bytes;
                }

                all = all.Plus(change);
            }
        }

        long lag = counts.Groups.Sum(group => group.Records ?? 0);
        AddTraffic(Store.Find(SampleKind.Node, "", ""), seconds, (allRecords, allBytes), all, allLogBytes, counts.DiskFreeBytes, lag);
    }

    /// <summary>A topic has no place for the last two values, and ignores them.</summary>
    private void AddTraffic(
        SampleSubject subject, double seconds, (double Records, double Bytes) appended, in TrafficChange change, long logBytes,
        long diskFreeBytes = 0, long lag = 0) => Store.Add(
            subject, appended.Records / seconds, appended.Bytes / seconds, change.RecordsOut / seconds, change.BytesOut / seconds,
            change.Batches / seconds, new TimeSpan(change.LatencyTicks).TotalSeconds / seconds,
            new TimeSpan(change.LatencyTicksMax).TotalSeconds, logBytes, diskFreeBytes, lag);

    private void AddGroup(in GroupTopicLag group, double seconds)
    {
        SampleSubject subject = Store.Find(SampleKind.Group, group.Group, group.Topic);
        subject.HeldBack = group.HeldBack ?? double.NaN;
        if (subject.Resets != group.Resets)
        {
            subject.Resets = group.Resets;
            subject.SlotBeforeReset = subject.LastSlot;
            subject.ForgetTotals();
        }

        double committed = subject.GrowthTo(group.Committed, 0, group.CommittedPartitions).First;
        Store.Add(subject, group.Records ?? double.NaN, committed / seconds, (group.AgeMs / 1000.0) ?? double.NaN, group.Members);
    }

    private void AddQueue(in QueueTopicCounts queue, double seconds)
    {
        SampleSubject subject = Store.Find(SampleKind.Queue, queue.Queue, queue.Topic);
        QueueCounts counts = queue.Counts;
        (double accepted, double dead) = subject.GrowthTo(counts.Accepted, counts.Dead, queue.Partitions);
        Store.Add(
            subject, counts.Unfinished, counts.Ready, counts.Held, counts.Waiting, counts.BlockedByKey, counts.DeadLettering,
            accepted / seconds, dead / seconds, counts.OldestReadyAgeMs / 1000.0);
    }
}
