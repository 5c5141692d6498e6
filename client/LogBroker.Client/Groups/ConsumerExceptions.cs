using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The next record was requested later than <see cref="ConsumerOptions.MaxPollInterval"/> allows. The consumer has left its group, and
/// its partitions were reassigned. The next request rejoins the group and resumes at the committed offsets.
/// </summary>
public sealed class PollIntervalExceededException : LogBrokerException
{
    internal PollIntervalExceededException(string group, TimeSpan interval)
        : base(
            ErrorCode.UnknownMember,
            $"no record was requested within {nameof(ConsumerOptions.MaxPollInterval)} = {interval}, so this member left group "
            + $"{ShownValue.Of(group)}; handle records faster, or raise the interval")
    {
        Group = group;
        Interval = interval;
        IsRetriable = true;
    }

    /// <summary>The group that was left.</summary>
    public string Group { get; }

    /// <summary>The interval that was exceeded.</summary>
    public TimeSpan Interval { get; }
}

/// <summary>Some offsets of a commit were not stored; <see cref="Failures"/> lists which and why. The others were stored.</summary>
public sealed class CommitFailedException : LogBrokerException
{
    internal CommitFailedException(IReadOnlyDictionary<TopicPartition, LogBrokerException> failures)
        : base(failures.First().Value.Reason, Text(failures), failures.First().Value)
    {
        Failures = failures;
        Topic = failures.First().Key.Topic;
        Partition = failures.First().Key.Partition;
    }

    /// <summary>The reason for each partition.</summary>
    public IReadOnlyDictionary<TopicPartition, LogBrokerException> Failures { get; }

    private static string Text(IReadOnlyDictionary<TopicPartition, LogBrokerException> failures)
    {
        (TopicPartition partition, LogBrokerException first) = failures.First();
        return failures.Count == 1
            ? $"the offset of {partition} was not committed: {first.Message}"
            : $"the offsets of {failures.Count} partitions were not committed, the first {partition}: {first.Message}";
    }
}
