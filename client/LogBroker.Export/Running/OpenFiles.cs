using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using LogBroker.Export.Rows;
using LogBroker.Protocol;

namespace LogBroker.Export.Running;

/// <summary>Collects each partition's records for its next file, and decides when that is closed. Only the run's loop calls it.</summary>
internal sealed class OpenFiles(ExportOptions options, FileWriter writer, TimeProvider time)
{
    private readonly long _memoryBytesMax = Math.Max(256 * 1024 * 1024, 2 * options.FileBytes);
    private readonly ConcurrentStack<byte[]> _freeBlocks = [];
    private readonly List<PartitionExport> _partitions = [];
    private long _memoryBytes;

    public IReadOnlyList<PartitionExport> Partitions => _partitions;

    /// <summary>Adds the partition with the next number.</summary>
    public void AddPartition(long storedEnd) =>
        _partitions.Add(new PartitionExport(new RecordBuffer(_partitions.Count, storedEnd, _freeBlocks)));

    /// <summary>Returns a partition. One that was added to the topic during the run starts at 0.</summary>
    public PartitionExport Get(int partition)
    {
        while (partition >= _partitions.Count)
        {
            AddPartition(storedEnd: 0);
        }

        return _partitions[partition];
    }

    /// <summary>Adds a record. Closes its file if that is full, or the largest one if all together take too much memory.</summary>
    public Task AddAsync(PartitionExport partition, in LogRecord record, CancellationToken ct)
    {
        RecordBuffer buffer = BufferToExtend(partition);
        long before = buffer.MemoryBytes;
        buffer.Add(record);
        _memoryBytes += buffer.MemoryBytes - before;
        if (buffer.RecordBytes >= options.FileBytes)
        {
            return CloseAsync(partition, ct);
        }

        return _memoryBytes > _memoryBytesMax ? CloseAsync(_partitions.MaxBy(static p => p.Open.MemoryBytes)!, ct) : Task.CompletedTask;
    }

    /// <summary>Extends a file over offsets without records, so that their later deletion does not look like a loss.</summary>
    public void SkipTo(PartitionExport partition, long offset) => BufferToExtend(partition).End = Math.Max(partition.Open.End, offset);

    public async Task CloseAsync(PartitionExport partition, CancellationToken ct)
    {
        if (partition.Open.End > partition.Open.Start)
        {
            await writer.StartAsync(partition, Reopen(partition, partition.Open.End), ct);
        }
    }

    public async Task CloseOldAsync(CancellationToken ct)
    {
        foreach (PartitionExport partition in _partitions.Where(p => time.GetElapsedTime(p.OpenSince) >= options.FileAge))
        {
            await CloseAsync(partition, ct);
        }
    }

    /// <summary>
    /// Waits for all writes, and throws the first failure. A partition whose write has failed, or has lost to another run, drops its
    /// records, and goes on where its files end.
    /// </summary>
    public async Task DrainAsync()
    {
        ExceptionDispatchInfo? failure = await writer.DrainAsync();
        foreach (PartitionExport partition in _partitions.Where(p => p.StoredEnd != p.Open.Start))
        {
            Reopen(partition, partition.StoredEnd).Dispose();
        }

        failure?.Throw();
    }

    private RecordBuffer BufferToExtend(PartitionExport partition)
    {
        if (partition.Open.End == partition.Open.Start)
        {
            partition.OpenSince = time.GetTimestamp();
        }

        return partition.Open;
    }

    /// <summary>Gives a partition an empty buffer, and returns its old one.</summary>
    private RecordBuffer Reopen(PartitionExport partition, long start)
    {
        RecordBuffer old = partition.Open;
        _memoryBytes -= old.MemoryBytes;
        partition.Open = new RecordBuffer(partition.Partition, start, _freeBlocks);
        return old;
    }
}
