using System.Collections.Concurrent;

namespace LogBroker.Simulator;

/// <summary>Runs seeds on several threads. A seed stays on one thread, because its simulated processes belong to that thread.</summary>
internal static class ParallelSeeds
{
    /// <summary>
    /// Returns the results in the order of the seeds, each as soon as it and all earlier ones are known. A seed's exception is thrown in
    /// place of its result. If the caller stops early, the running seeds finish and no other begins.
    /// </summary>
    public static IEnumerable<T> Run<T>(ulong first, ulong count, int threads, Func<ulong, T> runSeed)
    {
        var results = new ConcurrentDictionary<ulong, TaskCompletionSource<T>>();
        ulong begun = 0;
        bool isStopped = false;

        TaskCompletionSource<T> ResultOf(ulong index) => results.GetOrAdd(index, _ => new TaskCompletionSource<T>());

        void Work()
        {
            while (!Volatile.Read(ref isStopped))
            {
                ulong index = Interlocked.Increment(ref begun) - 1;
                if (index >= count)
                {
                    return;
                }

                try
                {
                    ResultOf(index).SetResult(runSeed(first + index));
                }
                catch (Exception e)
                {
                    ResultOf(index).SetException(e);
                }
            }
        }

        var workers = new Thread[Math.Min((ulong)threads, count)];
        for (int i = 0; i < workers.Length; i++)
        {
            workers[i] = new Thread(Work) { IsBackground = true, Name = "seeds" };
            workers[i].Start();
        }

        try
        {
            for (ulong index = 0; index < count; index++)
            {
                T result = ResultOf(index).Task.GetAwaiter().GetResult();
                results.TryRemove(index, out _);
                yield return result;
            }
        }
        finally
        {
            Volatile.Write(ref isStopped, true);
            foreach (Thread worker in workers)
            {
                worker.Join();
            }
        }
    }
}
