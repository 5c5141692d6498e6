namespace LogBroker.Client;

/// <summary>A change of a queue's topics and settings. It takes effect as a whole or not at all.</summary>
public sealed record QueueUpdate
{
    /// <summary>Topics to read from now on. They must exist.</summary>
    public IReadOnlyCollection<string> AddTopics { get; init; } = [];

    /// <summary>Topics to stop reading. Their state is forgotten.</summary>
    public IReadOnlyCollection<string> RemoveTopics { get; init; } = [];

    /// <summary>New values by key.</summary>
    public IReadOnlyDictionary<string, string> Set { get; init; } = new Dictionary<string, string>();

    /// <summary>Keys that go back to Kafka's default, which may differ from the value that a new queue gets.</summary>
    public IReadOnlyCollection<string> Unset { get; init; } = [];
}
