using System.IO.Hashing;
using LogBroker.Client;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Comparing;

/// <summary>An offset at which the clusters differ. It shows no record's content.</summary>
internal sealed record Difference(long Offset, string Text)
{
    public override string ToString() => $"at offset {Offset}, {Text}";
}

/// <summary>
/// Compares an offset range of one partition in both clusters, record by record, while both may grow, delete and compact. Each cluster
/// compacts at its own time, so in a compacted topic a record may be missing on one side if that does not change its key's last value.
/// Used once.
/// </summary>
internal sealed class PartitionComparison(MirrorClusters clusters, TopicPartition partition, bool isCompacted)
{
    private const int ProgressOffsets = 4096;

    /// <summary>The keys, by hash, whose last record so far is on one side only.</summary>
    private readonly Dictionary<UInt128, Unmatched> _unmatched = [];
    private long _sourceStart;

    /// <summary>The records that both sides have, and that are equal.</summary>
    public long Records { get; private set; }

    /// <summary>In a compacted topic, compares only the records that both sides have.</summary>
    public bool IgnoresUnmatchedKeys { get; init; }

    /// <summary>Receives the number of offsets compared since its last call.</summary>
    public Action<long>? OnProgress { get; init; }

    /// <summary>Returns a difference, or null. Both clusters must have reached <paramref name="until"/>.</summary>
    public async Task<Difference?> RunAsync(long from, long until, CancellationToken ct) =>
        await CompareAsync(from, until, ct)
        ?? (_unmatched.Count == 0 || IgnoresUnmatchedKeys ? null : await CheckUnmatchedAsync(from, until, ct));

    private static UInt128 HashOfKey(in LogRecord record) => record.Key is { } key ? XxHash128.HashToUInt128(key.Span) : default;

    private static bool AreEqual(ReadOnlyMemory<byte>? a, ReadOnlyMemory<byte>? b) =>
        a is { } left && b is { } right ? left.Span.SequenceEqual(right.Span) : a.HasValue == b.HasValue;

    private static string? FindDifferentField(in LogRecord a, in LogRecord b)
    {
        bool hasEqualHeaders = a.Headers.Count == b.Headers.Count;
        RecordHeaders.Enumerator left = a.Headers.GetEnumerator(), right = b.Headers.GetEnumerator();
        while (hasEqualHeaders && left.MoveNext() && right.MoveNext())
        {
            hasEqualHeaders = left.Current.Key == right.Current.Key && AreEqual(left.Current.Value, right.Current.Value);
        }

        if (!AreEqual(a.Key, b.Key))
        {
            return "keys";
        }

        if (!AreEqual(a.Value, b.Value))
        {
            return "values";
        }

        if (a.TimestampMs != b.TimestampMs)
        {
            return "timestamps";
        }

        if (hasEqualHeaders)
        {
            return null;
        }

        return "headers";
    }

    private BatchScan Scan(bool ofSource, long from, long until) => ofSource
        ? new SourceScan(clusters, partition, isCompacted, from, until)
        : new TargetScan(clusters.Target, partition, from, until);

    private async Task<Difference?> CompareAsync(long from, long until, CancellationToken ct)
    {
        using BatchScan source = Scan(ofSource: true, from, until), target = Scan(ofSource: false, from, until);
        await source.AdvanceAsync(ct);
        await target.AdvanceAsync(ct);
        long reported = from;
        while (source.HasRecord || target.HasRecord)
        {
            BatchScan first = source.CurrentOffset <= target.CurrentOffset ? source : target;
            long offset = first.CurrentOffset;
            if (source.CurrentOffset == target.CurrentOffset)
            {
                if (FindDifferentField(source.Current, target.Current) is { } field)
                {
                    return new Difference(offset, $"the records have different {field}");
                }

                Records++;
                Supersede(source);
                await target.AdvanceAsync(ct);
            }
            else if (!isCompacted && !await IsDeletedAsync(offset, ct))
            {
                return new Unmatched(offset, first == source, IsTombstone: false).AsDifference();
            }
            else if (isCompacted && first.Current.Key is not null)
            {
                _unmatched[HashOfKey(first.Current)] = new Unmatched(offset, first == source, first.Current.IsTombstone);
            }

            await first.AdvanceAsync(ct);
            if (offset - reported >= ProgressOffsets)
            {
                OnProgress?.Invoke(offset - reported);
                reported = offset;
            }
        }

        OnProgress?.Invoke(Math.Max(0, until - reported));
        return null;
    }

    private void Supersede(BatchScan scan)
    {
        if (_unmatched.Count > 0)
        {
            _unmatched.Remove(HashOfKey(scan.Current));
        }
    }

    private async Task<Difference?> CheckUnmatchedAsync(long from, long until, CancellationToken ct)
    {
        // A later record of the same key explains why compaction has removed one.
        foreach (bool ofSource in new[] { true, false })
        {
            long end = ofSource
                ? await clusters.GetSourceOffsetAsync(partition, SourceOffsetKind.LastStable, ct)
                : await TargetLog.GetOffsetAsync(clusters.Target, partition, Position.End, ct);
            using BatchScan later = Scan(ofSource, until, end);
            while (_unmatched.Count > 0 && await later.AdvanceAsync(ct))
            {
                Supersede(later);
            }
        }

        foreach (Unmatched value in _unmatched.Values.Where(u => !u.IsTombstone).OrderBy(u => u.Offset))
        {
            if (!await IsDeletedAsync(value.Offset, ct))
            {
                return value.AsDifference();
            }
        }

        // A tombstone may have expired on one side, but only together with the values that it deletes.
        foreach (IGrouping<bool, Unmatched> tombstones in _unmatched.Values.Where(u => u.IsTombstone).GroupBy(u => u.IsInSource))
        {
            using BatchScan other = Scan(!tombstones.Key, from, tombstones.Max(t => t.Offset));
            while (await other.AdvanceAsync(ct))
            {
                if (!other.Current.IsTombstone && _unmatched.TryGetValue(HashOfKey(other.Current), out Unmatched last)
                    && last.IsTombstone && last.IsInSource == tombstones.Key && !await IsDeletedAsync(other.CurrentOffset, ct))
                {
                    return last.AsDifference();
                }
            }
        }

        return null;
    }

    /// <summary>True if the source's log start has passed the offset by now.</summary>
    private async ValueTask<bool> IsDeletedAsync(long offset, CancellationToken ct) =>
        offset < _sourceStart || offset < (_sourceStart = await clusters.GetSourceOffsetAsync(partition, SourceOffsetKind.LogStart, ct));

    private readonly record struct Unmatched(long Offset, bool IsInSource, bool IsTombstone)
    {
        public Difference AsDifference() =>
            new(Offset, $"only the {(IsInSource ? "source" : "target")} has a {(IsTombstone ? "tombstone" : "record")}");
    }
}
