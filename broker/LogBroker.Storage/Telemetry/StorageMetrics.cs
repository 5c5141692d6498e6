using System.Diagnostics.Metrics;

namespace LogBroker.Storage;

/// <summary>
/// Storage metrics, on the meter <see cref="MeterName"/>; durations in seconds. Thread-safe, no allocation per call. No instrument has
/// labels, so an exporter shows one series for each from startup.
/// </summary>
public sealed class StorageMetrics : IDisposable
{
    /// <summary>Name of the meter.</summary>
    public const string MeterName = "LogBroker.Storage";

    private readonly Meter _meter = new(MeterName);

    /// <summary>Creates the instruments.</summary>
    public StorageMetrics()
    {
        FsyncSeconds = Seconds("logbroker_fsync_duration_seconds", "One fdatasync of a segment or the journal.", SecondsBuckets.Latency);
        GroupCommitSeconds = Seconds(
            "logbroker_flush_turn_duration_seconds", "One group commit, or the final sync of a bulk flush.", SecondsBuckets.Latency);
        SmallLaneSeconds = Seconds(
            "logbroker_flush_small_wait_seconds", "From a group commit's oldest request until it is durable.", SecondsBuckets.Latency);
        BulkLaneSeconds = Seconds(
            "logbroker_flush_bulk_wait_seconds", "From the request of a bulk flush until it is durable.", SecondsBuckets.Latency);
        AppendSeconds = Seconds("logbroker_append_duration_seconds", "One group written to the page cache.", SecondsBuckets.Latency);
        AppendedBytes = _meter.CreateCounter<long>("logbroker_append_bytes_total", "By", "Bytes appended to logs.");
        JournalBytes = _meter.CreateCounter<long>("logbroker_journal_bytes_total", "By", "Bytes written to the journal.");
        CorruptBatches = _meter.CreateCounter<long>("logbroker_corrupt_batches_total", null, "Damaged places found in logs.");
        TornTails = _meter.CreateCounter<long>("logbroker_torn_tails_total", null, "Torn tails truncated at recovery.");
        RecoverySeconds = Seconds("logbroker_recovery_duration_seconds", "Recovery of one partition.", SecondsBuckets.LatencyToHours);
        SegmentsRolled = _meter.CreateCounter<long>("logbroker_segments_rolled_total", null, "Segments rolled.");
        SegmentsDeleted = _meter.CreateCounter<long>("logbroker_segments_deleted_total", null, "Segments removed.");
        DeletionsPending = _meter.CreateUpDownCounter<long>(
            "logbroker_deletions_pending", null, "Files, directories and mappings that wait to be freed.");
        Compactions = _meter.CreateCounter<long>("logbroker_cleaner_runs_total", null, "Compactions of a log that were put in place.");
        CompactionsAbandoned = _meter.CreateCounter<long>(
            "logbroker_cleaner_abandoned_total", null, "Compactions aborted for lack of disk space; they are retried.");
        CompactionBytesRead = _meter.CreateCounter<long>("logbroker_cleaner_read_bytes_total", "By", "Bytes of log read by compactions.");
        CompactionBytesWritten = _meter.CreateCounter<long>(
            "logbroker_cleaner_written_bytes_total", "By", "Bytes of segments that compactions put in place.");
        CompactionRecordsRemoved = _meter.CreateCounter<long>(
            "logbroker_cleaner_records_removed_total", null, "Superseded records and expired tombstones removed.");
        DiskFullRefusals = _meter.CreateCounter<long>(
            "logbroker_disk_full_refusals_total", null, "Appends refused because the disk is full.");
        Mappings = _meter.CreateUpDownCounter<long>("logbroker_segment_mappings", null, "Memory mappings of segments.");
        MappedBytes = _meter.CreateUpDownCounter<long>("logbroker_segment_mapped_bytes", "By", "Address space that these mappings take.");
        MappedReadBytes = _meter.CreateCounter<long>("logbroker_read_mapped_bytes_total", "By", "Bytes served by reads with a mapping.");
        CopiedReadBytes = _meter.CreateCounter<long>("logbroker_read_copied_bytes_total", "By", "Bytes served by reads without a mapping.");
        ZeroCopyBytes = _meter.CreateCounter<long>(
            "logbroker_read_zero_copy_bytes_total", "By", "Bytes of both paths that were sent without a copy in user space.");
    }

    /// <summary>Duration of the single syncs of group commits; its count is the number of syncs.</summary>
    public Histogram<double> FsyncSeconds { get; }

    /// <summary>Duration of group commits.</summary>
    public Histogram<double> GroupCommitSeconds { get; }

    /// <summary>The longest time that a log of each group commit has spent in the small lane.</summary>
    public Histogram<double> SmallLaneSeconds { get; }

    /// <summary>The time that each log has spent in the bulk lane.</summary>
    public Histogram<double> BulkLaneSeconds { get; }

    /// <summary>Duration of appends; each writes a group of batches.</summary>
    public Histogram<double> AppendSeconds { get; }

    /// <summary>Bytes appended.</summary>
    public Counter<long> AppendedBytes { get; }

    /// <summary>Bytes of the journal's commits, with their padding.</summary>
    public Counter<long> JournalBytes { get; }

    /// <summary>Damaged places found, at recovery or read.</summary>
    public Counter<long> CorruptBatches { get; }

    /// <summary>Torn tails truncated at recovery.</summary>
    public Counter<long> TornTails { get; }

    /// <summary>Duration of recoveries, per partition.</summary>
    public Histogram<double> RecoverySeconds { get; }

    /// <summary>Segments rolled.</summary>
    public Counter<long> SegmentsRolled { get; }

    /// <summary>Segments removed.</summary>
    public Counter<long> SegmentsDeleted { get; }

    /// <summary>The backlog of the <see cref="DeleteScheduler"/>.</summary>
    public UpDownCounter<long> DeletionsPending { get; }

    /// <summary>Compactions put in place.</summary>
    public Counter<long> Compactions { get; }

    /// <summary>Compactions aborted for lack of disk space.</summary>
    public Counter<long> CompactionsAbandoned { get; }

    /// <summary>Bytes read by compactions, of both passes.</summary>
    public Counter<long> CompactionBytesRead { get; }

    /// <summary>Bytes of the segments that compactions made.</summary>
    public Counter<long> CompactionBytesWritten { get; }

    /// <summary>Records that compactions removed.</summary>
    public Counter<long> CompactionRecordsRemoved { get; }

    /// <summary>Appends refused because the disk is full.</summary>
    public Counter<long> DiskFullRefusals { get; }

    /// <summary>Mappings of segments.</summary>
    public UpDownCounter<long> Mappings { get; }

    /// <summary>The total length of the segment mappings.</summary>
    public UpDownCounter<long> MappedBytes { get; }

    /// <summary>Bytes that slices served from a mapping.</summary>
    public Counter<long> MappedReadBytes { get; }

    /// <summary>Bytes that slices served without a mapping.</summary>
    public Counter<long> CopiedReadBytes { get; }

    /// <summary>Bytes that <see cref="LogSlice.Send"/> sent.</summary>
    public Counter<long> ZeroCopyBytes { get; }

    public void Dispose() => _meter.Dispose();

    private Histogram<double> Seconds(string name, string description, InstrumentAdvice<double> buckets) =>
        _meter.CreateHistogram(name, "s", description, tags: null, buckets);
}
