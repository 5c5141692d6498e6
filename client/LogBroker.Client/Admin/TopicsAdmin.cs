using System.Runtime.CompilerServices;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Creates, describes and changes topics; from <see cref="LogBrokerClient.Topics"/>. Every change is durable when its task
/// completes. Thread-safe. All methods throw <see cref="LogBrokerException"/>.
/// </summary>
public sealed class TopicsAdmin
{
    private readonly BrokerCalls _calls;
    private readonly MetadataCache _metadata;

    internal TopicsAdmin(BrokerCalls calls, MetadataCache metadata)
    {
        _calls = calls;
        _metadata = metadata;
    }

    /// <summary>Creates a topic.</summary>
    /// <param name="name">[a-zA-Z0-9._-]{1,249}, not "." or ".."; a few names that begin with "__" are reserved.</param>
    /// <param name="configure">Sets partitions, replicas and configuration; without it the broker's defaults apply.</param>
    /// <param name="validateOnly">
    /// Checks everything and creates nothing. The result is the topic as it would be, with its partitions and their leaders.
    /// </param>
    /// <param name="cancellationToken">Ends the wait; the topic may still be created.</param>
    /// <exception cref="LogBrokerException">For example with <see cref="Protocol.ErrorCode.TopicAlreadyExists"/>.</exception>
    public Task<TopicDescription> CreateAsync(
        string name, Action<TopicSpec>? configure = null, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Topic(name);
        var spec = new TopicSpec();
        configure?.Invoke(spec);
        var request = new CreateTopicRequest
        {
            Name = name,
            Partitions = spec.Partitions,
            ReplicationFactor = spec.ReplicationFactor,
            RequestId = Guid.NewGuid().ToString("N"),
            ValidateOnly = validateOnly,
        };
        request.Config.Add(spec.Config);
        return DescribeAsync(
            CallAsync(TopicMethods.CreateTopic, request, name, isRepeatable: true, cancellationToken, isChange: !validateOnly));
    }

    /// <summary>Creates a topic unless it exists, and returns it. An existing topic is never changed.</summary>
    public async Task<TopicDescription> EnsureAsync(
        string name, Action<TopicSpec>? configure = null, CancellationToken cancellationToken = default)
    {
        try
        {
            return await CreateAsync(name, configure, validateOnly: false, cancellationToken).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason == Protocol.ErrorCode.TopicAlreadyExists)
        {
            return await GetAsync(name, cancellationToken).ConfigureAwait(false);
        }
        catch (LogBrokerException refusal) when (refusal.Reason == Protocol.ErrorCode.NotAuthorized)
        {
            // The permission to create is needed only if the topic does not exist.
            try
            {
                return await GetAsync(name, cancellationToken).ConfigureAwait(false);
            }
            catch (LogBrokerException e) when (e.Reason == Protocol.ErrorCode.UnknownTopicOrPartition)
            {
                throw refusal;
            }
        }
    }

    /// <summary>Describes one topic.</summary>
    /// <exception cref="LogBrokerException">With <see cref="Protocol.ErrorCode.UnknownTopicOrPartition"/> if it does not exist.</exception>
    public Task<TopicDescription> GetAsync(string name, CancellationToken cancellationToken = default)
    {
        Check.Topic(name);
        var request = new GetTopicRequest { Name = name };
        return DescribeAsync(CallAsync(TopicMethods.GetTopic, request, name, isRepeatable: true, cancellationToken));
    }

    /// <summary>Describes one topic as one server sees it, without retries. Only a leader's data on a partition is current.</summary>
    /// <param name="name">The topic.</param>
    /// <param name="server">The server, as <c>host:port</c>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<TopicDescription> GetAsync(string name, string server, CancellationToken cancellationToken = default)
    {
        Check.Topic(name);
        ArgumentNullException.ThrowIfNull(server);
        return DescribeAsync(_calls.CallServerAsync(server, TopicMethods.GetTopic, new() { Name = name }, cancellationToken));
    }

    /// <summary>Lists all topics by name, page by page. The broker's internal topics are included only on request.</summary>
    public IAsyncEnumerable<TopicDescription> ListAsync(bool includeInternal = false, CancellationToken cancellationToken = default) =>
        ListPagesAsync(server: null, includeInternal, isBrief: false, cancellationToken);

