using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>The node that serves the console and the record routes. They read everything else as an ordinary client.</summary>
public interface IConsoleHost
{
    /// <summary>The node id.</summary>
    int NodeId { get; }

    /// <summary>The node's version.</summary>
    string Version { get; }

    /// <summary>The authentication methods; empty when authentication is off.</summary>
    IReadOnlyList<string> Methods { get; }

    /// <summary>The topic settings that a description lacks until they are set, with their defaults.</summary>
    IEnumerable<(string Key, string Value, string Documentation)> OptionalTopicSettings { get; }

    /// <summary>True if the node's configuration names a user as a super user.</summary>
    bool IsSuperUser(string user);

    /// <summary>Returns the node's gRPC endpoint; null while the node is starting.</summary>
    NodeEndpoint? FindEndpoint();

    /// <summary>Checks an <c>authorization</c> header as if it had come with the request: attempts are throttled and audited.</summary>
    Task<Result<IConsoleUser>> SignInAsync(HttpContext request, string authorization);

    /// <summary>Authenticates a request by its own header or certificate, and applies the quotas of its address.</summary>
    Task<Result<IConsoleUser>> AuthenticateAsync(HttpContext request);

    /// <summary>True if the request came with a trusted client certificate.</summary>
    bool HasCertificate(HttpContext request);
}

/// <summary>An authenticated user.</summary>
public interface IConsoleUser
{
    /// <summary>The user's name.</summary>
    string Name { get; }

    /// <summary>The user's permissions.</summary>
    IUserAccess Access { get; }

    /// <summary>Revalidates the user's credentials. Returns the reason to end the session, or null.</summary>
    BrokerError? Revalidate();

    /// <summary>The same for callers with the same credentials and address, who may share a session.</summary>
    string Key { get; }

    /// <summary>False if the request comes from another address than the user's, and an ACL of the user names a host.</summary>
    bool MayCallFrom(HttpContext request);

    /// <summary>Lets this node call others on the user's behalf. Null on a node without authentication.</summary>
    IForwardedCaller? Forward();
}

/// <summary>The credentials with which a node calls on a user's behalf. They are valid until this is disposed of.</summary>
public interface IForwardedCaller : IDisposable
{
    /// <summary>The <c>authorization</c> header of the next call.</summary>
    string Authorization { get; }
}

/// <summary>How the console reaches its own node.</summary>
/// <param name="Advertised">The advertised address.</param>
/// <param name="Direct">The address that the console connects to instead of the advertised one.</param>
/// <param name="UsesTls">True when the port needs TLS.</param>
/// <param name="AuthorityFile">The CA certificates to trust; null for the system's.</param>
public sealed record NodeEndpoint(string Advertised, string Direct, bool UsesTls, string? AuthorityFile)
{
    /// <summary>The address that the node advertises to Kafka clients; empty if it serves none.</summary>
    public string Kafka { get; init; } = "";

    /// <summary>The <c>security.protocol</c> of that address.</summary>
    public string KafkaProtocol { get; init; } = "";

    /// <summary>Opens a connection for unary calls inside the process, which the caller disposes of. Null if they use the port.</summary>
    public Func<HttpMessageInvoker>? ConnectInProcess { get; init; }

    /// <summary>
    /// Returns what the node's metadata response would now say about a topic; null if it cannot tell. It checks no permission, so use it
    /// only to validate a cached response.
    /// </summary>
    public Func<string, TopicShape?> FindTopic { get; init; } = static _ => null;
}

/// <summary>The parts of a topic's metadata that decide which records it accepts and where they go.</summary>
public readonly record struct TopicShape(string TopicId, int PartitionCount, int MessageBytesMax);
