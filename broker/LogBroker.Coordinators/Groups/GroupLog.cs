using Microsoft.Extensions.Logging;

namespace LogBroker.Coordinators;

/// <summary>Log messages about groups. Operators rely on their event ids.</summary>
internal static partial class GroupLog
{
    [LoggerMessage(3050, LogLevel.Debug, "Coordinating {Groups} groups of partition {Partition}, loaded from {Records} records")]
    public static partial void GroupsLoaded(ILogger log, string partition, int groups, int records);

    [LoggerMessage(3053, LogLevel.Information, "Took over {Groups} consumer groups, from {Partitions} partitions of __consumer_offsets")]
    public static partial void GroupsTakenOver(ILogger log, int groups, int partitions);

    [LoggerMessage(3051, LogLevel.Error, "The groups of partition {Partition} cannot be read, and are not coordinated: {Reason}")]
    public static partial void GroupsUnreadable(ILogger log, string partition, string reason);

    [LoggerMessage(3052, LogLevel.Error, "An update of group {Group} is too large for a batch and was not applied: {Reason}")]
    public static partial void GroupTooLarge(ILogger log, string group, string reason);
}
