using System.Net;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Disabled authentication, for in-process listeners.</summary>
internal static class OpenGate
{
    public static Authenticator Gate { get; } = new(new SecurityOptions(), TimeProvider.System, NullLoggerFactory.Instance);

    public static ClientConnection Visit() => new(Gate, ListenerKind.Kafka, IPAddress.Loopback);

    public static Caller Caller() => new(Visit(), Identity.Anonymous);
}
