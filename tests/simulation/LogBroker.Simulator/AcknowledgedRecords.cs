using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>The guarantee that the cluster must keep for a record.</summary>
[Flags]
internal enum Promise
{
    None = 0,

    /// <summary>Readers get it at its offset.</summary>
    Readable = 1,

    /// <summary>Readers get it, or the store has it. The log was rolled back to before it, so the store may have its last copy.</summary>
    Stored = 2,

    /// <summary>The queue delivers it, or writes its dead letter.</summary>
    Delivered = 4,
}

/// <summary>
/// The records that must not disappear, however often a log goes back. A record is released only by a trim that came after it, by a newer
/// record of its key in a compacted topic, or by a documented loss. Not thread-safe.
/// </summary>
internal sealed class AcknowledgedRecords(TopicChanges topics, SimAllowedLosses losses)
{
    private readonly List<Entry> _entries = [];

    /// <summary>The number of records that were ever added.</summary>
    public long Added { get; private set; }

    public void Add(TopicPartition partition, RecordId record, Promise promise)
    {
        if (topics.IsCompacted(partition))
        {
            losses.Allow(SimLossRule.Retention, partition, "compaction may remove superseded records and tombstones");
            _entries.RemoveAll(entry => entry.Record.Key == record.Key && entry.Partition == partition);
        }

        if (record.Value is not null)
        {
            _entries.Add(new Entry(partition, record, Added++) { Promise = promise });
        }
    }

    /// <summary>Adds the committed records of a partition's model before an offset, apart from those that may be gone already.</summary>
    public void AddCommitted(SimPartition partition, Offset end, Func<RecordId, Promise> promiseOf)
    {
        // An uncommitted batch may still be committed, and may then replace a key.
        var newest = new Dictionary<string, Offset>();
        foreach (RecordId record in partition.Compaction is null ? [] : partition.Appended.SelectMany(batch => RecordId.AllOf(batch)))
        {
            newest[record.Key!] = Offset.Max(record.Offset, newest.GetValueOrDefault(record.Key!));
        }

        Offset trimmed = topics.TrimmedUpto(partition.Name);
        var transactions = new SimTransactions();
        foreach (SimLogEntry batch in partition.Batches.TakeWhile(batch => batch.Position.Offset <= end).SelectMany(transactions.Add))
        {
            foreach (RecordId record in RecordId.AllOf(partition.BytesOf(batch)))
            {
                if (record.Offset >= trimmed && (partition.Compaction is null || newest[record.Key!] == record.Offset))
                {
                    Add(partition.Name, record, promiseOf(record));
                }
            }
        }
    }

    /// <summary>Call it before the command is sent.</summary>
    public void OnTrim(TopicPartition partition, Offset before)
    {
        losses.Allow(SimLossRule.Deletion, partition, "a trim was requested");
        _entries.RemoveAll(entry => entry.Partition == partition && entry.Record.Offset < before);
    }

    /// <summary>Takes the value of a delivered record, or of a dead letter.</summary>
    public void OnDelivered(ulong? value)
    {
        foreach (Entry entry in _entries.Where(entry => entry.Record.Value == value))
        {
            entry.Promise &= ~Promise.Delivered;
        }
    }

    /// <summary>All nodes are restored from copies. Of the records that were added since, only those in the store are kept.</summary>
    public void OnRestored(long addedAtCopy, IReadOnlySet<RecordId> stored)
    {
        foreach (Entry entry in _entries.Where(entry => entry.Number >= addedAtCopy))
        {
            losses.Allow(SimLossRule.Restore, entry.Partition, "the copies lack newer records");
            entry.Promise = entry.Promise.HasFlag(Promise.Readable) && stored.Contains(entry.Record) ? Promise.Stored : Promise.None;
        }
    }

    /// <summary>Releases jobs that the copies lack and the archive has deleted. Their dead letters may be newer than the copies.</summary>
    public void OnRestoredWithout(ArchivedJobs deleted)
    {
        foreach (Entry entry in _entries.Where(
            entry => entry.Promise.HasFlag(Promise.Delivered) && deleted.Include(entry.Partition, entry.Record.Offset)))
        {
            losses.Allow(SimLossRule.NewerArchiveStart, entry.Partition, "neither the copies nor the archive have a job");
            entry.Promise &= ~Promise.Delivered;
        }
    }

    /// <summary>Releases the records of a partition that the recovered metadata lacks.</summary>
    public void OnUnknown(TopicPartition partition)
    {
        losses.Allow(SimLossRule.Recovery, partition, "the recovered metadata lacks the partition");
        _entries.RemoveAll(entry => entry.Partition == partition);
    }

    /// <summary>The promise to readers. The jobs' retention deletes each record as soon as the queue has finished it.</summary>
    public Promise PromiseToReaders(TopicPartition partition)
    {
        if (partition.Topic != QueueMix.Jobs)
        {
            return Promise.Readable;
        }

        losses.Allow(SimLossRule.Retention, partition, "all records are due");
        return Promise.None;
    }

    public string? FirstUndelivered() => _entries.Find(entry => entry.Promise.HasFlag(Promise.Delivered))?.ToString();

    /// <summary>Compares the promises for a partition with all that a reader got, and with the store's records.</summary>
    public void RequireKept(TopicPartition partition, IReadOnlyCollection<RecordId> read, IReadOnlySet<RecordId> stored)
    {
        HashSet<RecordId> readable = [.. read];
        foreach (Entry entry in _entries.Where(entry => entry.Partition == partition && !readable.Contains(entry.Record)))
        {
            if (entry.Promise.HasFlag(Promise.Readable))
            {
                string found = read.Count == 0 ? "nothing" : $"{read.Count} records from {read.First().Offset} to {read.Last().Offset}";
                string invariant = entry.Promise.HasFlag(Promise.Stored) ? "StoredStaysReadable" : "AckedIsKept";
                throw new SimViolation(invariant, $"{entry} is gone; a reader gets {found}");
            }

            if (entry.Promise.HasFlag(Promise.Stored) && !stored.Contains(entry.Record))
            {
                throw new SimViolation("StoredStaysReadable", $"the store had the last copy of {entry}, and has deleted it");
            }
        }
    }

    private sealed record Entry(TopicPartition Partition, RecordId Record, long Number)
    {
        public Promise Promise { get; set; }

        public override string ToString() => $"the record at {Record.Offset} of {Partition}";
    }
}
