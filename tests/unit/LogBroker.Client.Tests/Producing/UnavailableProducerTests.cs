using System.Net;
using System.Net.Sockets;
using LogBroker.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>
/// The error at the delivery deadline: <em>unavailable</em> for records that were never sent or always refused, and <em>unknown</em> for
/// those that a broker may have written. All unsent records used to fail with TIMEOUT.
/// </summary>
public sealed class UnavailableProducerTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    /// <summary>A short timeout that suffices for a first record if the client is already connected.</summary>
    private static readonly ProducerOptions ShortTimeout = new() { DeliveryTimeout = TimeSpan.FromSeconds(5), BatchesInFlightMax = 1 };

    private static readonly string InTime = $"within {ShortTimeout.DeliveryTimeout.TotalSeconds} s";

    [Fact]
    public async Task ARecordAlwaysRefusedForLackOfALeaderFailsAsUnavailable()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = cluster.Client();
        await Clients.ConnectAsync(client);
        foreach (FakeBroker node in cluster.Nodes)
        {
            node.Leads = static _ => false;
        }

        LogBrokerException e = await FailsForSureAsync(client, 1);
        Assert.Equal(ErrorCode.NotLeader, e.Reason);
        Assert.StartsWith($"not written to t/0 {InTime}: ", e.Message, StringComparison.Ordinal);
        Assert.True(e.Attempts > 1);
        AssertNotWritten(e, cluster, 1);
    }

    [Fact]
    public async Task WithADeadLeaderAndNoOtherARecordIsNeverSentAndUnavailable()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = cluster.Client();
        await Clients.ConnectAsync(client);
        await using Producer producer = client.CreateProducer(ShortTimeout);
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0));
        cluster.Controller = 2;
        await cluster.Node(1).KillAsync();
        LogBrokerException e = await FailsForSureAsync(producer, 1);
        Assert.IsType<ServerUnreachableException>(e);
        Assert.StartsWith($"not sent to t/0 {InTime}: cannot reach {cluster.Node(1).Address}", e.Message, StringComparison.Ordinal);
        AssertNotWritten(e, cluster, 1);
    }

    [Theory]
    [InlineData(BatchAction.WriteWithoutAck)]
    [InlineData(BatchAction.WriteAndDisconnect)]
    [InlineData(BatchAction.WriteAndReportUnknown)]
    internal async Task AnUnsentRecordAfterOneWithAnUnknownOutcomeFailsAsUnavailable(BatchAction action)
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = cluster.Client();
        await Clients.ConnectAsync(client);
        await using Producer producer = client.CreateProducer(ShortTimeout);

        // An old refusal that was resolved is not reported as the cause of a later failure.
        int refused = 0;
        cluster.Node(1).Leads = _ => Interlocked.Increment(ref refused) > 2;
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0)).AsTask().WaitAsync(WaitLimit);

        // The retry is refused and no new producer epoch is available, so the second record is never sent.
        cluster.Controller = 0;
        cluster.Node(1).Refusal = ErrorCode.NotLeader;
        int seen = cluster.Node(1).BatchesSeen;
        cluster.Node(1).OnBatch = (n, _) => n == seen + 1 ? action : BatchAction.Refuse;
        Task<LogBrokerException> sent = FailsAsync(producer, 1);
        await Wait.UntilAsync(() => cluster.Node(1).BatchesSeen > seen);
        Task<LogBrokerException> waits = FailsAsync(producer, 2);
        Assert.IsType<OutcomeUnknownException>(await sent);
        LogBrokerException e = await waits;
        Assert.StartsWith($"not sent to t/0 {InTime}: ", e.Message, StringComparison.Ordinal);
        if (action == BatchAction.WriteWithoutAck)
        {
            Assert.EndsWith($"{cluster.Node(1).Address} has not acknowledged an earlier batch", e.Message, StringComparison.Ordinal);
        }

        AssertNotWritten(e, cluster, 2);
    }

    [Fact]
    public async Task WithoutAControllerTheFirstRecordIsUnavailable()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.Controller = 0;
        await using LogBrokerClient client = cluster.Client();
        await using Producer producer = client.CreateProducer(ShortTimeout);
        LogBrokerException e = await FailsAsync(producer, 0);
        Assert.Equal($"not sent to t/0 {InTime}: no controller has given the producer an id", e.Message);
        AssertNotWritten(e, cluster, 0);
    }

    [Fact]
    public async Task AFullControllerDiskIsReportedAsTheReasonForAMissingProducerId()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.Node(1).ProducerIdRefusal = ErrorCode.DiskFull;
        await using LogBrokerClient client = cluster.Client();
        await using Producer producer = client.CreateProducer(ShortTimeout);
        LogBrokerException e = await FailsAsync(producer, 0);
        Assert.Equal((ErrorCode.DiskFull, $"not sent to t/0 {InTime}: no producer id: DiskFull"), (e.Reason, e.Message));
    }

    [Fact]
    public async Task ATimeoutErrorFromTheBrokerIsADefiniteFailure()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = cluster.Client();
        string known = await Clients.ConnectAsync(client);
        cluster.Node(1).Refusal = ErrorCode.Timeout;
        cluster.Node(1).OnBatch = static (_, _) => BatchAction.Refuse;
        LogBrokerException e = await FailsForSureAsync(client, 0);
        Assert.Equal(ErrorCode.Timeout, e.Reason);
        Assert.Equal([known], cluster.Node(1).Partition("t").Values());
    }

    /// <summary>Regression: a stream closed after it was chosen for a batch. That counted as an attempt, and the batch as sent.</summary>
    [Fact]
    public async Task ABatchThatNoStreamAcceptedCountsAsUnsent()
    {
        var clock = new FakeTimeProvider();
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker, clock);
        await using Producer owner = client.CreateProducer(ShortTimeout with { EnableIdempotence = false });
        ProducerCore core = owner.Core;

        // The producer's own sender is stuck connecting, and this sender replaces it.
        using var deaf = new TcpListener(IPAddress.Loopback, 0);
        deaf.Start();
        string server = deaf.LocalEndpoint.ToString()!;
        broker.LeaderOf = _ => (2, server, 1);
        await client.Metadata.RefreshAsync("t", CancellationToken.None);
        var sender = new NodeSender(core, server, CancellationToken.None);
        var partition = new PartitionQueue(core, new TopicQueue(core, "t"), 0);
        LogBrokerException? failure = null;
        DeliveryCallback callback = (_, in _, error) => failure = error;
        partition.Append(ProducerFaultTests.Record(0, 0), 0, new Delivery(callback, null), clock.GetTimestamp(), 0, out _);
        partition.AssignTo(sender);
        Assert.Equal(TakeOutcome.Batch, partition.TryTake(sender, 1, out OutgoingBatch? batch, out int attempt, out _));
        partition.OnUnsent(batch!, attempt, new ServerUnreachableException("the stream ended"));
        core.Batches.Release(batch!);
        clock.Advance(ShortTimeout.DeliveryTimeout);
        partition.Sweep();
        Assert.Equal($"not sent to t/0 {InTime}: the stream ended", failure?.Message);
        await sender.CloseAsync();
    }

    private static async Task<LogBrokerException> FailsAsync(Producer producer, int number) =>
        await Assert.ThrowsAnyAsync<LogBrokerException>(
            () => producer.ProduceAsync("t", ProducerFaultTests.Record(number, 0)).AsTask().WaitAsync(WaitLimit));

    private static async Task<LogBrokerException> FailsForSureAsync(LogBrokerClient client, int number)
    {
        await using Producer producer = client.CreateProducer(ShortTimeout);
        return await FailsForSureAsync(producer, number);
    }

    /// <summary>
    /// Produces until a record fails definitely. Tries again if an attempt was in flight at the timeout or when the broker stopped.
    /// </summary>
    internal static async Task<LogBrokerException> FailsForSureAsync(Producer producer, int number)
    {
        for (int tries = 1; ; tries++)
        {
            LogBrokerException e = await FailsAsync(producer, number);
            if (e is not OutcomeUnknownException || tries == 10)
            {
                return e;
            }
        }
    }

    private static void AssertNotWritten(LogBrokerException e, FakeCluster cluster, int number)
    {
        Assert.True(e is ServerUnreachableException || ErrorCatalogue.Get(e.Reason).Exit == ExitCode.Unavailable, e.ToString());
        Assert.True(e.IsRetriable);
        Assert.Equal(("t", 0), (e.Topic, e.Partition));
        Assert.DoesNotContain(ProducerFaultTests.Text(number), cluster.Node(1).Partition("t").Values());
    }
}
