using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>One of the three lists that <c>top</c> shows: topics, groups or nodes.</summary>
/// <param name="Rows">Its rows, in no order.</param>
/// <param name="Failure">The error that left the list empty, or null.</param>
internal sealed record TopList(OutputRecord[] Rows, LogBrokerException? Failure = null);

/// <summary>One sample of a cluster.</summary>
internal sealed record TopSample(DateTimeOffset Time, ClusterHealth? Health, TopList Topics, TopList Groups, TopList Nodes);

/// <summary>
/// Samples a cluster repeatedly over the same connections. A list that fails, because of a missing permission or a dead node, does
/// not affect the others. One sample at a time.
/// </summary>
internal sealed class TopSampler : IAsyncDisposable
{
    private readonly CommandContext _context;
    private readonly LogBrokerClient _client;
    private readonly TopicSurvey _survey;
    private readonly RateTracker _records;
    private readonly RateTracker _bytes;
    private readonly RateTracker _commits;

    public TopSampler(CommandContext context)
    {
        _context = context;
        _client = context.CreateQuickClient();
        _survey = new TopicSurvey(_client, context.CreateQuickClient());
        _records = new RateTracker(context.Host.Time, mayShrink: false);
        _bytes = new RateTracker(context.Host.Time, mayShrink: true);
        _commits = new RateTracker(context.Host.Time, mayShrink: true);
    }

    /// <summary>Takes a sample. Rates are measured since the previous sample, and are unknown in the first.</summary>
    public async Task<TopSample> TakeAsync(CancellationToken ct)
    {
        ClusterHealth? health = null;
        _records.BeginSample();
        _bytes.BeginSample();
        _commits.BeginSample();
        TopList[] lists = await Task.WhenAll(
            ListAsync(() => TopicsAsync(ct)),
            ListAsync(() => GroupsAsync(ct)),
            ListAsync(async () =>
            {
                SurveyView view = await NodeSurvey.RunAsync(_client, _client, topic: null, ct);
                health = ClusterHealth.Of(view);
                return [.. view.Nodes.Select(Node)];
            }));
        return new TopSample(_context.Host.Time.GetLocalNow(), health, lists[0], lists[1], lists[2]);
    }

    public async ValueTask DisposeAsync()
    {
        await _survey.DisposeAsync();
        await _client.DisposeAsync();
    }

    private static async Task<TopList> ListAsync(Func<Task<OutputRecord[]>> rows)
    {
        try
        {
            return new TopList(await rows());
        }
        catch (LogBrokerException e)
        {
            return new TopList([], e);
        }
    }

    private static OutputRecord Node(NodeView node) => new()
    {
        { "nodeId", node.NodeId },
        { "state", ClusterRecords.StateOf(node) + (node.Description.IsDraining ? ", draining" : "") },
        { "leads", node.LeaderCount },
        { "logBytes", node.Status?.LogBytes, Size(node.Status?.LogBytes) },
        { "diskFreeBytes", node.Status?.DiskFreeBytes, Size(node.Status?.DiskFreeBytes) },
        { "uptimeMs", (long?)node.Status?.Uptime.TotalMilliseconds, Time(node.Status?.Uptime) },
        { "grpcAddress", node.Description.Address },
    };

    private static string Size(long? bytes) => bytes is { } some ? HumanSize.Bytes(some) : "?";

    private static string Time(TimeSpan? span) => span is { } some ? HumanSize.Duration(some) : "?";

    private static string Count(long? count) => count is { } some ? HumanSize.Count(some) : "?";

    private static string Rate(double? rate) => rate is > 0 and < 10 ? OutputText.Plain(rate) : Count((long?)rate);

    private async Task<OutputRecord[]> TopicsAsync(CancellationToken ct)
    {
        List<TopicDescription> topics = await _survey.ListAsync(includeInternal: false, ct).ToListAsync(ct);
        return [.. topics.Select(Topic)];
    }

    private OutputRecord Topic(TopicDescription topic)
    {
        PartitionDescription[] online = [.. topic.Partitions.Where(p => p.State == PartitionState.Online)];
        double? rate = _records.PerSecond(online.Select(p => ((topic.TopicId, "", p.Partition), p.HighWatermark)));
        long? growth = (long?)_bytes.PerSecond(online.Select(p => ((topic.TopicId, "", p.Partition), p.SizeBytes)));
        long records = topic.Partitions.Sum(p => p.Records);
        long bytes = topic.Partitions.Sum(p => p.SizeBytes);
        return new OutputRecord
        {
            { "topic", topic.Name },
            { "recordsPerSecond", rate, Rate(rate) },
            { "bytesPerSecond", growth, Size(growth) },
            { "records", records, Count(records) },
            { "sizeBytes", bytes, Size(bytes) },
            { "partitions", topic.Partitions.Count },
        };
    }

    private async Task<OutputRecord[]> GroupsAsync(CancellationToken ct) =>
        [.. (await _client.Groups.ListWithLagAsync(withTime: true, ct)).Select(g => Group(g.Summary, g.Lag))];

    private OutputRecord Group(GroupSummary group, GroupLag? lag)
    {
        double? rate = _commits.PerSecond((lag?.Partitions ?? []).Select(p => ((group.Group, p.Topic, p.Partition), p.Committed)));
        return new OutputRecord
        {
            { "group", group.Group },
            { "lagRecords", lag?.Records, Count(lag?.Records) + (lag?.HeldBack > 0 ? $" (+{Count(lag.HeldBack)})" : "") },
            { "lagMs", (long?)lag?.Time?.TotalMilliseconds, lag?.Time == TimeSpan.Zero ? "0" : Time(lag?.Time) },
            { "committedPerSecond", rate, Rate(rate) },
            { "members", group.Members },
            { "state", group.State.ToString().ToLowerInvariant() },
            { "heldBack", lag?.HeldBack, Count(lag?.HeldBack) },
        };
    }
}
