namespace LogBroker.Coordinators;

/// <summary>The topic that holds groups and their committed offsets.</summary>
public static class OffsetsTopic
{
    /// <summary>The same name as in Kafka.</summary>
    public const string Name = InternalTopics.Offsets;

    internal static CoordinatorKind Kind { get; } = new("group", Name);

    public static CoordinatorTopicPlan Plan(GroupSettings settings) =>
        new(Kind, settings.OffsetsPartitions, settings.OffsetsSegmentBytes, new OffsetsTopicRequest());
}
