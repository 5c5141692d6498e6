using LogBroker.Protocol.V1;

namespace LogBroker.Server.Metrics;

/// <summary>Records and bytes that a client has written and read.</summary>
internal readonly record struct TrafficTotals(long RecordsIn, long BytesIn, long RecordsOut, long BytesOut);

/// <summary>The reads and the produce latency of one topic between two samples.</summary>
internal readonly record struct TrafficChange(long RecordsOut, long BytesOut, long Batches, long LatencyTicks, long LatencyTicksMax)
{
    public TrafficChange Plus(in TrafficChange other) => new(
        RecordsOut + other.RecordsOut, BytesOut + other.BytesOut, Batches + other.Batches, LatencyTicks + other.LatencyTicks,
        Math.Max(LatencyTicksMax, other.LatencyTicksMax));
}

/// <summary>Counts what one client writes to one topic and reads from it. Thread-safe; counting allocates nothing.</summary>
/// <param name="startedMs">The monotonic time of the first batch.</param>
internal sealed class TopicTraffic(long startedMs)
{
    /// <summary>Rates cover one to two of these windows.</summary>
    private const int WindowMs = 30_000;

    /// <summary>The rate of a first batch is spread over this time, so that it does not look like a flood.</summary>
    private const int ElapsedMsMin = 5_000;

    private readonly Lock _lock = new();
    private TrafficTotals _totals;
    private TrafficChange _change;
    private (TrafficTotals Totals, long AtMs) _older = (default, startedMs);
    private (TrafficTotals Totals, long AtMs) _newer = (default, startedMs);

    /// <summary>The time of the last sample that found traffic.</summary>
    public long ActiveMs { get; private set; } = startedMs;

    public void OnProduced(long records, long bytes, TimeSpan latency)
    {
        lock (_lock)
        {
            _totals = _totals with { RecordsIn = _totals.RecordsIn + records, BytesIn = _totals.BytesIn + bytes };
            _change = _change.Plus(new TrafficChange(0, 0, 1, latency.Ticks, latency.Ticks));
        }
    }

    public void OnFetched(long records, long bytes)
    {
        lock (_lock)
        {
            _totals = _totals with { RecordsOut = _totals.RecordsOut + records, BytesOut = _totals.BytesOut + bytes };
            _change = _change.Plus(new TrafficChange(records, bytes, 0, 0, 0));
        }
    }

    /// <summary>Adds traffic for the next sample, but not to the rates.</summary>
    public void Add(in TrafficChange change)
    {
        lock (_lock)
        {
            _change = _change.Plus(change);
        }
    }

    /// <summary>Returns the traffic since the last call, and advances the window of the rates.</summary>
    public TrafficChange TakeChange(long nowMs)
    {
        lock (_lock)
        {
            if (nowMs - _newer.AtMs >= WindowMs)
            {
                _older = _newer;
                _newer = (_totals, nowMs);
            }

            TrafficChange change = _change;
            _change = default;
            if (change != default)
            {
                ActiveMs = nowMs;
            }

            return change;
        }
    }

    public TopicRates RatesAt(string topic, long nowMs)
    {
        lock (_lock)
        {
            TrafficTotals before = _older.Totals;
            double seconds = Math.Max(nowMs - _older.AtMs, ElapsedMsMin) / 1000.0;
            return new TopicRates
            {
                Topic = topic,
                RecordsIn = (_totals.RecordsIn - before.RecordsIn) / seconds,
                BytesIn = (_totals.BytesIn - before.BytesIn) / seconds,
                RecordsOut = (_totals.RecordsOut - before.RecordsOut) / seconds,
                BytesOut = (_totals.BytesOut - before.BytesOut) / seconds,
                Produces = _totals.BytesIn > 0,
                Consumes = _totals.BytesOut > 0,
            };
        }
    }
}
