using Microsoft.Extensions.Logging;

namespace LogBroker.Metadata;

/// <summary>Log messages for membership changes and reassignments; event ids 3080 to 3089.</summary>
public static partial class MoveLog
{
    [LoggerMessage(3080, LogLevel.Information, "Node {Node} at {Address} is added: it may join with an empty data directory")]
    internal static partial void NodeAdded(ILogger log, int node, string address);

    [LoggerMessage(3081, LogLevel.Information, "Node {Node} will be removed as soon as it has no replicas")]
    internal static partial void NodeLeaving(ILogger log, int node);

    [LoggerMessage(3082, LogLevel.Information, "Node {Node} stays: its removal was cancelled")]
    internal static partial void NodeStays(ILogger log, int node);

    [LoggerMessage(3083, LogLevel.Information, "Node {Node} is removed from the cluster")]
    internal static partial void NodeRemoved(ILogger log, int node);

    [LoggerMessage(3084, LogLevel.Information, "Reassigning partition {Partition} to nodes {Nodes}")]
    internal static partial void Reassigning(ILogger log, string partition, string nodes);

    [LoggerMessage(3085, LogLevel.Information, "Reassignment of partition {Partition} finished: it is on nodes {Nodes}")]
    internal static partial void Completed(ILogger log, string partition, string nodes);

    [LoggerMessage(3086, LogLevel.Information, "Deleted the local replica of partition {Partition}: it is assigned to nodes {Nodes}")]
    public static partial void ReplicaDeleted(ILogger log, string partition, string nodes);

    [LoggerMessage(3087, LogLevel.Information, "Moves copy at most {BytesPerSecond} bytes a second on each node; 0 is no limit")]
    internal static partial void Throttled(ILogger log, long bytesPerSecond);

    [LoggerMessage(3088, LogLevel.Warning, "Cannot apply the reassignment of {Partition} to the local replica: {Reason}; will retry")]
    public static partial void NotApplied(ILogger log, string partition, string reason);

    /// <summary>Logs the records that the controller has just committed.</summary>
    internal static void Committed(ILogger log, MetadataState state, IEnumerable<MetadataRecord> records)
    {
        foreach (MetadataRecord record in records)
        {
            switch (record)
            {
                case MetadataRecord.NodeAdmitted admitted:
                    NodeAdded(log, admitted.Node.Value, admitted.PeerAddress);
                    break;
                case MetadataRecord.NodeLeaving { IsLeaving: true } leaving:
                    NodeLeaving(log, leaving.Node.Value);
                    break;
                case MetadataRecord.NodeLeaving staying:
                    NodeStays(log, staying.Node.Value);
                    break;
                case MetadataRecord.NodeRemoved removed:
                    NodeRemoved(log, removed.Node.Value);
                    break;
                case MetadataRecord.TargetAssigned wanted when state.Find(wanted.Partition) is { } partition:
                    Reassigning(log, partition.Name.ToString(), string.Join(", ", wanted.Nodes));
                    break;
                case MetadataRecord.MoveCompleted ended when state.Find(ended.Partition) is { } partition:
                    Completed(log, partition.Name.ToString(), string.Join(", ", ended.Nodes));
                    break;
                case MetadataRecord.MovesThrottled throttled:
                    Throttled(log, throttled.BytesPerSecond);
                    break;
            }
        }
    }
}
