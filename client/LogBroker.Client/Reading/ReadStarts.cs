using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Resolves where the partitions of a read begin. The broker rejects an offset before the log start, but a read may not.</summary>
internal sealed class ReadStarts(ReadPlan plan, OffsetFinder lookup)
{
    /// <summary>The partitions that may begin before their log start. Their first fetch skips ahead, and reports that.</summary>
    private readonly HashSet<TopicPartition> _beforeLogStart = [];

    /// <exception cref="LogBrokerException">A start is after the end, or its records were deleted and the options forbid that.</exception>
    public async Task<IReadOnlyList<ListedOffset>> FindAsync(List<TopicPartition> partitions, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                IReadOnlyList<ListedOffset> listed = await lookup.ListAsync(
                    [.. partitions.Select(p => (p, _beforeLogStart.Contains(p) ? Position.Start : plan.StartOf(p)))],
                    cancellation).ConfigureAwait(false);
                return [.. listed.Zip(partitions, (l, p) => _beforeLogStart.Contains(p) ? l with { Offset = plan.StartOf(p).Value } : l)];
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.OffsetOutOfRange)
            {
                IReadOnlyList<ListedOffset> logStarts =
                    await lookup.ListAsync([.. partitions.Select(p => (p, Position.Start))], cancellation).ConfigureAwait(false);
                if (!TryAddStartsBefore(logStarts, e))
                {
                    throw;
                }
            }
        }
    }

    /// <summary>False if the rejection stands.</summary>
    private bool TryAddStartsBefore(IReadOnlyList<ListedOffset> logStarts, LogBrokerException rejection)
    {
        bool hasAdded = false;
        foreach (ListedOffset logStart in logStarts)
        {
            var partition = new TopicPartition(logStart.Topic, logStart.Partition);
            Position start = plan.StartOf(partition);
            if (start.Kind != PositionKind.Offset || start.Value >= logStart.Offset)
            {
                continue;
            }

            bool missesRecords = logStart.Gaps.RecordsBetween(start.Value, logStart.Offset) > 0;
            if (!missesRecords || plan.Options is { AllowGaps: true, FailOnTruncation: false })
            {
                hasAdded |= _beforeLogStart.Add(partition);
            }
            else if (!plan.Options.FailOnTruncation && (rejection.Topic, rejection.Partition) == (logStart.Topic, logStart.Partition))
            {
                throw new RecordsDeletedException(rejection, start.Value, logStart.Offset);
            }
        }

        return hasAdded;
    }
}
