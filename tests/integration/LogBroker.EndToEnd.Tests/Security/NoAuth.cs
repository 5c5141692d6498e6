using System.Net;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Disabled authentication, for in-process listeners.</summary>
internal static class NoAuth
{
    public static Authenticator Authenticator { get; } = new(new SecurityOptions(), TimeProvider.System, NullLoggerFactory.Instance);

    public static ClientConnection Connection() => new(Authenticator, ListenerKind.Kafka, IPAddress.Loopback);

    public static Caller Caller() => new(Connection(), Identity.Anonymous);
}
