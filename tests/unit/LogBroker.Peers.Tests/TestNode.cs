using System.Collections.Concurrent;
using System.Net;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Peers;
using LogBroker.Server.Security;
using LogBroker.Testing;

namespace LogBroker.Peers.Tests;

/// <summary>A node's transport in this process, with its recorded events and log.</summary>
internal sealed class TestNode : IAsyncDisposable
{
    public static readonly PeerSecret Secret = PeerSecret.Of("a secret of the tests"u8);

    /// <summary>Held to the end of the process: a node may never start, and others dial it as long as they live.</summary>
    private static readonly ConcurrentBag<HeldPorts> Ports = [];

    private TestNode(GrpcPeerTransport transport, RecordingLog log, PeerIdentity self)
    {
        Transport = transport;
        Log = log;
        Self = self;
    }

    public GrpcPeerTransport Transport { get; }

    public RecordingReceiver Receiver { get; } = new();

    public RecordingLog Log { get; }

    public PeerIdentity Self { get; }

    public string Address => Transport.BoundEndPoints[0].ToString();

    /// <summary>Creates nodes with reserved addresses.</summary>
    public static ClusterNode[] Nodes(int count)
    {
        var ports = new HeldPorts(count);
        Ports.Add(ports);
        return [.. ports.Numbers.Select((port, i) => new ClusterNode(new NodeId(i + 1), $"127.0.0.1:{port}"))];
    }

    public static PeerIdentity Identity(int node) =>
        new(new NodeId(node), new DirectoryId(Guid.NewGuid()), new BootId(Guid.NewGuid()));

    public static PeerTransportSettings Settings(ClusterNode[] nodes, int node) => new()
    {
        Self = new NodeId(node),
        Nodes = nodes,
        EndPoints = [IPEndPoint.Parse(nodes[node - 1].PeerAddress)],
        Secret = Secret,
        LogPeriod = TimeSpan.FromMinutes(10), // each line once in a test
    };

    /// <summary>Starts a node.</summary>
    public static async Task<TestNode> StartAsync(
        ClusterNode[] nodes,
        int node,
        Func<PeerTransportSettings, PeerTransportSettings>? change = null,
        PeerIdentity? self = null,
        ClusterId? cluster = null)
    {
        var settings = Settings(nodes, node);
        var log = new RecordingLog();
        var started = new TestNode(new GrpcPeerTransport(change?.Invoke(settings) ?? settings, log), log, self ?? Identity(node));
        await started.Transport.ListenAsync();
        started.Transport.Start(started.Self, cluster, started.Receiver);
        return started;
    }

    /// <summary>Two nodes with both links up.</summary>
    public static async Task<(TestNode One, TestNode Two)> PairAsync(Func<PeerTransportSettings, PeerTransportSettings>? change = null)
    {
        var nodes = Nodes(2);
        var one = await StartAsync(nodes, 1, change);
        var two = await StartAsync(nodes, 2, change);
        await one.Receiver.WaitAsync<LinkUpEvent>(2);
        await two.Receiver.WaitAsync<LinkUpEvent>(2);
        return (one, two);
    }

    public void Send(int to, PeerMessage message) => Transport.Send(new NodeId(to), message);

    public ValueTask DisposeAsync() => Transport.DisposeAsync();
}
