using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Work queues, their dead letters, and redrives.</summary>
internal static class QueuesApi
{
    private const int LettersMax = 50;
    private const int PendingMax = 1_000;

    public static async Task<object> ListAsync(ApiCall call)
    {
        var sampling = LatestSamples.LagsAsync(call, Protocol.V1.SampleKind.Queue);
        List<QueueDescription> queues = await call.Client.Queues.DescribeAllAsync(call.Cancellation).ToListAsync(call.Cancellation);
        (ICollection<TopicLag> lags, IEnumerable<string> gaps) = await sampling;
        ILookup<string, TopicLag> byQueue = lags.ToLookup(lag => lag.Name);
        return new
        {
            Queues = queues.Select(queue => new
            {
                queue.Name,
                queue.Definition.Topics,
                Workers = queue.Workers.Count,
                Total = queue.IsComplete ? queue.Total : null,
                BlockedBy = queue.Partitions.Select(p => p.BlockedBy).DefaultIfEmpty().Max(),
                Lag = byQueue[queue.Name].Total(),
            }),
            Gaps = gaps,
        };
    }

    public static async Task<object> DescribeAsync(ApiCall call) =>
        await call.Client.Queues.DescribeAsync(call.Required("queue"), call.Cancellation);

    /// <summary>Sets the queue's filter; blank text removes it.</summary>
    public static async Task<object> SetFilterAsync(ApiCall call)
    {
        string filter = Protocol.SubscriptionFilter.Normalize((await call.Exchange.ReadAsync<NewFilter>()).Filter);
        QueueUpdate update = filter.Length == 0
            ? new() { Unset = [QueueSetting.Filter] }
            : new() { Set = new Dictionary<string, string> { [QueueSetting.Filter] = filter } };
        return await call.Client.Queues.UpdateAsync(call.Required("queue"), update, validateOnly: false, call.Cancellation);
    }

    /// <summary>Counts the pending dead letters, and returns the first. Those of a deleted queue of this name are counted apart.</summary>
    public static async Task<object> DeadLettersAsync(ApiCall call)
    {
        QueueDefinition queue = await call.Client.Queues.GetAsync(call.Required("queue"), call.Cancellation);
        var rows = new RecordRows(call);
        List<object> letters = [];
        long ofEarlierQueues = 0;
        int count = 0;
        IAsyncEnumerable<QueueDeadLetter> pending = queue.DeadLetterTopic is null
            ? AsyncEnumerable.Empty<QueueDeadLetter>()
            : call.Client.Queues.ReadDeadLettersAsync(queue.Name, includeEarlierQueues: true, call.Cancellation);
        await foreach (QueueDeadLetter dead in pending)
        {
            if (dead.IsOfEarlierQueue)
            {
                ofEarlierQueues++;
                continue;
            }

            if (letters.Count < LettersMax)
            {
                letters.Add(new { Record = await rows.OfAsync(dead.Record), Origin = dead.Letter with { Details = "" } });
            }

            if (++count > PendingMax)
            {
                break;
            }
        }

        return new
        {
            Topic = queue.DeadLetterTopic,
            Letters = letters,
            HasMore = count > LettersMax,
            Pending = Math.Min(count, PendingMax),
            HasMorePending = count > PendingMax,
            OfEarlierQueues = ofEarlierQueues,
        };
    }

    private sealed record NewFilter(string? Filter);
}
