namespace LogBroker.Metadata;

/// <summary>The names of the coordinators' topics that have backups. The archive knows them, but not the coordinators.</summary>
public static class InternalTopics
{
    public const string Offsets = "__consumer_offsets";
    public const string QueueState = "__share_group_state";
}
