using System.Net;
using BenchmarkDotNet.Attributes;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Microbench;

/// <summary>The cost of the permission check per batch or fetched partition, and of a connection's first check.</summary>
[MemoryDiagnoser]
public class AuthorisationBenchmarks : IAccess
{
    private const string Topic = "orders-7.europe";

    private Caller _caller = null!;

    [Params(10, 100_000)]
    public int Rules { get; set; }

    public AccessState State { get; private set; } = AccessState.Empty;

    public bool IsKnown => true;

    [GlobalSetup]
    public void Setup()
    {
        var rule = new AccessRule("User:shop", AccessOperation.Write, AccessResource.Topic, "") { Pattern = AccessPattern.Prefixed };
        State = State.With(Enumerable.Range(0, Rules).Select(i => new AccessChange.OfRule(rule with { Name = $"orders-{i}." }, true)));
        var options = new SecurityOptions { Methods = [Identity.ByCertificate], DataDirectory = "none" };
        var gate = new Authenticator(options, TimeProvider.System, NullLoggerFactory.Instance);
        gate.Open(this);
        _caller = new Caller(
            new ClientConnection(gate, ListenerKind.Kafka, IPAddress.Loopback), new Identity("shop", Identity.ByCertificate));
    }

    [Benchmark]
    public BrokerError? Again() => _caller.CheckTopic(AccessOperation.Write, Topic);

    [Benchmark]
    public int First() => State.Rules.OperationsOn(_caller.Principals, IPAddress.Loopback, AccessResource.Topic, Topic);

    public Task<Result<AccessChange[]>> Change(Func<AccessState, IEnumerable<AccessChange>> plan, CancellationToken cancellation) =>
        throw new NotSupportedException();
}
