using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>The deletions of records that wait for their start to be stored (A14 in docs/internals/archive.md). Thread-safe.</summary>
internal sealed class StartRequests
{
    private readonly List<(Offset Start, TaskCompletionSource Done)> _waiting = [];

    public Task Add(Offset start)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_waiting)
        {
            _waiting.Add((start, done));
        }

        return done.Task;
    }

    /// <summary>Gives up a request.</summary>
    public void Remove(Task request)
    {
        lock (_waiting)
        {
            _waiting.RemoveAll(waiting => waiting.Done.Task == request);
        }
    }

    /// <summary>The highest requested start that is not above a limit, or null.</summary>
    public Offset? Highest(Offset limit)
    {
        lock (_waiting)
        {
            return _waiting.Count == 0 ? null : _waiting.Where(waiting => waiting.Start <= limit).Max(waiting => (Offset?)waiting.Start);
        }
    }

    /// <summary>Completes the requests up to a start.</summary>
    public void Complete(Offset start)
    {
        lock (_waiting)
        {
            _waiting.RemoveAll(waiting => waiting.Start <= start && waiting.Done.TrySetResult());
        }
    }
}
