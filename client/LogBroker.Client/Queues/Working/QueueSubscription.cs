using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Finds the partitions that a worker reads, and creates its queue at the start. For one caller at a time.</summary>
/// <param name="client">The client.</param>
/// <param name="topic">The one topic to read; null for all topics of a queue that exists.</param>
/// <param name="queue">The queue.</param>
/// <param name="options">The handler's options.</param>
internal sealed class QueueSubscription(LogBrokerClient client, string? topic, string queue, HandlerOptions options)
{
    /// <summary>In a cluster a queue counts as missing after this many lookups in a row, because a node's metadata may lag.</summary>
    private const int MissesMax = 6;

    /// <summary>The id that the topic had when the queue was set up. A topic that was created again must be added again.</summary>
    private string? _topicId;
    private RecreatedTopics? _recreated;
    private int _misses;

    public string Queue => queue;

    /// <summary>The queue's limit, as of the last lookup.</summary>
    public int AttemptsMax { get; private set; } = int.MaxValue;

    /// <summary>Refreshes the queue's partitions and their leaders. Returns null if the lookup must be repeated.</summary>
    /// <exception cref="LogBrokerException">The lookup failed, or the queue is missing or does not suit the worker.</exception>
    public async Task<HashSet<TopicPartition>?> FindPartitionsAsync(bool useOtherServer, CancellationToken cancellation)
    {
        try
        {
            List<TopicMetadata> topics = await FindTopicsAsync(useOtherServer, cancellation).ConfigureAwait(false);
            _misses = 0;
            return [.. topics.SelectMany(static t => t.Partitions.Select((_, p) => new TopicPartition(t.Name, p)))];
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.QueueAlreadyExists
            || (e.Reason == ErrorCode.UnknownQueue && ++_misses < (client.Calls.Servers.HasSeveral ? MissesMax : 2)))
        {
            return null;
        }
    }

    /// <summary>The queue settings that correspond to handler options.</summary>
    private static Dictionary<string, string> SettingsOf(HandlerOptions options)
    {
        static string Text(double number) => ((long)number).ToString(CultureInfo.InvariantCulture);
        var settings = new Dictionary<string, string>
        {
            [QueueSetting.Order] = options.Order.ToString().ToLowerInvariant(),
            [QueueSetting.Attempts] = Text(options.OnFailure == FailurePolicy.KeepTrying ? -1 : options.Attempts),
            [QueueSetting.BackoffMs] = Text(options.RetryBackoff.TotalMilliseconds),
            [QueueSetting.BackoffMaxMs] = Text(options.RetryBackoffMax.TotalMilliseconds),
        };
        if (options.DeadLetterTopic is { } deadLetterTopic)
        {
            settings[QueueSetting.DeadLetterTopic] = deadLetterTopic;
        }

        if (SubscriptionFilter.Normalize(options.Filter) is { Length: > 0 } filter)
        {
            settings[QueueSetting.Filter] = filter;
        }

        return settings;
    }

    private async Task<List<TopicMetadata>> FindTopicsAsync(bool useOtherServer, CancellationToken cancellation)
    {
        TopicMetadata? own = topic is null ? null
            : await client.Metadata.RefreshAsync(topic, cancellation, useOtherServer).ConfigureAwait(false);
        QueueDefinition definition = own is not null && own.TopicId != _topicId
            ? await EnsureAsync(own.Name, cancellation).ConfigureAwait(false)
            : await client.Queues.GetAsync(queue, useOtherServer && own is null, cancellation).ConfigureAwait(false);
        RequireDeadLetterTopic(definition);
        _topicId = own?.TopicId;
        bool isNumber = int.TryParse(definition.ValueOf(QueueSetting.Attempts), CultureInfo.InvariantCulture, out int limit);
        AttemptsMax = isNumber && limit > 0 ? limit : int.MaxValue;
        if (own is null)
        {
            if (_recreated is null)
            {
                RequireFilter(definition);
            }

            var lookups = definition.Topics.Select(name => client.Metadata.RefreshAsync(name, cancellation));
            TopicMetadata[] topics = await Task.WhenAll(lookups).ConfigureAwait(false);
            _recreated ??= new RecreatedTopics(client, queue);
            return await _recreated.AddAgainAsync(topics, cancellation).ConfigureAwait(false);
        }

        return definition.Topics.Contains(own.Name) ? [own] : throw new LogBrokerException(
            ErrorCode.UnknownQueue, $"queue {ShownValue.Of(queue)} no longer reads topic {topic}; restart the worker to add it again");
    }

    private void RequireDeadLetterTopic(QueueDefinition definition) =>
        DeadLetterRequirement.Check(definition, topic is null ? options.DeadLetterTopic : options.DeadLetterTopicOf(topic));

    /// <summary>Unlike other settings, a different filter is an error: the handler would get records that it does not expect.</summary>
    private void RequireFilter(QueueDefinition definition)
    {
        string wanted = SubscriptionFilter.Normalize(options.Filter);
        if (wanted.Length > 0 && wanted != definition.Filter)
        {
            string actual = definition.Filter is null ? "no filter" : $"the filter {ShownValue.Of(definition.Filter)}";
            throw new LogBrokerException(
                ErrorCode.InvalidSubscription,
                $"queue {ShownValue.Of(queue)} has {actual}, but the handler's Filter is {ShownValue.Of(wanted)}. Use another queue, "
                    + "leave out Filter, or change the queue with: logbroker queue alter QUEUE --filter QUERY");
        }
    }

    private async Task<QueueDefinition> EnsureAsync(string name, CancellationToken cancellation)
    {
        Dictionary<string, string> wanted = SettingsOf(options);
        QueueDefinition found;
        try
        {
            found = await client.Queues.GetAsync(queue, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownQueue && _topicId is null)
        {
            // A new queue has the default options anyway, and naming a setting needs a further permission.
            Dictionary<string, string> changed = wanted.Except(SettingsOf(new HandlerOptions())).ToDictionary();
            found = await client.Queues.CreateAsync(queue, [name], changed, validateOnly: false, cancellation).ConfigureAwait(false);
        }

        RequireFilter(found);
        RequireDeadLetterTopic(found);
        if (!found.Topics.Contains(name))
        {
            var update = new QueueUpdate { AddTopics = [name] };
            found = await client.Queues.UpdateAsync(queue, update, validateOnly: false, cancellation).ConfigureAwait(false);
        }

        foreach ((string key, string value) in wanted.Where(s => found.ValueOf(s.Key) is { } actual && actual.Trim() != s.Value))
        {
            LogEvents.QueueSettingDiffers(client.Calls.Log, queue, key, found.ValueOf(key), value);
        }

        return found;
    }
}