    /// <summary>Lists all topics by name as one server sees them, page by page and without retries.</summary>
    /// <param name="server">The server, as <c>host:port</c>.</param>
    /// <param name="includeInternal">True to include the broker's internal topics.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public IAsyncEnumerable<TopicDescription> ListAsync(
        string server, bool includeInternal = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(server);
        return ListPagesAsync(server, includeInternal, isBrief: false, cancellationToken);
    }

    /// <summary>The same without replicas, and with only <c>cleanup.policy</c> of the configuration.</summary>
    internal IAsyncEnumerable<TopicDescription> ListBrieflyAsync(string server, bool includeInternal, CancellationToken cancellation) =>
        ListPagesAsync(server, includeInternal, isBrief: true, cancellation);

    /// <summary>Changes configuration; keys that are not named keep their value.</summary>
    /// <param name="name">The topic.</param>
    /// <param name="set">New values by key.</param>
    /// <param name="unset">Keys to reset to the default.</param>
    /// <param name="validateOnly">Checks everything, changes nothing.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task<TopicDescription> UpdateAsync(
        string name,
        IReadOnlyDictionary<string, string> set,
        IReadOnlyCollection<string>? unset = null,
        bool validateOnly = false,
        CancellationToken cancellationToken = default)
    {
        Check.Topic(name);
        ArgumentNullException.ThrowIfNull(set);
        var request = new UpdateTopicRequest { Name = name, ValidateOnly = validateOnly, Unset = { unset ?? [] } };
        foreach ((string key, string value) in set)
        {
            request.Set.Add(key, value);
        }

        return UpdateAsync(request, cancellationToken);
    }

    internal Task<TopicDescription> UpdateAsync(UpdateTopicRequest request, CancellationToken cancellation) => DescribeAsync(
        CallAsync(TopicMethods.UpdateTopic, request, request.Name, isRepeatable: true, cancellation, isChange: !request.ValidateOnly));

    /// <summary>Increases the partition count to <paramref name="partitions"/>. Keys may then map to other partitions.</summary>
    /// <exception cref="LogBrokerException">For example, the topic is compacted and has records.</exception>
    public Task<TopicDescription> AddPartitionsAsync(
        string name, int partitions, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Topic(name);
        var request = new AddPartitionsRequest { Name = name, Partitions = partitions, ValidateOnly = validateOnly };
        return DescribeAsync(CallAsync(TopicMethods.AddPartitions, request, name, isRepeatable: false, cancellationToken));
    }

    /// <summary>Deletes a topic and its records, and returns its id. With an id it deletes the topic only if it has that id.</summary>
    public Task<string> DeleteAsync(
        string name, string? topicId = null, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Topic(name);
        return SendAsync();

        async Task<string> SendAsync()
        {
            var request = new DeleteTopicRequest { Name = name, TopicId = topicId ?? string.Empty, ValidateOnly = validateOnly };
            DeleteTopicResponse response = await CallAsync(
                TopicMethods.DeleteTopic, request, name, isRepeatable: false, cancellationToken).ConfigureAwait(false);
            return response.TopicId;
        }
    }

    /// <summary>
    /// Permanently deletes the records before an offset in each partition, and returns the new log start offsets. The offset -1 deletes all
    /// existing records.
    /// </summary>
    /// <param name="name">The topic.</param>
    /// <param name="beforeOffsets">The new log start by partition.</param>
    /// <param name="validateOnly">Checks everything, deletes nothing.</param>
    /// <param name="cancellationToken">Ends the wait; records may still be deleted.</param>
    public Task<IReadOnlyDictionary<int, long>> DeleteRecordsAsync(
        string name,
        IReadOnlyDictionary<int, long> beforeOffsets,
        bool validateOnly = false,
        CancellationToken cancellationToken = default)
    {
        Check.Topic(name);
        ArgumentNullException.ThrowIfNull(beforeOffsets);
        return new RecordsDeletion(_calls, _metadata, name, beforeOffsets, validateOnly).RunAsync(cancellationToken);
    }

    private async IAsyncEnumerable<TopicDescription> ListPagesAsync(
        string? server, bool includeInternal, bool isBrief, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var request = new ListTopicsRequest { IncludeInternal = includeInternal, Brief = isBrief };
        do
        {
            ListTopicsResponse page = server is null
                ? await CallAsync(TopicMethods.ListTopics, request, null, isRepeatable: true, cancellation).ConfigureAwait(false)
                : await _calls.CallServerAsync(server, TopicMethods.ListTopics, request, cancellation).ConfigureAwait(false);
            foreach (Topic topic in page.Topics)
            {
                yield return Describe(topic);
            }

            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);
    }

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, string? topic, bool isRepeatable, CancellationToken cancellation,
        bool isChange = false)
    {
        // Reads go to the controller too, because other nodes may not have its latest changes yet.
        var rules = new CallRules(
            topic, isRepeatable, NeedsController: true, AttemptTimeout: CallRules.WorkTimeout, IsChange: isChange,
            IsRead: isRepeatable && !isChange);
        (TResponse response, _) = await _calls.CallAsync(method, request, rules, cancellation).ConfigureAwait(false);
        return response;
    }

    private static async Task<TopicDescription> DescribeAsync(Task<Topic> call) => Describe(await call.ConfigureAwait(false));

    private static TopicDescription Describe(Topic topic) => new(
        topic.Name,
        topic.TopicId,
        [.. topic.Partitions.OrderBy(p => p.Partition_).Select(Describe)],
        [.. topic.Config.Select(c => new TopicConfigEntry(
            c.Key, c.Value, c.SetForCluster ? ConfigOrigin.Cluster : (ConfigOrigin)c.Origin, c.Documentation))],
        topic.Internal,
        topic.ReplicationFactor)
    {
        Mirror = topic.Mirror is { } m ? new(m.Source, Describe(m.LastReport), TimeSpan.FromMilliseconds(m.ReportAgeMs)) : null,
    };

    private static MirrorReport? Describe(MirrorLag? lag) =>
        lag is null ? null : new(lag.Topic, lag.Records, lag.HasTimeMs ? TimeSpan.FromMilliseconds(lag.TimeMs) : null, lag.Problem);

    private static PartitionDescription Describe(Partition p) => new(
        p.Partition_,
        p.LeaderNodeId,
        p.LeaderEpoch,
        [.. p.ReplicaNodeIds],
        p.LogStartOffset,
        p.HighWatermark,
        p.SizeBytes,
        (PartitionState)p.State,
        p.Detail)
    {
        ArchivedBytes = p.ArchivedBytes,
        Gaps = OffsetFinder.GapsOf(p.Gaps),
        LocalStartOffset = p.LocalStartOffset,
    };
}
