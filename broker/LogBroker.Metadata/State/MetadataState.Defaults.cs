using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <content>The cluster's defaults. docs/internals/defaults.md has the rules.</content>
public sealed partial class MetadataState
{
    /// <summary>The defaults in force on this node.</summary>
    public EffectiveDefaults Defaults { get; private set; } = new(stored: null, ownDefaults);

    /// <summary>The records that store this node's report and another's, and the values that the members then agree on.</summary>
    /// <param name="self">This node, the controller. Its stored report may be of an earlier run.</param>
    /// <param name="registration">A member's registration, or null.</param>
    internal MetadataRecord[] RecordsForDefaults(NodeId self, NodeRegistration? registration = null)
    {
        bool isUpgradeComplete = Nodes.All(registered => registered.Supports(ClusterFeature.Defaults));
        if (Defaults.Stored is null && !isUpgradeComplete)
        {
            return [];
        }

        ClusterDefaults next = (Defaults.Stored ?? ClusterDefaults.Initial).WithReport(self, ownDefaults.Explicit);
        if (registration?.Defaults is { } report && registration.Node.Node != self)
        {
            next = next.WithReport(registration.Node.Node, report);
        }

        next = next.Settled([.. Members.Members.Select(member => member.Node)]);
        MetadataRecord[] records = next.IsSameAs(Defaults.Stored) ? [] : [new MetadataRecord.DefaultsChanged(next)];
        bool marksFeature = next.NeedsFeature && isUpgradeComplete && !_featuresInUse.Contains(ClusterFeature.Defaults);
        return marksFeature ? [new MetadataRecord.FeatureUsed(ClusterFeature.Defaults), .. records] : records;
    }

    private void ApplyDefaults(ClusterDefaults stored)
    {
        EffectiveDefaults before = Defaults;
        Defaults = new EffectiveDefaults(stored, ownDefaults);
        foreach (TopicInfo topic in Defaults.HasSameTopicConfig(before) ? [] : _topics.Values.ToArray())
        {
            Put(ArchiveCatalog.MarkedIfCompacted(WithDefaultCodec(topic with { Config = Defaults.ConfigOf(topic.Name, topic.Overrides) })));
        }
    }

    /// <summary>Gives effect to a compression.type that a topic has from the defaults.</summary>
    private static TopicInfo WithDefaultCodec(TopicInfo topic) =>
        topic.IgnoresCompressionType && !topic.Overrides.ContainsKey(TopicConfigKeys.CompressionType)
            ? topic with { IsRecompressionEnabled = true }
            : topic;
}
