using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Metadata;

/// <summary>
/// Enforces the prefixes' limits of bytes on this node: it measures them periodically, publishes the refusals for producers, and rolls
/// active segments. It does nothing while no prefix has such a limit. Driven by the tick thread; one check runs at a time.
/// </summary>
public sealed partial class ByteLimits(LocalNode self, IBrokerThreads threads, ClusterView cluster, PrefixSizes sizes)
{
    private const int CheckMsMin = 1_000;

    /// <summary>Every node gets the size of every partition, so a large cluster checks less often.</summary>
    private const int PartitionsPerMs = 5;

    private volatile FullPrefix[] _full = [];
    private volatile bool _isChecking;
    private LimitCatalog _checked = LimitCatalog.Empty;
    private long _dueMs = long.MaxValue;

    /// <summary>The error for producers of a partition that this node leads, or null. Any thread; allocates nothing.</summary>
    public BrokerError? Refusal(PartitionReplica replica)
    {
        foreach (FullPrefix full in _full)
        {
            if (full.Limits.Matches(replica.Name.Topic) && replica.View.Serves)
            {
                return full.Refusal;
            }
        }

        return null;
    }

    public void Tick()
    {
        LimitCatalog limits = cluster.TopicLimits;
        if (_isChecking || (limits == _checked && self.MonotonicMs < _dueMs))
        {
            return;
        }

        int intervalMs = Math.Max(CheckMsMin, cluster.Hosted.PartitionCount / PartitionsPerMs);
        _dueMs = limits.All.Any(each => each.BytesMax is not null) ? self.MonotonicMs + intervalMs : long.MaxValue;
        _checked = limits;
        _isChecking = true;
        threads.Start(() => Check(limits));
    }

    private static FullPrefix Refusing(PrefixUsage usage) => new(usage.Limits, new BrokerError(
        ErrorCode.PrefixFull,
        $"the topics with prefix {ShownValue.Of(usage.Limits.Prefix)} store {usage.Bytes} bytes, above their limit "
            + $"bytes={HumanUnits.OfBytes(usage.Limits.BytesMax!.Value)}; nothing was written: delete records, shorten retention, "
            + "or have an operator raise the limit (logbroker limit set)")
    {
        Metadata = new Dictionary<string, string> { ["prefix"] = usage.Limits.Prefix },
    });

    /// <summary>
    /// Retention, compaction and the archive free only closed segments, and a full prefix gets no record that would close one. So active
    /// segments together keep to a tenth of the limit, and to a hundredth above it. The minimums keep the number of files low.
    /// </summary>
    private static long ActiveSegmentBytesMax(PrefixUsage usage)
    {
        long share = usage.Limits.BytesMax!.Value / Math.Max(1, usage.Partitions);
        return usage.IsFull ? Math.Max(share / 100, 4 * 1024) : Math.Max(share / 10, 1024 * 1024);
    }

    [LoggerMessage(3610, LogLevel.Warning,
        "Topics with prefix {Prefix} store {Bytes} bytes, above their limit of {BytesMax}: producers are refused")]
    private static partial void PrefixFull(ILogger log, string prefix, long bytes, long? bytesMax);

    [LoggerMessage(3611, LogLevel.Information, "Topics with prefix {Prefix} are no longer above a limit of bytes")]
    private static partial void PrefixResumed(ILogger log, string prefix);

    private async Task Check(LimitCatalog limits)
    {
        try
        {
            await sizes.Refresh(limits);
            Publish([.. sizes.Measured.Where(usage => usage.IsFull)]);
            foreach (PrefixUsage usage in sizes.Measured)
            {
                long bytesMax = ActiveSegmentBytesMax(usage);
                foreach (PartitionInfo partition in usage.Topics.SelectMany(PartitionInfo.AllOf))
                {
                    cluster.Hosted.Find(partition)?.Replica?.RollIfLarger(bytesMax);
                }
            }
        }
        finally
        {
            _isChecking = false;
        }
    }

    private void Publish(PrefixUsage[] full)
    {
        string[] before = [.. _full.Select(each => each.Limits.Prefix)];
        _full = Array.ConvertAll(full, Refusing);
        foreach (PrefixUsage usage in full.ExceptBy(before, each => each.Limits.Prefix))
        {
            PrefixFull(self.Log, usage.Limits.Prefix, usage.Bytes, usage.Limits.BytesMax);
        }

        foreach (string prefix in before.Except(full.Select(each => each.Limits.Prefix)))
        {
            PrefixResumed(self.Log, prefix);
        }
    }

    private sealed record FullPrefix(PrefixLimits Limits, BrokerError Refusal);
}
