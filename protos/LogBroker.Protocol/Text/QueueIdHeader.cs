namespace LogBroker.Protocol;

/// <summary>Tells a queue's dead letters from those of an earlier queue of its name (Q30 in docs/internals/queues.md).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class QueueIdHeader
{
    /// <summary>The key of the header. Its value is the queue's setting <see cref="NewQueueSettings.IdKey"/>, which may be empty.</summary>
    public const string Key = "dead-letter.queue.id";
}
