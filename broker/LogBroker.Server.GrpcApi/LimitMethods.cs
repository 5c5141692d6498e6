using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Storage;

namespace LogBroker.Server.GrpcApi;

/// <summary>The methods of logbroker.v1.Cluster for the limits of prefixes. Only translates to broker calls.</summary>
internal sealed class LimitMethods(IBroker broker)
{
    /// <summary>A sentence for each prefix that is near or above its bytes, the full ones first.</summary>
    public static IEnumerable<string> Warnings(IEnumerable<PrefixUsage> measured)
    {
        foreach (PrefixUsage usage in measured.Where(usage => usage.NeedsAttention).OrderByDescending(usage => usage.IsFull))
        {
            long bytesMax = usage.Limits.BytesMax!.Value;
            string prefix = $"prefix {ShownValue.Of(usage.Limits.Prefix)}";
            string limit = $"limit bytes={HumanUnits.OfBytes(bytesMax)}";
            yield return usage.IsFull
                ? $"{prefix} is above its {limit}, and its producers are refused"
                : $"{prefix} uses {(int)(100.0 * usage.Bytes / bytesMax)} % of its {limit}";
        }
    }

    public void AddTo(ServiceTable table)
    {
        table.Unary(ClusterMethods.ListLimits, List);
        table.Unary(ClusterMethods.SetLimits, Set);
    }

    private static PrefixUsageInfo ToMessage(PrefixUsage usage) => new()
    {
        Limits = usage.Limits.ToMessage(),
        Topics = usage.Topics.Count,
        Partitions = usage.Partitions,
        Bytes = usage.Bytes,
        FewestReplicas = usage.Topics.SelectMany(topic => Enumerable.Range(0, topic.PartitionCount).Select(i => topic.NodesOf(i).Count))
            .DefaultIfEmpty().Min(),
        MemoryTopics = usage.Topics.Count(topic => topic.Config.Durability == TopicDurability.Memory),
    };

    private async Task<ListLimitsResponse> List(ListLimitsRequest request, ServerCallContext context) => broker.NotReady is { } notReady
        ? context.Refuse<ListLimitsResponse>(notReady)
        : new ListLimitsResponse { Prefixes = { (await broker.TopicLimits.List(context.CancellationToken)).Select(ToMessage) } };

    private async Task<SetLimitsResponse> Set(SetLimitsRequest request, ServerCallContext context) =>
        await context.ChangesOf(broker).SetLimits(PrefixLimits.FromMessage(request.Limits ?? new()), request.ValidateOnly) is { } error
            ? context.Refuse<SetLimitsResponse>(error)
            : new SetLimitsResponse();
}
