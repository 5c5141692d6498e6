namespace LogBroker.Replication;

/// <summary>
/// Waits for several tasks, or with a timeout, using plain awaits, so that continuations stay in the caller's context. The framework's
/// combinators complete on pool threads, which a simulation must not use.
/// </summary>
public static class Waiting
{
    /// <summary>Awaits the tasks in order. The first failure hides any later ones.</summary>
    public static async Task All(IReadOnlyList<Task> tasks)
    {
        foreach (Task task in tasks)
        {
            await task;
        }
    }

    /// <summary>All results, in order.</summary>
    public static async Task<T[]> All<T>(IReadOnlyList<Task<T>> tasks)
    {
        var results = new T[tasks.Count];
        for (int i = 0; i < results.Length; i++)
        {
            results[i] = await tasks[i];
        }

        return results;
    }

    /// <summary>Returns true if the task completed in time, successfully or not.</summary>
    public static async Task<bool> InTime(Task task, TimeSpan limit, TimeProvider time)
    {
        var ended = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        using ITimer timer = time.CreateTimer(
            static e => ((TaskCompletionSource<bool>)e!).TrySetResult(false), ended, limit, Timeout.InfiniteTimeSpan);
        _ = Watch(task, ended);
        return await ended.Task;
    }

    private static async Task Watch(Task task, TaskCompletionSource<bool> ended)
    {
        try
        {
            await task;
        }
        catch (Exception)
        {
            // The caller inspects the task itself.
        }

        ended.TrySetResult(true);
    }
}
