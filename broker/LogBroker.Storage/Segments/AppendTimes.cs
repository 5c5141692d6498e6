using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Tracks when records were appended, by broker clocks. Record timestamps cannot be used: they may be imported history or come from a wrong
/// clock. Marks pair offsets with times; a record between two marks was appended between their times. Marks are at least a second apart and
/// become sparser with age. Losing some in a crash only reduces precision. The log's writer updates it; any thread reads.
/// </summary>
internal sealed class AppendTimes
{
    /// <summary>Enough marks to know a time in the last week to a quarter of its age, and in the last minute to a second.</summary>
    public const int MarksMax = 64;

    private const int StepMs = 1_000;
    private const int StoreEveryMs = 10_000;
    private const byte Version = 1;
    private const int HeadBytes = 1 + 8 + 8;
    private const int MarkBytes = 8 + 8;

    private readonly Lock _lock = new();

    // Changed by the writer under the lock.
    private readonly List<Mark> _marks = [];

    /// <summary>The time of the latest append.</summary>
    private long _lastMs;
    private long _storedMs = long.MinValue;

    /// <summary>Entries from this offset on were appended at this time or later.</summary>
    private readonly record struct Mark(long Offset, long Ms);

    /// <summary>Loads the stored marks of a log, up to its end offset.</summary>
    public static AppendTimes Load(IStateStore state, PartitionId partition, SegmentMap map, Offset end)
    {
        var times = new AppendTimes();
        byte[]? value = state.Get(StateKey.Of(partition, StateKind.AppendTimes));
        bool isKnown = value is { Length: > HeadBytes } && value[0] == Version && (value.Length - HeadBytes) % MarkBytes == 0;
        if (isKnown)
        {
            times.Decode(value!);
        }

        foreach (Segment segment in map.Segments)
        {
            if (segment.Times.FirstMs < 0)
            {
                continue;
            }

            if (!isKnown)
            {
                times.OnAppended(segment.Base, segment.Times.FirstMs, segment.Times.FirstMs);
            }

            times._lastMs = Math.Max(times._lastMs, segment.Times.LastMs);
        }

        times.TruncateTo(end);
        return times;
    }

    /// <summary>Records an append. Only for the writer; cheap, except once a second.</summary>
    /// <param name="first">The offset of the first appended record.</param>
    /// <param name="sinceMs">When that record was originally appended, here or at the leader.</param>
    /// <param name="nowMs">The broker's clock.</param>
    public void OnAppended(Offset first, long sinceMs, long nowMs)
    {
        long newestMs = _marks.Count > 0 ? _marks[^1].Ms : long.MinValue;
        if (sinceMs < newestMs || sinceMs - newestMs >= StepMs || newestMs == long.MinValue)
        {
            Add(new Mark(first.Value, sinceMs));
        }

        Volatile.Write(ref _lastMs, Math.Max(sinceMs, nowMs));
    }

    /// <summary>Drops the marks after a truncation point. Writer only.</summary>
    public void TruncateTo(Offset end)
    {
        lock (_lock)
        {
            _marks.RemoveAll(m => m.Offset >= end.Value);
        }
    }

    /// <summary>
    /// When a record was appended, in milliseconds since 1970-01-01; null when nothing is known. Between two marks the record's own
    /// timestamp is used if it fits, else the earliest possible time. Any thread.
    /// </summary>
    public long? Find(Offset offset, long timestampMs)
    {
        lock (_lock)
        {
            if (_marks.Count == 0)
            {
                return null;
            }

            int at = _marks.FindLastIndex(m => m.Offset <= offset.Value);
            long fromMs = _marks[Math.Max(0, at)].Ms;
            long toMs = at + 1 < _marks.Count ? _marks[at + 1].Ms : Volatile.Read(ref _lastMs);
            return timestampMs > fromMs && timestampMs <= toMs ? timestampMs : fromMs;
        }
    }

    /// <summary>Adds the marks to a state batch, at most once in ten seconds. One thread at a time.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="end">The end of the log.</param>
    /// <param name="isLast">True when the log is about to close, so that any change is stored now.</param>
    public void Store(StateBatch batch, PartitionId partition, Offset end, bool isLast)
    {
        long lastMs = Volatile.Read(ref _lastMs);
        if (lastMs == _storedMs || (!isLast && _storedMs != long.MinValue && Math.Abs(lastMs - _storedMs) < StoreEveryMs))
        {
            return;
        }

        lock (_lock)
        {
            if (_marks.Count == 0)
            {
                return;
            }

            var value = new byte[HeadBytes + (_marks.Count * MarkBytes)];
            value[0] = Version;
            BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(1), end.Value);
            BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(9), lastMs);
            for (int i = 0; i < _marks.Count; i++)
            {
                BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(HeadBytes + (i * MarkBytes)), _marks[i].Offset);
                BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(HeadBytes + (i * MarkBytes) + 8), _marks[i].Ms);
            }

            batch.Put(StateKey.Of(partition, StateKind.AppendTimes), value);
        }

        _storedMs = lastMs;
    }

    private void Decode(ReadOnlySpan<byte> value)
    {
        long upTo = BinaryPrimitives.ReadInt64BigEndian(value[1..]);
        _lastMs = BinaryPrimitives.ReadInt64BigEndian(value[9..]);
        for (int at = HeadBytes; at < value.Length; at += MarkBytes)
        {
            _marks.Add(new Mark(BinaryPrimitives.ReadInt64BigEndian(value[at..]), BinaryPrimitives.ReadInt64BigEndian(value[(at + 8)..])));
        }

        // Entries appended between the last save and a crash are newer than the stored marks.
        if (upTo > _marks[^1].Offset)
        {
            _marks.Add(new Mark(upTo, _lastMs));
        }
    }

    private void Add(Mark mark)
    {
        lock (_lock)
        {
            // The clock was set back: earlier records cannot have been appended later than this mark.
            for (int i = _marks.Count - 1; i >= 0 && _marks[i].Ms > mark.Ms; i--)
            {
                _marks[i] = _marks[i] with { Ms = mark.Ms };
            }

            _marks.Add(mark);
            if (_marks.Count > MarksMax)
            {
                RemoveLeastUsefulMark(mark.Ms);
            }
        }
    }

    /// <summary>Removes the mark whose neighbours are closest together in relation to their age.</summary>
    private void RemoveLeastUsefulMark(long nowMs)
    {
        int bestIndex = 1;
        double smallestRatio = double.MaxValue;
        for (int i = 1; i < _marks.Count - 1; i++)
        {
            double ratio = (_marks[i + 1].Ms - _marks[i - 1].Ms) / (double)(nowMs - _marks[i - 1].Ms + StepMs);
            if (ratio < smallestRatio)
            {
                bestIndex = i;
                smallestRatio = ratio;
            }
        }

        _marks.RemoveAt(bestIndex);
    }
}
