using LogBroker.Protocol;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Cluster.Tests;

/// <summary>An empty node joins a cluster.</summary>
public sealed class JoinTests
{
    /// <summary>
    /// A node that was offered its cluster while it started opened the metadata log twice, and hosted a replica that no message reached.
    /// </summary>
    [Fact]
    public async Task A_node_that_joins_while_it_starts_opens_the_metadata_once()
    {
        var machine = new SimMachine();
        var settings = new BrokerSettings
        {
            DataDirectory = "/data",
            NodeId = new NodeId(2),
            DiskHeadroomBytes = 0,
            Cluster = new ClusterSettings
            {
                Nodes = [.. Enumerable.Range(1, 3).Select(n => new ClusterNode(new NodeId(n), $"127.0.0.1:{7000 + n}"))],
                ClientAddress = () => "127.0.0.1:8002",
                TickMs = 10,
            },
        };
        var cluster = new EagerCluster();
        var around = new BrokerDependencies(
            settings, new SimDisk(machine), new SimStateStore(machine), TimeProvider.System, NullLoggerFactory.Instance,
            new RecordedFailure(), cluster);
        Result<Broker> opened = await BrokerStart.Open(around, isPumped: false, null, CancellationToken.None);
        Assert.True(opened.IsOk, opened.Error?.ToString());
        await using Broker broker = opened.Value;
        Assert.Empty(broker.Hosted.Replicas); // the join is still running
        cluster.MayContinue.Set();
        using var timeout = new CancellationTokenSource(EagerCluster.WaitMax);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        while (!broker.Hosted.Replicas.Any())
        {
            await timer.WaitForNextTickAsync(timeout.Token);
        }

        Assert.Equal(0, Assert.Single(broker.Hosted.Replicas).Number);
    }

    /// <summary>
    /// Offers its cluster to a starting node. The join begins before startup continues, and blocks until the test releases it.
    /// </summary>
    private sealed class EagerCluster : IPeerTransport
    {
        public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

        private readonly ManualResetEventSlim _joined = new();

        public ManualResetEventSlim MayContinue { get; } = new();

        public void Start(PeerIdentity self, ClusterId? cluster, IPeerReceiver receiver)
        {
            BootstrapVoter[] voters =
                [.. Enumerable.Range(1, 3).Select(n => new BootstrapVoter(new NodeId(n), new DirectoryId(Guid.NewGuid())))];
            var from = new PeerIdentity(new NodeId(1), voters[0].Directory, new BootId(Guid.NewGuid()));
            receiver.Received(from, new ClusterOffered(new ClusterId(Guid.NewGuid()), voters));
            Assert.True(_joined.Wait(WaitMax));
        }

        public void Joined(ClusterId cluster)
        {
            _joined.Set();
            MayContinue.Wait(WaitMax);
        }

        public void SetPeers(PeerList peers)
        {
        }

        public void Probe(string address)
        {
        }

        public void Require(ClusterFeature feature)
        {
        }

        public void Send(NodeId to, PeerMessage message) => (message as PartitionMessage)?.Entries?.Dispose();

        public long QueuedBytes(NodeId to) => 0;

        public ValueTask DisposeAsync()
        {
            _joined.Dispose();
            MayContinue.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
