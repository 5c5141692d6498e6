namespace LogBroker.Client;

/// <summary>
/// Creates, describes and changes topics; from <see cref="LogBrokerClient.Topics"/>. Every change is durable when its task
/// completes. Thread-safe. All methods throw <see cref="LogBrokerException"/>.
/// </summary>
public sealed partial class TopicsAdmin
{
    private readonly TopicsCalls _calls;

    internal TopicsAdmin(TopicsCalls calls)
    {
        _calls = calls;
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
        return _calls.CreateAsync(name, spec, validateOnly, cancellationToken);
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
        return _calls.GetAsync(name, cancellationToken);
    }

    /// <summary>Lists all topics by name, page by page. The broker's internal topics are included only on request.</summary>
    public IAsyncEnumerable<TopicDescription> ListAsync(bool includeInternal = false, CancellationToken cancellationToken = default) =>
        _calls.ListAsync(includeInternal, cancellationToken);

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
        return _calls.UpdateAsync(name, set, unset ?? [], validateOnly, cancellationToken);
    }

    /// <summary>Increases the partition count to <paramref name="partitions"/>. Keys may then map to other partitions.</summary>
    public Task<TopicDescription> AddPartitionsAsync(
        string name, int partitions, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Topic(name);
        return _calls.AddPartitionsAsync(name, partitions, validateOnly, cancellationToken);
    }

    /// <summary>Deletes a topic and its records, and returns its id. With an id it deletes the topic only if it has that id.</summary>
    public Task<string> DeleteAsync(
        string name, string? topicId = null, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        Check.Topic(name);
        return _calls.DeleteAsync(name, topicId, validateOnly, cancellationToken);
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
        return _calls.DeleteRecordsAsync(name, beforeOffsets, validateOnly, cancellationToken);
    }
}
