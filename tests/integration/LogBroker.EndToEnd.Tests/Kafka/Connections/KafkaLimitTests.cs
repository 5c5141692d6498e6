using System.Buffers;
using System.Net.Sockets;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Server.Kafka;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The connection, memory and time limits for Kafka clients.</summary>
public sealed class KafkaLimitTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task One_connection_too_many_is_closed_at_once()
    {
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(options => options with { ConnectionsMax = 1 });
        await using (KafkaConnection first = await server.ConnectAsync())
        {
            await first.RequestAsync<ApiVersionsResponse>(new ApiVersionsRequest(), version: 0);
            await using KafkaConnection second = await server.ConnectAsync();
            Assert.Null(await second.ReceiveFrameAsync());
            Assert.Contains("Limits:MaxConnections", Assert.Single(server.Lines));
        }

        await Wait.UntilAsync(async () =>
        {
            await using KafkaConnection next = await server.ConnectAsync();
            try
            {
                await next.SendAsync(new ApiVersionsRequest(), version: 0);
                return await next.ReceiveFrameAsync() is not null;
            }
            catch (SocketException)
            {
                return false;
            }
        });
    }

    [Fact]
    public async Task An_idle_connection_is_closed_without_a_log_line()
    {
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(options => options with { IdleTimeout = Short });
        await using KafkaConnection client = await server.ConnectAsync();
        Assert.Null(await client.ReceiveFrameAsync());
        Assert.Empty(server.Lines);
    }

    [Fact]
    public async Task A_connection_that_waits_for_a_response_is_not_idle()
    {
        var response = new TaskCompletionSource<IKafkaMessage?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var handler = new TestHandler((_, _) => response.Task);
        var time = new FakeTimeProvider();
        await using TestKafkaServer server =
            await TestKafkaServer.StartAsync(options => options with { IdleTimeout = Short, Time = time }, handler);
        await using KafkaConnection waiting = await server.ConnectAsync();
        await waiting.SendAsync(new HeartbeatRequest(), version: 0);
        await Wait.UntilAsync(() => handler.Begun.Count == 1);

        // The idle check that closes this connection also examines the other one.
        await using KafkaConnection idle = await server.ConnectAsync();
        Task<byte[]?> closed = idle.ReceiveFrameAsync();
        await Wait.UntilAsync(() =>
        {
            time.Advance(2 * Short);
            return closed.IsCompleted;
        });
        Assert.Null(await closed);
        response.SetResult(new HeartbeatResponse { ErrorCode = 27 });
        Assert.Equal(27, (await waiting.ReceiveAsync<HeartbeatResponse>()).ErrorCode);
    }

    [Fact]
    public async Task A_partial_request_times_out()
    {
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(options => options with { ReadTimeout = Short });
        await using KafkaConnection client = await server.ConnectAsync();
        await client.SendBytesAsync(new byte[] { 0, 0, 0, 100, 0, 18 });
        Assert.Null(await client.ReceiveFrameAsync());
        Assert.Contains("stalled in the middle of a request", Assert.Single(server.Lines));
    }

    [Fact]
    public async Task A_client_that_does_not_read_is_closed_and_does_not_block_others()
    {
        var large = new FetchResponse
        {
            Responses =
            [
                new FetchResponse.FetchableTopicResponse
                {
                    Topic = "large",
                    Partitions =
                    [
                        new FetchResponse.PartitionData
                        {
                            Records = new KafkaRecords(new ReadOnlySequence<byte>(new byte[32 * 1024 * 1024])),
                        },
                    ],
                },
            ],
        };
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(
            options => options with { WriteTimeout = Short }, new TestFetchHandler((_, _) => large));
        await using KafkaConnection client = await server.ConnectAsync();
        await client.SendAsync(new FetchRequest(), version: 4);
        await server.AssertRespondsAsync();
        await Wait.UntilAsync(() => server.Lines.Any(line => line.Contains("read nothing of its response", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Over_the_memory_limit_large_requests_wait_and_small_ones_pass()
    {
        const int Bytes = 100_000;
        var responses = new TaskCompletionSource<IKafkaMessage?>(TaskCreationOptions.RunContinuationsAsynchronously);
        int held = 0;
        var produce = new TestProduceHandler((_, _) =>
        {
            Interlocked.Increment(ref held);
            return responses.Task;
        });
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(
            options => options with { RequestsBytesMax = Bytes + (Bytes / 2) }, produce, TestKafkaServer.Echo());
        var request = new ProduceRequest { TransactionalId = new string('x', 30_000), TopicData = [Records(Bytes - 40_000)] };
        await using KafkaConnection first = await server.ConnectAsync();
        await first.SendAsync(request, version: 3);
        await Wait.UntilAsync(() => held == 1);
        await using KafkaConnection second = await server.ConnectAsync();
        await second.SendAsync(request, version: 3);
        await using KafkaConnection small = await server.ConnectAsync();
        for (int i = 0; i < 100; i++)
        {
            await small.RequestAsync<HeartbeatResponse>(new HeartbeatRequest(), version: 0);
        }

        Assert.Equal(1, held);
        responses.SetResult(new ProduceResponse());
        await first.ReceiveAsync<ProduceResponse>();
        await second.ReceiveAsync<ProduceResponse>();
        Assert.Equal(2, held);
    }

    /// <summary>Three clients on a slow link announced large requests, and no other request above 16 KiB was read any more.</summary>
    [Fact]
    [Guarantee("Overload does not stop a broker")]
    public async Task A_slow_request_is_closed_when_another_waits_for_its_memory()
    {
        const int Bytes = 1 << 20;
        var time = new FakeTimeProvider();
        var capacity = new KafkaCapacity(Bytes);
        var produce = new TestProduceHandler((_, _) => Task.FromResult<IKafkaMessage?>(new ProduceResponse()));
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(
            options => options with { Capacity = capacity, Time = time }, produce);

        // The test holds the memory first, to see that the slow request is next in line.
        await capacity.Budget.ReserveAsync(Bytes);
        await using KafkaConnection slow = await server.ConnectAsync();
        await slow.SendBytesAsync(new byte[] { 0, 0x10, 0, 0, 0, 0 }); // the first two bytes of 1 MiB
        await Wait.UntilAsync(() => capacity.Budget.HasWaiters);
        capacity.Budget.Return(Bytes);

        await using KafkaConnection other = await server.ConnectAsync();
        Task<ProduceResponse> response = other.RequestAsync<ProduceResponse>(new ProduceRequest { TopicData = [Records(20_000)] }, 3);
        await Wait.UntilAsync(() => capacity.Budget.HasWaiters);
        DateTimeOffset beforeStallTimeout = time.GetUtcNow().AddSeconds(29);
        await Wait.UntilAsync(() =>
        {
            if (time.GetUtcNow() < beforeStallTimeout)
            {
                time.Advance(TimeSpan.FromMilliseconds(100));
            }

            return response.IsCompleted;
        });
        await response;
        Assert.Null(await slow.ReceiveFrameAsync());
        Assert.Contains("arrives too slowly", Assert.Single(server.Lines));
    }

    private static ProduceRequest.TopicProduceData Records(int bytes) => new()
    {
        Name = "t",
        PartitionData =
        [
            new ProduceRequest.PartitionProduceData
            {
                Records = new KafkaRecords(new ReadOnlySequence<byte>(new byte[bytes])),
            },
        ],
    };
}
