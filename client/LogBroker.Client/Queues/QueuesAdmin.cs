using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Creates, describes and changes work queues; from <see cref="LogBrokerClient.Queues"/>. Every change is durable when its task completes.
/// Thread-safe. All methods throw <see cref="LogBrokerException"/>, with <see cref="ErrorCode.UnknownQueue"/> for a missing queue.
/// </summary>
public sealed partial class QueuesAdmin
{
    private readonly LogBrokerClient _client;

    internal QueuesAdmin(LogBrokerClient client)
    {
        _client = client;
    }

    /// <summary>Creates a queue, and its dead-letter topic if that is missing.</summary>
    /// <param name="queue">Its name: 1 to 1,024 bytes.</param>
    /// <param name="topics">At least one. They must exist.</param>
    /// <param name="settings">Values by key; see <see cref="QueueSetting"/>.</param>
    /// <param name="validateOnly">Checks everything and creates nothing.</param>
    /// <param name="cancellationToken">Ends the wait; the queue may still be created.</param>
    /// <exception cref="LogBrokerException">For example with <see cref="ErrorCode.QueueAlreadyExists"/>.</exception>
    public async Task<QueueDefinition> CreateAsync(
        string queue, IReadOnlyCollection<string> topics, IReadOnlyDictionary<string, string>? settings = null, bool validateOnly = false,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(topics);
        var request = new CreateQueueRequest { Queue = Check.Queue(queue), Topics = { topics }, ValidateOnly = validateOnly };
        request.Settings.Add(settings?.ToDictionary() ?? []);
        return QueueResponses.DefinitionOf(
            await CallAsync(QueueMethods.CreateQueue, request, validateOnly, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Returns a queue's topics and settings. Cheaper than <see cref="DescribeAsync"/>.</summary>
    public Task<QueueDefinition> GetAsync(string queue, CancellationToken cancellationToken = default) =>
        GetAsync(queue, useOtherServer: false, cancellationToken);

    /// <summary>Changes a queue's topics and settings. With <paramref name="validateOnly"/> it only returns the result.</summary>
    public async Task<QueueDefinition> UpdateAsync(
        string queue, QueueUpdate update, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        var request = new UpdateQueueRequest
        {
            Queue = Check.Queue(queue),
            AddTopics = { update.AddTopics },
            RemoveTopics = { update.RemoveTopics },
            Set = { update.Set.ToDictionary() },
            Unset = { update.Unset },
            ValidateOnly = validateOnly,
        };
        return QueueResponses.DefinitionOf(
            await CallAsync(QueueMethods.UpdateQueue, request, validateOnly, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Deletes a queue with its state and settings, but no topic. Its workers fail.</summary>
    public Task DeleteAsync(string queue, bool validateOnly = false, CancellationToken cancellationToken = default) => CallAsync(
        QueueMethods.DeleteQueue, new DeleteQueueRequest { Queue = Check.Queue(queue), ValidateOnly = validateOnly }, validateOnly,
        cancellationToken);

    /// <summary>Lists the topics and settings of all queues, in order of name.</summary>
    public IAsyncEnumerable<QueueDefinition> ListAsync(CancellationToken cancellationToken = default) =>
        PagesAsync(withDescriptions: false, cancellationToken).Select(static queue => queue.Definition);

    /// <summary>Describes all queues, in order of name.</summary>
    public IAsyncEnumerable<QueueDescription> DescribeAllAsync(CancellationToken cancellationToken = default) =>
        PagesAsync(withDescriptions: true, cancellationToken);

    /// <summary>Returns a queue's counts and workers, and why a partition delivers nothing.</summary>
    public async Task<QueueDescription> DescribeAsync(string queue, CancellationToken cancellationToken = default)
    {
        var request = new DescribeQueueRequest { Queue = Check.Queue(queue) };
        return QueueResponses.DescriptionOf(
            await CallAsync(QueueMethods.DescribeQueue, request, isRead: true, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Restarts a queue at a position, forgetting locks and attempts. Workers may keep running.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="to">The first record to deliver in each partition.</param>
    /// <param name="topic">One of the queue's topics; null for all.</param>
    /// <param name="partitions">The partitions; null for all.</param>
    /// <param name="validateOnly">Returns the offsets and changes nothing.</param>
    /// <param name="cancellationToken">Ends the wait; the queue may still be reset.</param>
    public async Task<IReadOnlyList<QueueStartOffset>> ResetAsync(
        string queue, Position to, string? topic = null, IReadOnlyCollection<int>? partitions = null, bool validateOnly = false,
        CancellationToken cancellationToken = default)
    {
        var request = new ResetQueueRequest { Queue = Check.Queue(queue), ValidateOnly = validateOnly };
        foreach (string name in topic is null ? (await GetAsync(queue, cancellationToken).ConfigureAwait(false)).Topics : [topic])
        {
            var whole = new ResetQueueRequest.Types.Target { Topic = name, Position = PositionCoding.ToWire(to) };
            request.Targets.Add(partitions?.Select(p => new ResetQueueRequest.Types.Target(whole) { Partition = p }) ?? [whole]);
        }

        return await ResetAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Restarts partitions of a queue, each at a position of its own, all or none.</summary>
    public Task<IReadOnlyList<QueueStartOffset>> ResetPartitionsAsync(
        string queue, IReadOnlyDictionary<TopicPartition, Position> positions, bool validateOnly = false,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(positions);
        var request = new ResetQueueRequest { Queue = Check.Queue(queue), ValidateOnly = validateOnly };
        foreach (((string topic, int partition), Position to) in positions)
        {
            request.Targets.Add(
                new ResetQueueRequest.Types.Target { Topic = topic, Partition = partition, Position = PositionCoding.ToWire(to) });
        }

        return ResetAsync(request, cancellationToken);
    }

    /// <summary>
    /// Lists up to 10,000 unfinished records of a partition in order of offset, without acquiring them. Records from
    /// <see cref="QueuePartitionDescription.Cursor"/> on are not listed.
    /// </summary>
    public Task<IReadOnlyList<QueueEntry>> ListEntriesAsync(
        string queue, string topic, int partition, long fromOffset = 0, int entriesMax = 100,
        CancellationToken cancellationToken = default) =>
        ListEntriesAsync(queue, topic, partition, withCancelled: false, fromOffset, entriesMax, cancellationToken);

    /// <summary>
    /// Like the other overload, but can add the cancelled records from <see cref="QueuePartitionDescription.Start"/> on, also those after
    /// the cursor.
    /// </summary>
    public async Task<IReadOnlyList<QueueEntry>> ListEntriesAsync(
        string queue, string topic, int partition, bool withCancelled, long fromOffset = 0, int entriesMax = 100,
        CancellationToken cancellationToken = default)
    {
        var request = new ListEntriesRequest
        {
            Queue = Check.Queue(queue),
            Topic = topic,
            Partition = partition,
            FromOffset = fromOffset,
            MaxEntries = entriesMax,
            WithCancelled = withCancelled,
        };
        var response = await CallAsync(QueueMethods.ListEntries, request, isRead: true, cancellationToken).ConfigureAwait(false);
        return [.. response.Entries.Select(QueueResponses.EntryOf)];
    }

    /// <summary>
    /// Reads the queue's dead letters that have not been redriven, oldest first in each partition. It skips those of a deleted queue that
    /// had the same name. Changes nothing.
    /// </summary>
    public IAsyncEnumerable<QueueDeadLetter> ReadDeadLettersAsync(string queue, CancellationToken cancellationToken = default) =>
        ReadDeadLettersAsync(queue, includeEarlierQueues: false, cancellationToken);

    /// <summary>Like the other overload, but can include the letters that are <see cref="QueueDeadLetter.IsOfEarlierQueue"/>.</summary>
    public IAsyncEnumerable<QueueDeadLetter> ReadDeadLettersAsync(
        string queue, bool includeEarlierQueues, CancellationToken cancellationToken = default) =>
        PendingDeadLetters.ReadAllAsync(_client, Check.Queue(queue), cancellationToken)
            .Where(dead => includeEarlierQueues || !dead.IsOfEarlierQueue);

    /// <summary>
    /// Makes the records of the queue's dead letters ready again, with no failed attempts. Other readers of the topic see nothing. The
    /// progress is stored, so a second redrive does not repeat them; one that is interrupted, or runs at the same time as another, may.
    /// </summary>
    public Task<RedriveResult> RedriveAsync(string queue, RedriveOptions? options = null, CancellationToken cancellationToken = default) =>
        QueueRedrive.RunAsync(_client, Check.Queue(queue), options ?? new RedriveOptions(), cancellationToken);

    /// <summary>
    /// Makes up to 10,000 finished records ready again, accepted ones too, and returns one result for each offset. It needs no dead-letter
    /// topic and stores no progress.
    /// </summary>
    public async Task<IReadOnlyList<RedriveStatus>> RedriveOffsetsAsync(
        string queue, string topic, int partition, IReadOnlyList<long> offsets, CancellationToken cancellationToken = default)
    {
        var request = new RedriveRequest { Queue = Check.Queue(queue), Topic = topic, Partition = partition, Offsets = { offsets } };
        var response = await CallAsync(QueueMethods.Redrive, request, isRead: false, cancellationToken).ConfigureAwait(false);
        return [.. response.Outcomes.Select(static outcome => (RedriveStatus)outcome)];
    }

    internal async Task<QueueDefinition> GetAsync(string queue, bool useOtherServer, CancellationToken cancellation)
    {
        CallRules rules = CallRules.Query(null) with { UseOtherServer = useOtherServer };
        var request = new GetQueueRequest { Queue = Check.Queue(queue) };
        (QueueMetadata found, _) = await _client.Calls.CallAsync(QueueMethods.GetQueue, request, rules, cancellation).ConfigureAwait(false);
        return QueueResponses.DefinitionOf(found);
    }

    private async Task<IReadOnlyList<QueueStartOffset>> ResetAsync(ResetQueueRequest request, CancellationToken cancellation)
    {
        ResetQueueResponse response =
            await CallAsync(QueueMethods.ResetQueue, request, request.ValidateOnly, cancellation).ConfigureAwait(false);
        return [.. response.Starts.Select(static s => new QueueStartOffset(s.Topic, s.Partition, s.Offset))];
    }

    private async IAsyncEnumerable<QueueDescription> PagesAsync(
        bool withDescriptions, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var request = new ListQueuesRequest { WithDescriptions = withDescriptions };
        do
        {
            ListQueuesResponse page =
                await CallAsync(QueueMethods.ListQueues, request, isRead: true, cancellation).ConfigureAwait(false);
            request.PageToken = page.NextPageToken;
            foreach (DescribedQueue queue in page.Queues)
            {
                yield return QueueResponses.DescriptionOf(queue);
            }
        }
        while (request.PageToken.Length > 0);
    }

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, bool isRead, CancellationToken cancellation)
    {
        // The node may itself wait for another node that does not respond.
        var rules = new CallRules(null, IsRepeatable: isRead, AttemptTimeout: 2 * CallRules.WorkTimeout, IsRead: isRead);
        return (await _client.Calls.CallAsync(method, request, rules, cancellation).ConfigureAwait(false)).Response;
    }
}
