using System.Diagnostics.Metrics;

namespace LogBroker.Replication;

/// <summary>The broker's counters, on <see cref="MeterName"/>. Thread-safe; allocation-free on the produce and fetch paths.</summary>
public sealed class ClusterMetrics : IDisposable
{
    /// <summary>Name of the meter.</summary>
    public const string MeterName = "LogBroker.Cluster";

    /// <summary>Creates the counters; the broker adds the gauges.</summary>
    public ClusterMetrics()
    {
        ProducedRecords = Meter.CreateCounter<long>("logbroker_produce_records_total", null, "Records appended for producers.");
        ProducedBytes = Meter.CreateCounter<long>("logbroker_produce_bytes_total", "By", "Bytes of batches appended for producers.");
        ProduceRefusals = Meter.CreateCounter<long>("logbroker_produce_refusals_total", null, "Batches rejected with an error.");
        ProduceDuplicates = Meter.CreateCounter<long>(
            "logbroker_produce_duplicates_total", null, "Duplicate batches acknowledged with their original offset.");
        FetchedRecords = Meter.CreateCounter<long>("logbroker_fetch_records_total", null, "Records returned to consumers.");
        FetchedBytes = Meter.CreateCounter<long>("logbroker_fetch_bytes_total", "By", "Bytes of batches returned to consumers.");
        Elections = Meter.CreateCounter<long>("logbroker_leader_elections_total", null, "Leader epochs begun by this node.");
        ReplicatedBytes = Meter.CreateCounter<long>(
            "logbroker_replication_bytes_total", "By", "Bytes of batches and epoch markers replicated from leaders.");
        PeerViolations = Meter.CreateCounter<long>(
            "logbroker_peer_nonsense_total", null, "Peer messages ignored as protocol violations.");
        OffsetCommits = Meter.CreateCounter<long>(
            "logbroker_consumer_group_commits_total", null, "Offsets committed by groups that this node coordinates.");
        TableGets = Meter.CreateCounter<long>("logbroker_table_gets_total", null, "Keys looked up in tables.");
        TableScans = Meter.CreateCounter<long>("logbroker_table_scans_total", null, "Pages of table scans.");
        TableRebuilds = Meter.CreateCounter<long>("logbroker_table_rebuilds_total", null, "Tables rebuilt from the start of a log.");
        // Counters without labels start at 0, so that the first event is an increase and not a new series.
        ProduceDuplicates.Add(0);
        Elections.Add(0);
        ReplicatedBytes.Add(0);
        PeerViolations.Add(0);
        OffsetCommits.Add(0);
        TableRebuilds.Add(0);
    }

    /// <summary>Offsets committed.</summary>
    public Counter<long> OffsetCommits { get; }

    /// <summary>Bytes of log entries replicated from leaders.</summary>
    public Counter<long> ReplicatedBytes { get; }

    /// <summary>Peer messages that violate the protocol.</summary>
    public Counter<long> PeerViolations { get; }

    /// <summary>Records appended, by topic.</summary>
    public Counter<long> ProducedRecords { get; }

    /// <summary>Bytes appended, by topic.</summary>
    public Counter<long> ProducedBytes { get; }

    /// <summary>Batches refused, by reason.</summary>
    public Counter<long> ProduceRefusals { get; }

    /// <summary>Resent batches.</summary>
    public Counter<long> ProduceDuplicates { get; }

    /// <summary>Records fetched, by topic.</summary>
    public Counter<long> FetchedRecords { get; }

    /// <summary>Bytes fetched, by topic.</summary>
    public Counter<long> FetchedBytes { get; }

    /// <summary>Epochs begun.</summary>
    public Counter<long> Elections { get; }

    /// <summary>Keys looked up in tables, by topic.</summary>
    public Counter<long> TableGets { get; }

    /// <summary>Pages of table scans, by topic.</summary>
    public Counter<long> TableScans { get; }

    /// <summary>Materialized tables rebuilt from the start of a log.</summary>
    public Counter<long> TableRebuilds { get; }

    public Meter Meter { get; } = new(MeterName);

    public void Dispose() => Meter.Dispose();
}
