using LogBroker.Protocol.V1;
using static LogBroker.Protocol.V1.SampleMeasure;

namespace LogBroker.Server.Metrics;

/// <summary>How several samples of a measure become one value.</summary>
public enum SampleSummary
{
    /// <summary>A rate: their mean.</summary>
    Mean,

    /// <summary>Their maximum.</summary>
    Max,

    /// <summary>A count or size: the last one.</summary>
    Last,

    /// <summary>The last one, and no others are kept.</summary>
    NoHistory,
}

/// <summary>The measures of each kind of sample, in the order in which they are stored.</summary>
public static class SampleMeasures
{
    private static readonly SampleMeasure[] OfTopic =
        [RecordsIn, BytesIn, RecordsOut, BytesOut, ProduceBatches, ProduceSeconds, ProduceSecondsMax, LogBytes];

    private static readonly SampleMeasure[] OfNode = [.. OfTopic, DiskFreeBytes, Lag];
    private static readonly SampleMeasure[] OfGroup = [Lag, Committed, LagSeconds, Members];
    private static readonly SampleMeasure[] OfQueue = [Lag, Ready, Held, Waiting, BlockedByKey, DeadLettering, Accepted, Dead, LagSeconds];

    /// <summary>Empty for an unknown kind.</summary>
    public static SampleMeasure[] Of(SampleKind kind) => kind switch
    {
        SampleKind.Node => OfNode,
        SampleKind.Topic => OfTopic,
        SampleKind.Group => OfGroup,
        SampleKind.Queue => OfQueue,
        _ => [],
    };

    public static SampleSummary SummaryOf(SampleMeasure measure) => measure switch
    {
        RecordsIn or BytesIn or RecordsOut or BytesOut or ProduceBatches or ProduceSeconds => SampleSummary.Mean,
        Committed or Accepted or Dead => SampleSummary.Mean,
        ProduceSecondsMax => SampleSummary.Max,
        LagSeconds or Members => SampleSummary.NoHistory,
        _ => SampleSummary.Last,
    };
}
