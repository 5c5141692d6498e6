namespace LogBroker.Server.Security;

/// <summary>A named listener. As in Kafka, its clients get each node's address for the listener of that name. Immutable.</summary>
/// <param name="Name">Its name, in lower case.</param>
/// <param name="Security">How it encrypts and authenticates.</param>
public sealed record Listener(string Name, SecurityProtocol Security)
{
    /// <summary>The name of the listener of Listen:Grpc, Listen:Kafka and Listen:Http.</summary>
    public const string DefaultName = "default";

    public bool IsDefault => Name == DefaultName;
}
