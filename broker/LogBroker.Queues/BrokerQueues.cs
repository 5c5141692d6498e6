using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>Implements <see cref="IQueues"/> by wiring up its parts. A cancelled call stops waiting, but may still take effect.</summary>
public sealed class BrokerQueues : IQueues
{
    private readonly QueuePlugin _plugin;
    private readonly AdminCalls _calls;
    private readonly QueueCommands _commands;
    private readonly QueueDescriber _describer;

    public BrokerQueues(
        QueuePlugin plugin, IBrokerThreads threads, TickWatches watches, Controller controller, ClusterFeatures features,
        TopicCommands topics, CoordinatorTopic stateTopic)
    {
        _plugin = plugin;
        plugin.Node.Feature = new QueueFeature(features);
        _calls = new AdminCalls(plugin.Node, watches);
        _commands = new QueueCommands(plugin.Node, _calls, controller, topics, stateTopic);
        _describer = new QueueDescriber(plugin.Node, _calls, plugin.Workers);
        plugin.Node.Calls.Handler = new QueueRequestRouter(plugin, threads, _calls, _commands, _describer).Handle;
    }

    public IEnumerable<QueueInfo> All => _plugin.Node.Cluster.Queues.All;

    public QueueInfo? Find(string queue) => _plugin.Node.Cluster.Queues.Find(queue);

    public async ValueTask<Result<QueueInfo>> Change(QueueChange change, CancellationToken cancellation) =>
        await _commands.Change(change).WaitAsync(cancellation);

    public async ValueTask<BrokerError?> Delete(string queue, bool keepsSettings, CancellationToken cancellation) =>
        await _commands.Delete(queue, keepsSettings).WaitAsync(cancellation);

    public async ValueTask<IReadOnlyList<QueueStatus>> Describe(IReadOnlyList<string> queues, CancellationToken cancellation) =>
        await _describer.Describe(queues).WaitAsync(cancellation);

    public async ValueTask<Result<QueueEntryInfo[]>> ListEntries(
        string queue, TopicPartition partition, long from, int entriesMax, bool withCancelled, CancellationToken cancellation)
    {
        var list = new QueuePeerRequest.Types.ListEntries
        {
            From = from,
            EntriesMax = Math.Min(entriesMax, EntryRequests.EntriesMax),
            WithCancelled = withCancelled,
        };
        Result<QueuePeerResponse> response = await ToLeader(queue, partition, request => request.ListEntries = list, cancellation);
        return response.IsOk ? response.Value.Entries.Select(StatusMessages.FromWire).ToArray() : response.Error;
    }

    public async ValueTask<Result<RedriveOutcome[]>> Redrive(
        string queue, TopicPartition partition, IReadOnlyList<long> offsets, CancellationToken cancellation)
    {
        Result<QueuePeerResponse> response = CheckCount(offsets)
            ?? await ToLeader(queue, partition, request => request.Redrive = new() { Offsets = { offsets } }, cancellation);
        return response.IsOk ? response.Value.Outcomes.Select(outcome => (RedriveOutcome)outcome).ToArray() : response.Error;
    }

    public async ValueTask<Result<CancelOutcome[]>> Cancel(
        string queue, TopicPartition partition, IReadOnlyList<long> offsets, CancellationToken cancellation)
    {
        Result<QueuePeerResponse> response = CheckCount(offsets) ?? _plugin.Node.Feature.Refusal
            ?? await ToLeader(queue, partition, request => request.Cancel = new() { Offsets = { offsets } }, cancellation);
        return response.IsOk ? response.Value.Outcomes.Select(outcome => (CancelOutcome)outcome).ToArray() : response.Error;
    }

    public async ValueTask<Result<QueueStatePart>> Export(string queue, TopicPartition partition, long from, CancellationToken cancellation)
    {
        Result<QueuePeerResponse> response = _plugin.Node.Feature.Refusal
            ?? await ToLeader(queue, partition, request => request.ExportFrom = from, cancellation);
        return response.IsOk ? response.Value.Exported : response.Error;
    }

    /// <summary>Catches up first, because a leader that applied the preceding reset only after the import would erase it.</summary>
    public async ValueTask<BrokerError?> Import(
        string queue, TopicPartition partition, QueueStatePart part, CancellationToken cancellation) =>
        await _calls.RefreshMetadata().WaitAsync(cancellation) ?? _plugin.Node.Feature.Refusal
        ?? (await ToLeader(queue, partition, request => request.Import = part, cancellation)).Error;

    public Result<IQueueWorker> OpenWorker(WorkerIdentity worker) => _plugin.Workers.Open(worker);

    public void UseFilters(Func<SearchExpression, IScanFilter> open) => _plugin.Node.OpenFilter = open;

    public void AdvanceClock(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        _plugin.Node.AdvanceClock((long)by.TotalMilliseconds);
        _plugin.ForEachLeader(static hook =>
        {
            foreach (QueuePartition partition in hook.Partitions)
            {
                partition.Wake();
            }
        });
    }

    private static BrokerError? CheckCount(IReadOnlyList<long> offsets) => offsets.Count > EntryRequests.EntriesMax
        ? new BrokerError(ErrorCode.LimitExceeded, $"{offsets.Count} offsets in one request, at most {EntryRequests.EntriesMax}: split it")
        : null;

    private async Task<Result<QueuePeerResponse>> ToLeader(
        string queue, TopicPartition partition, Action<QueuePeerRequest> setCall, CancellationToken cancellation) =>
        Find(queue)?.Exists == true
            ? await _calls.ToLeader(queue, partition, setCall).WaitAsync(cancellation)
            : _plugin.Node.Cluster.MayMissTopics ?? QueueErrors.Unknown(queue);
}
