using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// Checks compacted data against the writes to one partition. A surviving record must be byte-identical to the one committed at its offset.
/// A removed one must be a tombstone, a marker, aborted, or superseded by a newer committed record of its key. Not thread-safe.
/// </summary>
internal sealed class SimCompaction(TopicPartition name, SimAllowedLosses losses)
{
    private readonly Dictionary<LogPosition, byte[]> _batches = [];

    /// <summary>
    /// Committed records that a power cut lost, with durability=memory. The records that they superseded may be gone from replicas that
    /// compacted earlier, or that copied from such a replica.
    /// </summary>
    public List<SimFold> Lost { get; } = [];

    /// <summary>The highest log start of any replica. Transactions before it may be emptied, whatever their outcome (T21).</summary>
    public Offset DeletedUpto { get; set; }

    /// <summary>The greatest log start of a replica that was repaired. A repair leaves out the records before it.</summary>
    public Offset RepairedFrom { get; set; }

    /// <summary>True when a newer record of the key was committed and is lost.</summary>
    public bool WasSuperseded(ReadOnlySpan<byte> key, Offset offset)
    {
        foreach (SimFold fold in Lost)
        {
            if (fold.Newest(key) is { } newest && newest.Offset > offset)
            {
                losses.Allow(SimLossRule.MemoryDurability, name, "compaction has removed a record for a newer one that is lost");
                return true;
            }
        }

        return false;
    }

    /// <summary>Records a batch as its leader wrote it.</summary>
    public void Note(LogPosition position, ReadOnlySpan<byte> batch)
    {
        if (!_batches.ContainsKey(position))
        {
            _batches.Add(position, batch.ToArray());
        }
    }

    /// <summary>A batch became committed.</summary>
    public void Commit(LogPosition position, SimFold fold)
    {
        foreach (LogRecord record in RecordsOf(_batches[position]))
        {
            fold.Add(record);
        }
    }

    /// <summary>Checks a batch that compaction has rewritten against the committed batches that it replaces.</summary>
    public void Check(byte[] compacted, IReadOnlyList<SimLogEntry> items, SimLogBranch line, string where)
    {
        RecordBatch batch = new(compacted);
        Offset next = batch.BaseOffset;
        Dictionary<Offset, LogRecord> left = RecordsOf(compacted).ToDictionary(r => r.Offset);
        foreach (SimLogEntry item in items)
        {
            Require(item.BaseOffset == next && item.Position.Epoch == batch.LeaderEpoch, $"{item.BaseOffset} where {next} is due", where);
            next = item.Position.Offset;
            Require(line.Transactions.Commits(item) is not null, $"the open transaction at {item.BaseOffset} was compacted", where);
            if (item.Commits is not null)
            {
                continue; // a marker
            }

            if (line.Transactions.Commits(item) == false)
            {
                losses.Allow(SimLossRule.Deletion, name, "compaction has removed an aborted transaction");
                continue; // no record of it may be left
            }

            foreach (LogRecord due in RecordsOf(_batches[item.Position]))
            {
                if (left.Remove(due.Offset, out LogRecord found))
                {
                    Require(IsSame(due, found), $"another record at {due.Offset}", where);
                }
                else
                {
                    Require(MayBeRemoved(due, item, line), $"the newest record of its key is gone from {due.Offset}", where);
                }
            }
        }

        Require(next == batch.NextOffset, $"a compacted batch ends at {batch.NextOffset}, committed is {next}", where);
        Require(left.Count == 0, $"the record at {left.Keys.FirstOrDefault()} was never committed", where);
    }

    private bool MayBeRemoved(LogRecord record, SimLogEntry batch, SimLogBranch line)
    {
        bool isSuperseded = record.Key is { } key && line.Fold.Newest(key.Span)!.Value.Offset > record.Offset;
        if (isSuperseded || record.IsTombstone)
        {
            losses.Allow(SimLossRule.Retention, name, "compaction has removed a superseded record or a tombstone");
            return true;
        }

        if (batch.Position.Offset <= (batch.Producer.IsTransactional ? DeletedUpto : RepairedFrom))
        {
            losses.Allow(SimLossRule.Deletion, name, "a batch before the log start is emptied");
            return true;
        }

        return record.Key is { } lostKey && WasSuperseded(lostKey.Span, record.Offset);
    }

    private void Require(bool condition, string what, string where)
    {
        if (!condition)
        {
            throw new SimViolation("CompactionKeepsTheNewest", $"{name}: {where}: {what}");
        }
    }

    private static bool IsSame(LogRecord a, LogRecord b) =>
        a.TimestampMs == b.TimestampMs && IsSame(a.Key, b.Key) && IsSame(a.Value, b.Value);

    private static bool IsSame(ReadOnlyMemory<byte>? a, ReadOnlyMemory<byte>? b) =>
        a is { } x && b is { } y ? x.Span.SequenceEqual(y.Span) : a is null && b is null;

    private static List<LogRecord> RecordsOf(byte[] batch)
    {
        var records = new List<LogRecord>();
        BrokerError? error = RecordReader.TryOpen(batch, InflationBounds.BytesMax, out RecordReader reader);
        while (error is null && reader.MoveNext())
        {
            records.Add(reader.Current);
        }

        if ((error ?? reader.Error) is { } fault)
        {
            throw new SimViolation("CompactionKeepsTheNewest", fault.Message);
        }

        return records;
    }
}
