namespace LogBroker.Client;

/// <summary>The result of <see cref="ClusterAdmin.ListClientsAsync"/>.</summary>
/// <param name="Clients">In order of user and client id.</param>
/// <param name="UnreachableNodeIds">The nodes that did not respond. Their clients are missing.</param>
/// <param name="IsOnlyOwn">True if the caller lacks Describe on the cluster, and so got only the clients of its own user.</param>
public sealed record TopicClients(IReadOnlyList<TopicClient> Clients, IReadOnlyList<int> UnreachableNodeIds, bool IsOnlyOwn);

/// <summary>The connections of one user and client id that use a topic. Rates cover the last 30 to 60 seconds.</summary>
/// <param name="User">The user.</param>
/// <param name="ClientId">The id that the client chose.</param>
/// <param name="Protocol">"grpc" or "kafka".</param>
public sealed record TopicClient(string User, string ClientId, string Protocol)
{
    /// <summary>True if it has written to the topic.</summary>
    public bool Writes { get; init; }

    /// <summary>True if it was sent records of the topic, also as the worker of a queue.</summary>
    public bool Reads { get; init; }

    /// <summary>The rate of its writes.</summary>
    public double BytesWrittenPerSecond { get; init; }

    /// <summary>The rate of its reads.</summary>
    public double BytesReadPerSecond { get; init; }

    /// <summary>0 if it has disconnected.</summary>
    public int OpenConnections { get; init; }

    /// <summary>The IP addresses that it connects from.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>The nodes that it uses the topic on.</summary>
    public IReadOnlyList<int> NodeIds { get; init; } = [];
}
