using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Counts the dead letters that a redrive takes.</summary>
/// <param name="Count">Those that were found.</param>
/// <param name="OfEarlierQueues">Those that are skipped, because a deleted queue of the same name wrote them.</param>
/// <param name="IsComplete">False if the time ran out, so that an unknown number follows.</param>
internal sealed record RedrivePlan(long Count, long OfEarlierQueues, bool IsComplete)
{
    /// <param name="client">Reads the dead letters.</param>
    /// <param name="queue">The queue.</param>
    /// <param name="options">Those of the redrive.</param>
    /// <param name="countMax">Counts only the first ones.</param>
    /// <param name="timeMax">Ends the count; may be infinite.</param>
    /// <param name="ct">Cancels the plan.</param>
    public static async Task<RedrivePlan> CreateAsync(
        LogBrokerClient client, string queue, RedriveOptions options, long countMax, TimeSpan timeMax, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(timeMax, client.Options.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        long count = 0;
        long ofEarlierQueues = 0;
        try
        {
            await foreach (QueueDeadLetter dead in client.Queues.ReadDeadLettersAsync(queue, includeEarlierQueues: true, either.Token)
                .Where(dead => options.Filter?.Invoke(dead) ?? true))
            {
                if (dead.IsOfEarlierQueue && !options.IncludeEarlierQueues)
                {
                    ofEarlierQueues++;
                }
                else if (++count == countMax)
                {
                    break;
                }
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return new RedrivePlan(count, ofEarlierQueues, IsComplete: false);
        }

        return new RedrivePlan(count, ofEarlierQueues, IsComplete: true);
    }

    /// <summary>Returns options for one redrive, which takes no more dead letters than a plan has counted.</summary>
    public static RedriveOptions Limit(RedriveOptions options, long count)
    {
        long left = count;
        return options with { Filter = dead => (options.Filter?.Invoke(dead) ?? true) && left-- > 0 };
    }
}
