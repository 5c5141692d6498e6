using System.Globalization;
using LogBroker.Protocol;
using static LogBroker.Replication.PartitionErrors;

namespace LogBroker.Coordinators;

/// <summary>Names a kind of coordinator, and builds the errors that all coordinators have.</summary>
/// <param name="Noun">The word for what it coordinates, used in messages and error metadata, such as "group".</param>
/// <param name="Topic">The compacted topic that holds its records.</param>
public sealed record CoordinatorKind(string Noun, string Topic)
{
    /// <summary>This node is not the coordinator. Names the coordinator if it is known.</summary>
    internal BrokerError NotCoordinator(string id, TopicPartition partition, ReplicaView view, string? address)
    {
        string where = view.Leader == NodeId.None ? view.Detail : $"node {view.Leader} leads it";
        BrokerError error =
            ErrorFor(ErrorCode.NotCoordinator, id, $"this node does not coordinate {Name(id)}, whose partition is {partition}: {where}");
        return view.Leader == NodeId.None ? error : With(
            error,
            ("coordinatorNodeId", view.Leader.ToString()),
            ("leaderEpoch", view.Epoch.ToString()),
            ("coordinatorAddress", address ?? ""));
    }

    /// <summary>The topic does not exist yet.</summary>
    internal BrokerError NoCoordinatorYet(string id) =>
        ErrorFor(ErrorCode.NotCoordinator, id, $"{Name(id)} has no coordinator yet: call FindCoordinator first");

    internal BrokerError Loading(string id, TopicPartition partition) =>
        ErrorFor(ErrorCode.CoordinatorLoading, id, $"the coordinator of {Name(id)} is loading partition {partition}");

    /// <summary>The change was appended, but it is not known whether it was committed.</summary>
    internal BrokerError OutcomeUnknown(string id, string why) =>
        ErrorFor(ErrorCode.OutcomeUnknown, id, $"the change of {Name(id)} was written but {why}: it may or may not survive");

    /// <summary>The write queue is full.</summary>
    internal BrokerError Busy(string id, long bytes, long bytesMax) => OverLimit(
        ErrorCode.Busy, id, bytes, bytesMax,
        $"{bytes} bytes of changes are already queued at the coordinator of {Name(id)}, the limit is {bytesMax}; nothing was stored");

    /// <summary>A change is too large for a batch.</summary>
    internal BrokerError TooLarge(string id, long bytes, long bytesMax) => OverLimit(
        ErrorCode.LimitExceeded, id, bytes, bytesMax,
        $"the change of {Name(id)} has {bytes} bytes, at most {bytesMax} fit into a batch; nothing was stored");

    /// <summary>An error with the entity's id in its metadata.</summary>
    internal BrokerError ErrorFor(ErrorCode code, string id, string message) =>
        new(code, message) { Metadata = new Dictionary<string, string> { [Noun] = ShownValue.Of(id)[1..^1] } };

    private BrokerError OverLimit(ErrorCode code, string id, long bytes, long bytesMax, string message) => With(
        ErrorFor(code, id, message),
        ("bytes", bytes.ToString(CultureInfo.InvariantCulture)),
        ("max", bytesMax.ToString(CultureInfo.InvariantCulture)));

    private string Name(string id) => $"{Noun} {ShownValue.Of(id)}";
}
