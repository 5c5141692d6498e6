using LogBroker.Client;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Topics;

/// <summary>The selected topics of both clusters.</summary>
/// <param name="TargetClusterId">The target's cluster id.</param>
/// <param name="Pairs">The source's topics, by name.</param>
/// <param name="Notes">Names the mirror topics that the source no longer has.</param>
internal sealed record TopicListing(string TargetClusterId, IReadOnlyList<TopicPair> Pairs, IReadOnlyList<MirrorNote> Notes)
{
    /// <summary>Kafka's index of its tiered storage, which it does not mark as internal.</summary>
    private const string RemoteLogMetadata = "__remote_log_metadata";

    /// <summary>
    /// A selected topic that was promoted from this source, or null. What the target lacks may then have been deleted on purpose.
    /// Always null for a mirror that converts topics, because its operator wants the source's state back.
    /// </summary>
    public string? PromotedTopic { get; init; }

    /// <summary>True if a selected topic mirrors this source, even one that the source no longer lists.</summary>
    public bool HasMirrorTopics { get; init; }

    public static async Task<TopicListing> ReadAsync(MirrorClusters clusters, CancellationToken ct)
    {
        SourceMetadata source = await clusters.GetSourceMetadataAsync(ct);
        string targetId = (await clusters.Target.Cluster.GetMetadataAsync(null, ct)).ClusterId;
        if (source.ClusterId == targetId)
        {
            throw new MirrorException(ExitCode.Usage, "the source and the target are the same cluster", "name the target with -s");
        }

        Dictionary<string, TopicDescription> targets = await clusters.Target.Topics.ListAsync(includeInternal: false, ct)
            .Where(t => clusters.Options.IncludesTopic(t.Name)).ToDictionaryAsync(t => t.Name, cancellationToken: ct);
        TopicPair[] pairs =
        [
            .. source.Topics.Where(t => !IsInternal(t) && clusters.Options.IncludesTopic(t.Name))
                .OrderBy(t => t.Name, StringComparer.Ordinal)
                .Select(t => new TopicPair(source.ClusterId, t, targets.GetValueOrDefault(t.Name))),
        ];
        TopicDescription[] mirrors =
            [.. targets.Values.Where(t => t.Mirror is { } mirror && MirrorSourceId.ClusterOf(mirror.Source) == source.ClusterId)];
        IEnumerable<MirrorNote> notes = mirrors.ExceptBy(pairs.Select(p => p.Name), t => t.Name)
            .Select(t => new MirrorNote(
                "topic " + t.Name, "the source no longer lists it; the copy stays until you delete it, or promote it with --force"));
        return new TopicListing(targetId, pairs, [.. notes])
        {
            PromotedTopic = clusters.Options.ConvertsExisting ? null : MirrorSourceId.FindPromoted(targets.Values, source.ClusterId),
            HasMirrorTopics = mirrors.Length > 0,
        };
    }

    /// <summary>Returns this listing, and fails if it is empty.</summary>
    public TopicListing RequireTopics() => Pairs.Count > 0 ? this : throw new MirrorException(
        ExitCode.NotFound,
        "no topic of the source is selected",
        "--topics is a regular expression for the whole name, such as 'orders.*'; the source lists only topics that its user may describe");

    private static bool IsInternal(SourceTopic topic) =>
        topic.IsInternal || TopicName.IsInternal(topic.Name) || topic.Name == RemoteLogMetadata;
}
