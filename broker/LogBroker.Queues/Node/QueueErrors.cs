using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>The errors of queues.</summary>
internal static class QueueErrors
{
    public static BrokerError Stopping { get; } = new(ErrorCode.ShuttingDown, "the node is stopping");

    public static BrokerError Unknown(string queue) => About(ErrorCode.UnknownQueue, queue, "does not exist");

    public static BrokerError DoesNotRead(string queue, string topic) =>
        About(ErrorCode.UnknownQueue, queue, $"does not read topic {ShownValue.Of(topic)}");

    public static BrokerError Replaced(WorkerIdentity worker) =>
        About(ErrorCode.FencedMemberEpoch, worker.Queue, $"has closed or replaced this session of worker {ShownValue.Of(worker.Id)}");

    public static BrokerError NotCommitted(string queue, TopicPartition partition) =>
        About(ErrorCode.Timeout, queue, $"could not commit its state of {partition} in time; the outcome is unknown, so try again");

    public static BrokerError Unreachable(NodeId node) => new(
        ErrorCode.Busy, node == NodeId.None ? "no leader is known at the moment; try again" : $"node {node} is unreachable; try again");

    public static BrokerError NoResponse(NodeId node) => new(ErrorCode.OutcomeUnknown, $"node {node} did not respond in time");

    public static BrokerError About(ErrorCode code, string queue, string predicate) =>
        new(code, $"queue {ShownValue.Of(queue)} {predicate}")
        {
            Metadata = new Dictionary<string, string> { ["queue"] = ShownValue.Of(queue)[1..^1] },
        };
}
