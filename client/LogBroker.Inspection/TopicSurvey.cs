using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>A topic as its leaders describe it.</summary>
/// <param name="Topic">The description.</param>
/// <param name="Unreported">The partitions that no leader has described.</param>
internal sealed record SurveyedTopic(TopicDescription Topic, HashSet<int> Unreported)
{
    /// <summary>False if the partition's offsets and size are missing, or are those of a follower.</summary>
    public bool HasFigures(PartitionDescription partition) =>
        partition.State == PartitionState.Online && !Unreported.Contains(partition.Partition);
}

/// <summary>
/// Describes topics by querying their partitions' leaders. Other nodes learn a partition's end offset and size late or never, so their
/// response is used only if the leader does not respond quickly.
/// </summary>
internal sealed class TopicSurvey : IAsyncDisposable
{
    private readonly LogBrokerClient _client;
    private readonly LogBrokerClient _quick;
    private Dictionary<int, string>? _addresses;

    /// <summary>Queries leaders through <paramref name="quick"/>, which has short timeouts and is disposed with this object.</summary>
    public TopicSurvey(LogBrokerClient client, LogBrokerClient quick)
    {
        _client = client;
        _quick = quick;
    }

    /// <summary>One topic.</summary>
    /// <exception cref="LogBrokerException">The topic does not exist, or no node responds.</exception>
    public async Task<TopicDescription> GetAsync(string topic, CancellationToken ct) => (await SurveyAsync(topic, ct)).Topic;

    /// <summary>One topic, and which of its leaders did not respond.</summary>
    /// <exception cref="LogBrokerException">The topic does not exist, or no node responds.</exception>
    public async Task<SurveyedTopic> SurveyAsync(string topic, CancellationToken ct)
    {
        TopicDescription first = await _client.Topics.GetAsync(topic, ct);
        Dictionary<int, string> addresses = await AddressesAsync(ct);
        int[] leaders = [.. first.Partitions.Select(p => p.LeaderNodeId).Where(addresses.ContainsKey).Distinct()];
        if (addresses.Count == 1)
        {
            return new SurveyedTopic(first, Unreported: []);
        }

        TopicDescription?[] responses =
            await Task.WhenAll(leaders.Select(node => OrNullAsync(() => _quick.Topics.GetAsync(topic, addresses[node], ct))));
        return Merge(first, leaders.Zip(responses, (node, reports) => (node, reports)));
    }

    /// <summary>All topics by name.</summary>
    /// <exception cref="LogBrokerException">No node responds.</exception>
    public IAsyncEnumerable<TopicDescription> ListAsync(bool includeInternal, CancellationToken ct) =>
        SurveyAllAsync(includeInternal, ct).Select(surveyed => surveyed.Topic);

    /// <summary>All topics by name, and which of their leaders did not respond.</summary>
    /// <exception cref="LogBrokerException">No node responds.</exception>
    public async IAsyncEnumerable<SurveyedTopic> SurveyAllAsync(
        bool includeInternal, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken ct)
    {
        Dictionary<int, string> addresses = await AddressesAsync(ct);
        (int Node, Dictionary<string, TopicDescription> ById)[] responses = addresses.Count == 1
            ? []
            : await Task.WhenAll(addresses.Select(async node => (
                node.Key,
                (await OrNullAsync(() => _quick.Topics.ListAsync(node.Value, includeInternal, ct).ToListAsync(ct).AsTask()) ?? [])
                    .ToDictionary(t => t.TopicId))));
        await foreach (TopicDescription topic in _client.Topics.ListAsync(includeInternal, ct))
        {
            yield return Merge(topic, responses.Select(s => (s.Node, s.ById.GetValueOrDefault(topic.TopicId))));
        }
    }

    public ValueTask DisposeAsync() => _quick.DisposeAsync();

    /// <summary>Replaces each partition's description with the one from the node that claims to lead it.</summary>
    internal static SurveyedTopic Merge(TopicDescription first, IEnumerable<(int Node, TopicDescription? Reported)> reports)
    {
        ILookup<int, PartitionDescription> leaders = reports
            .Where(w => w.Reported is not null && w.Reported.TopicId == first.TopicId)
            .SelectMany(w => w.Reported!.Partitions.Where(p => p.LeaderNodeId == w.Node))
            .ToLookup(p => p.Partition);
        TopicDescription merged = first with
        {
            Partitions = [.. first.Partitions.Select(p => leaders[p.Partition].MaxBy(l => l.LeaderEpoch) is { } leader ? leader : p)],
        };
        return new SurveyedTopic(merged, [.. first.Partitions.Select(p => p.Partition).Where(p => !leaders.Contains(p))]);
    }

    private async Task<Dictionary<int, string>> AddressesAsync(CancellationToken ct) => _addresses ??=
        (await _client.Cluster.GetMetadataAsync(cancellationToken: ct)).Nodes.Where(n => n.Address.Length > 0)
            .ToDictionary(n => n.NodeId, n => n.Address);

    private static async Task<T?> OrNullAsync<T>(Func<Task<T>> query)
        where T : class
    {
        try
        {
            return await query();
        }
        catch (LogBrokerException)
        {
            return null;
        }
    }
}
