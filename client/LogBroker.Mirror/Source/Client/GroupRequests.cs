using System.Collections.Concurrent;
using LogBroker.Kafka;

namespace LogBroker.Mirror.Source.Client;

/// <summary>Lists groups, and reads their offsets from their coordinators. Thread-safe.</summary>
internal sealed class GroupRequests(BrokerRouter brokers)
{
    private const int ConcurrentRequests = 4;

    /// <summary>The broker that last listed each group, which is its coordinator.</summary>
    private volatile Dictionary<string, int> _coordinators = [];

    public async Task<IReadOnlyList<SourceGroup>> ListAsync(CancellationToken cancellation)
    {
        SourceMetadata metadata = await brokers.GetCachedMetadataAsync(cancellation);
        var lists = await Task.WhenAll(metadata.Brokers.Select(broker => ListAtBrokerAsync(broker.Id, cancellation)));
        (SourceGroup Group, int Broker)[] groups = [.. lists.SelectMany(list => list).DistinctBy(listed => listed.Group.Id)];
        _coordinators = groups.ToDictionary(listed => listed.Group.Id, listed => listed.Broker);
        return [.. groups.Select(listed => listed.Group).OrderBy(group => group.Id, StringComparer.Ordinal)];
    }

    public async Task<IReadOnlyList<SourceGroupOffsets>> GetOffsetsAsync(IReadOnlyCollection<string> groups, CancellationToken cancellation)
    {
        var offsets = new ConcurrentDictionary<string, SourceGroupOffsets>();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentRequests, CancellationToken = cancellation };
        string[] pending = [.. groups];
        for (int attempt = 1; ; attempt++)
        {
            bool usesCache = attempt == 1;
            await Parallel.ForEachAsync(pending, parallel, async (id, token) => offsets[id] = await ReadAsync(id, usesCache, token));
            pending = Array.FindAll(pending, group => SourceErrors.IsTransient(offsets[group].Error));
            if (pending.Length == 0 || attempt == SourceErrors.AttemptsMax)
            {
                return [.. groups.Select(group => offsets[group])];
            }

            await SourceErrors.BackOffAsync(attempt, cancellation);
        }
    }

    private async Task<IEnumerable<(SourceGroup Group, int Broker)>> ListAtBrokerAsync(int broker, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            var request = new ListGroupsRequest { WithRecordFilters = true };
            var response = await brokers.CallAsync<ListGroupsResponse>(broker, KafkaApi.ListGroups, request, cancellation);
            if (!SourceErrors.IsTransient((KafkaError)response.ErrorCode) || attempt == SourceErrors.AttemptsMax)
            {
                SourceErrors.ThrowIfAny(KafkaApi.ListGroups, response.ErrorCode);
                return response.Groups.Select(g => (new SourceGroup(g.GroupId, g.ProtocolType, g.GroupState, g.RecordFilter), broker));
            }

            await SourceErrors.BackOffAsync(attempt, cancellation);
        }
    }

    private async Task<SourceGroupOffsets> ReadAsync(string group, bool usesCache, CancellationToken cancellation)
    {
        if (!usesCache || !_coordinators.TryGetValue(group, out int coordinator))
        {
            var found = await brokers.CallAnyAsync<FindCoordinatorResponse>(
                KafkaApi.FindCoordinator, new FindCoordinatorRequest { Key = group }, cancellation);
            if (found.ErrorCode != 0)
            {
                return new(group, [], (KafkaError)found.ErrorCode);
            }

            coordinator = found.NodeId;
        }

        var response = await brokers.CallAsync<OffsetFetchResponse>(
            coordinator, KafkaApi.OffsetFetch, new OffsetFetchRequest { GroupId = group, Topics = null }, cancellation);
        short error = response.Topics.SelectMany(topic => topic.Partitions).Select(partition => partition.ErrorCode)
            .Prepend(response.ErrorCode).FirstOrDefault(code => code != 0);
        IEnumerable<SourceCommittedOffset> committed = response.Topics.SelectMany(
            topic => topic.Partitions.Where(p => p.CommittedOffset >= 0),
            (topic, p) => new SourceCommittedOffset(new(topic.Name, p.PartitionIndex), p.CommittedOffset, p.Metadata ?? ""));
        return new(group, error == 0 ? [.. committed] : [], (KafkaError)error);
    }
}
