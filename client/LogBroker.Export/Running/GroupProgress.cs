using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Export.Running;

/// <summary>Commits the ends of the files for a group, so that its lag is the export's. No run starts from these offsets.</summary>
internal sealed class GroupProgress(LogBrokerClient client, string group, string topic)
{
    private readonly Dictionary<int, long> _committed = [];

    /// <exception cref="LogBrokerException">The commit failed.</exception>
    public async Task CommitAsync(IEnumerable<PartitionExport> partitions, CancellationToken ct)
    {
        Dictionary<TopicPartition, long> changed = partitions
            .Where(p => _committed.GetValueOrDefault(p.Partition, -1) != p.StoredEnd)
            .ToDictionary(p => new TopicPartition(topic, p.Partition), p => p.StoredEnd);
        if (changed.Count == 0)
        {
            return;
        }

        OffsetPlan plan = await client.Groups.PlanResetAsync(group, changed, ct);
        await plan.ApplyAsync(validateOnly: false, ct);
        foreach ((TopicPartition partition, long end) in changed)
        {
            _committed[partition.Partition] = end;
        }
    }
}
