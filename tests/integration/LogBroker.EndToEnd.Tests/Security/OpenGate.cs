using System.Net;
using LogBroker.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>For doors in this process that ask nobody who they are.</summary>
internal static class OpenGate
{
    public static Gatekeeper Gate { get; } = new(new SecurityOptions(), TimeProvider.System, NullLoggerFactory.Instance);

    public static Visit Visit() => new(Gate, Door.Kafka, IPAddress.Loopback);

    public static Caller Caller() => new(Visit(), Identity.Anonymous);
}
