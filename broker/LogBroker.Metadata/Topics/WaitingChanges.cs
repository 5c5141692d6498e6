using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>A request that waits for the controller's lock.</summary>
internal abstract class TopicChange(string topic)
{
    public string Topic => topic;

    public TaskCompletionSource<Result<TopicDescription>> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>A request to create a topic.</summary>
/// <param name="command">The request.</param>
/// <param name="planned">The topic that it asks for, as far as that is checked without the controller's lock.</param>
internal sealed class TopicCreation(CreateTopicCommand command, TopicInfo planned) : TopicChange(planned.Name)
{
    public CreateTopicCommand Command => command;

    public TopicInfo Planned => planned;
}

/// <summary>A request to change a topic's configuration.</summary>
internal sealed class TopicAlteration(AlterTopicCommand command) : TopicChange(command.Name)
{
    public AlterTopicCommand Command => command;
}

/// <summary>
/// The changes of one kind that wait for the controller's lock. The first to get it carries out the others too, because a commit costs an
/// fsync, and hosting a new or changed topic takes every node time in proportion to all topics. Thread-safe.
/// </summary>
internal sealed class WaitingChanges<TChange>(Controller controller)
    where TChange : TopicChange
{
    private const int TogetherMax = 256;

    private readonly Lock _lock = new();
    private readonly List<TChange> _waiting = [];

    /// <param name="change">The request.</param>
    /// <param name="completeAll">Completes requests for topics whose names do not collide, under the controller's lock.</param>
    /// <param name="cancellation">Withdraws the request, unless it has begun.</param>
    public async Task<Result<TopicDescription>> Run(TChange change, Func<List<TChange>, Task> completeAll, CancellationToken cancellation)
    {
        lock (_lock)
        {
            _waiting.Add(change);
        }

        try
        {
            Result<bool> turn = await controller.Run<bool>(cancellation, async () =>
            {
                await CarryOut(TakeWith(change), completeAll);
                return true;
            });
            if (!turn.IsOk && TryWithdraw(change))
            {
                return turn.Error;
            }
        }
        catch (OperationCanceledException)
        {
            if (TryWithdraw(change))
            {
                throw;
            }
        }

        return await change.Done.Task;
    }

    private static async Task CarryOut(List<TChange> changes, Func<List<TChange>, Task> completeAll)
    {
        try
        {
            if (changes.Count > 0)
            {
                await completeAll(changes);
            }
        }
        catch (Exception e)
        {
            foreach (TChange change in changes)
            {
                change.Done.TrySetException(e);
            }
        }
    }

    private bool TryWithdraw(TChange change)
    {
        lock (_lock)
        {
            return _waiting.Remove(change);
        }
    }

    /// <summary>Takes a request and others; none if it was taken before.</summary>
    private List<TChange> TakeWith(TChange own)
    {
        lock (_lock)
        {
            if (!_waiting.Contains(own))
            {
                return [];
            }

            List<TChange> taken = [.. _waiting.Prepend(own).DistinctBy(each => TopicChecks.Fold(each.Topic)).Take(TogetherMax)];
            _waiting.RemoveAll(taken.Contains);
            return taken;
        }
    }
}
