using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;

namespace LogBroker.WebConsole;

/// <summary>The node that serves the console. All else the console learns as a client does.</summary>
public interface IConsoleHost
{
    /// <summary>The number of the node.</summary>
    int NodeId { get; }

    /// <summary>Its version.</summary>
    string Version { get; }

    /// <summary>How clients may prove who they are; empty when they need not.</summary>
    IReadOnlyList<string> Methods { get; }

    /// <summary>Its gRPC port; null while it starts.</summary>
    NodeEndpoint? FindEndpoint();

    /// <summary>Checks an <c>authorization</c> header as if it had come with the request: attempts are slowed down and audited.</summary>
    Task<Result<IConsoleUser>> SignInAsync(HttpContext request, string authorization);
}

/// <summary>Somebody who has signed in.</summary>
public interface IConsoleUser
{
    /// <summary>The user's name.</summary>
    string Name { get; }

    /// <summary>Why the user may not go on, or null.</summary>
    BrokerError? Review();
}

/// <summary>How the console reaches its own node.</summary>
/// <param name="Advertised">The address that clients are told.</param>
/// <param name="Direct">The address to connect to in its place.</param>
/// <param name="UsesTls">True when the port needs TLS.</param>
/// <param name="AuthorityFile">Whom to trust then; null for the authorities of the system.</param>
public sealed record NodeEndpoint(string Advertised, string Direct, bool UsesTls, string? AuthorityFile);
