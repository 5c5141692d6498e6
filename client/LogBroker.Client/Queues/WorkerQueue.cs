namespace LogBroker.Client;

/// <summary>One of the queues of a worker that reads several, in order of priority.</summary>
/// <param name="Name">The queue.</param>
public sealed record WorkerQueue(string Name)
{
    /// <summary>
    /// The one topic to read. The worker then creates a missing queue, and adds the topic to one that does not read it yet. Default null:
    /// all topics of a queue that exists.
    /// </summary>
    public string? Topic { get; init; }

    /// <summary>The <see cref="HandlerOptions.Filter"/> of this queue alone. Default null: that of the options.</summary>
    public string? Filter { get; init; }

    internal HandlerOptions OptionsFrom(HandlerOptions shared) =>
        shared with { Filter = Check.OneFilter(Filter, shared.Filter, $"the Filter of queue {Name} and that of the handler") };
}
