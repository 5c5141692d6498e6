using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>A request to create a topic.</summary>
/// <param name="command">The request.</param>
/// <param name="planned">The topic that it asks for, as far as that is checked without the controller's lock.</param>
internal sealed class TopicCreation(CreateTopicCommand command, TopicInfo planned)
{
    public CreateTopicCommand Command => command;

    public TopicInfo Planned => planned;

    public TaskCompletionSource<Result<TopicDescription>> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>
/// The creations that wait for the controller's lock. The first to get it carries out the others too, because a commit costs an fsync, and
/// hosting a new topic takes every node time in proportion to all topics. Thread-safe.
/// </summary>
internal sealed class WaitingCreations(Controller controller)
{
    private const int TogetherMax = 256;

    private readonly Lock _lock = new();
    private readonly List<TopicCreation> _waiting = [];

    /// <param name="creation">The request.</param>
    /// <param name="createAll">Completes requests for topics whose names do not collide. It is called under the controller's lock.</param>
    /// <param name="cancellation">Withdraws the request, unless it has begun.</param>
    public async Task<Result<TopicDescription>> Run(
        TopicCreation creation, Func<List<TopicCreation>, Task> createAll, CancellationToken cancellation)
    {
        lock (_lock)
        {
            _waiting.Add(creation);
        }

        try
        {
            Result<bool> turn = await controller.Run<bool>(cancellation, async () =>
            {
                await CarryOut(TakeWith(creation), createAll);
                return true;
            });
            if (!turn.IsOk && TryWithdraw(creation))
            {
                return turn.Error;
            }
        }
        catch (OperationCanceledException)
        {
            if (TryWithdraw(creation))
            {
                throw;
            }
        }

        return await creation.Done.Task;
    }

    private static async Task CarryOut(List<TopicCreation> creations, Func<List<TopicCreation>, Task> createAll)
    {
        try
        {
            if (creations.Count > 0)
            {
                await createAll(creations);
            }
        }
        catch (Exception e)
        {
            foreach (TopicCreation creation in creations)
            {
                creation.Done.TrySetException(e);
            }
        }
    }

    private bool TryWithdraw(TopicCreation creation)
    {
        lock (_lock)
        {
            return _waiting.Remove(creation);
        }
    }

    /// <summary>Takes a request and others; none if it was taken before.</summary>
    private List<TopicCreation> TakeWith(TopicCreation own)
    {
        lock (_lock)
        {
            if (!_waiting.Contains(own))
            {
                return [];
            }

            List<TopicCreation> taken =
                [.. _waiting.Prepend(own).DistinctBy(each => TopicChecks.Fold(each.Planned.Name)).Take(TogetherMax)];
            _waiting.RemoveAll(taken.Contains);
            return taken;
        }
    }
}
