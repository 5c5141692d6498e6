namespace LogBroker.Replication;

/// <summary>Shortens queues after a log truncation.</summary>
public static class QueueExtensions
{
    /// <summary>Keeps only the matching elements, in place and in order.</summary>
    public static void Keep<T>(this Queue<T> queue, Func<T, bool> isKept)
    {
        for (int left = queue.Count; left > 0; left--)
        {
            T item = queue.Dequeue();
            if (isKept(item))
            {
                queue.Enqueue(item);
            }
        }
    }
}
