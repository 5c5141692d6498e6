using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Configuration;

namespace LogBroker.Server.Security;

/// <summary>Applies and audits node and replica changes in the same way for every API. The calling API checks permissions.</summary>
public readonly struct AuditedMoves(IMoves moves, Caller caller, CancellationToken cancellation)
{
    /// <summary>How many partitions a line of the audit log names.</summary>
    private const int NamedMax = 20;

    public async Task<BrokerError?> AddNode(NodeId node, string peerAddress) => Audit(
        HostPort.TryParse(peerAddress, out _)
            ? await moves.AddNode(node, peerAddress, cancellation)
            : RequestErrors.Invalid("peer_address", ShownValue.Of(peerAddress), "is not HOST:PORT"),
        $"added node {node} at {peerAddress}");

    public async Task<Result<MovePlan>> RemoveNode(NodeId node, bool moveReplicas, bool validateOnly) => Audit(
        await moves.RemoveNode(node, moveReplicas, validateOnly, cancellation),
        validateOnly,
        $"removed node {node}{(moveReplicas ? ", with a move of its replicas" : "")}");

    public async Task<Result<MovePlan>> ReplaceNode(NodeId node, NodeId by, bool validateOnly) =>
        Audit(await moves.ReplaceNode(node, by, validateOnly, cancellation), validateOnly, $"replaced node {node} by node {by}");

    public async Task<Result<MovePlan>> Reassign(IReadOnlyList<WantedNodes> targets, bool validateOnly) => Audit(
        await moves.Reassign(targets, validateOnly, cancellation),
        validateOnly || targets.Count == 0,
        "reassigned " + Summarize(targets, one => $"{one.Partition} to {string.Join(',', one.Nodes.Take(NamedMax))}"));

    public async Task<Result<MovePlan>> Cancel(IReadOnlyList<TopicPartition>? partitions) => Audit(
        await moves.Cancel(partitions, cancellation),
        validateOnly: partitions is { Count: 0 },
        partitions is null ? "cancelled all moves" : "cancelled the moves of " + Summarize(partitions, partition => partition.ToString()));

    public async Task<BrokerError?> Throttle(long bytesPerSecond) => Audit(
        await moves.Throttle(bytesPerSecond, cancellation),
        bytesPerSecond == 0 ? "lifted the throttle of moves" : $"throttled moves to {bytesPerSecond} bytes per second");

    private static string Summarize<T>(IReadOnlyList<T> all, Func<T, string> name) =>
        string.Join("; ", all.Take(NamedMax).Select(name)) + (all.Count > NamedMax ? $" and {all.Count - NamedMax} more partitions" : "");

    private Result<MovePlan> Audit(Result<MovePlan> result, bool validateOnly, string what)
    {
        if (!validateOnly)
        {
            caller.AuditChange(what, result.Error);
        }

        return result;
    }

    private BrokerError? Audit(BrokerError? error, string what)
    {
        caller.AuditChange(what, error);
        return error;
    }
}
