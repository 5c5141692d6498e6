using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Validates and stores the limits for prefixes of topic names. Stateless.</summary>
public sealed class LimitCommands(
    ClusterView cluster, Controller controller, ClusterFeatures features, TopicCommands topics, PrefixSizes sizes) : ITopicLimits
{
    private const int PrefixesMax = 1_000;

    public IReadOnlyList<PrefixUsage> Measured => sizes.Measured;

    public async Task<IReadOnlyList<PrefixUsage>> List(CancellationToken cancellation) =>
        await sizes.Measure(cluster.TopicLimits.All, cancellation);

    public async Task<BrokerError?> Change(PrefixLimits limits, bool validateOnly, CancellationToken cancellation) => Validate(limits)
        ?? (await controller.RunReconciled<bool>(cancellation, async () => await Store(limits, validateOnly) is { } e ? e : true)).Error;

    public BrokerError? CheckNewTopic(string name) => topics.CheckLimits(
        new CreateTopicCommand(name, Partitions: 0, ReplicationFactor: 0, new Dictionary<string, string>(), "", ValidateOnly: true));

    private static BrokerError? Validate(PrefixLimits limits)
    {
        string? problem = limits switch
        {
            _ when !IsPrefix(limits.Prefix) => $"prefix {ShownValue.Of(limits.Prefix)} begins no topic name: use 1 to "
                + $"{Limits.TopicNameCharsMax} of a-z, A-Z, 0-9, '.', '_' and '-', or only '{PrefixLimits.AllTopics}' for all topics",
            { PartitionsMax: < 0 } => $"partitions {limits.PartitionsMax} is below 0; leave it out for no limit",
            { BytesMax: < 0 } => $"bytes {limits.BytesMax} is below 0; leave it out for no limit",
            { ReplicasMin: < 1 or > VoterSets.NodesMax } => $"min-replicas {limits.ReplicasMin} is outside 1 to {VoterSets.NodesMax}",
            _ => null,
        };
        return problem is null ? null : new BrokerError(ErrorCode.InvalidArgument, problem);
    }

    private static bool IsPrefix(string prefix) => prefix is PrefixLimits.AllTopics or "." or ".." || TopicName.Check(prefix) is null;

    private async Task<BrokerError?> Store(PrefixLimits limits, bool validateOnly)
    {
        LimitCatalog stored = cluster.Metadata.State.TopicLimits;
        if (limits == (stored.Find(limits.Prefix) ?? new PrefixLimits(limits.Prefix)))
        {
            return null;
        }

        if (stored.With(limits).All.Count > PrefixesMax)
        {
            return new BrokerError(ErrorCode.LimitExceeded, $"{PrefixesMax} prefixes have limits, which is the maximum; delete one");
        }

        return validateOnly
            ? features.Refusal(ClusterFeature.PrefixLimits)
            : await features.CommitUnderLock(ClusterFeature.PrefixLimits)
                ?? await controller.CommitAndHost(new MetadataRecord.LimitsSet(limits));
    }
}
