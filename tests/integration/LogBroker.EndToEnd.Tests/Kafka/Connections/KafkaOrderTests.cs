using System.Collections.Concurrent;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Server.Kafka;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The order in which the requests of one Kafka connection start and their responses are sent.</summary>
public sealed class KafkaOrderTests
{
    [Fact]
    public async Task Responses_are_sent_in_request_order_whichever_is_ready_first()
    {
        var ends = new ConcurrentDictionary<string, TaskCompletionSource<IKafkaMessage?>>();
        var handler = new TestHandler((request, call) =>
        {
            call.AllowNext(batches: 1);
            return ends.GetOrAdd(request.GroupId, _ => new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        });
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();
        string[] groups = ["a", "b", "c", "d"];
        foreach (string group in groups)
        {
            await client.SendAsync(new HeartbeatRequest { GroupId = group }, version: 4);
        }

        await Wait.UntilAsync(() => ends.Count == groups.Length);
        Assert.Equal(groups, handler.Begun);
        foreach (string group in Enumerable.Reverse(groups))
        {
            ends[group].SetResult(new HeartbeatResponse { ErrorCode = (short)group[0] });
        }

        foreach (string group in groups)
        {
            Assert.Equal((short)group[0], (await client.ReceiveAsync<HeartbeatResponse>()).ErrorCode);
        }
    }

    [Fact]
    public async Task The_next_request_begins_when_the_previous_one_has_its_response()
    {
        var steps = new ConcurrentQueue<string>();
        var handler = new TestHandler(async (request, _) =>
        {
            steps.Enqueue("begin " + request.GroupId);
            await Task.Yield();
            steps.Enqueue("end " + request.GroupId);
            return new HeartbeatResponse();
        });
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();
        const int Requests = 200;
        for (int i = 0; i < Requests; i++)
        {
            await client.SendAsync(new HeartbeatRequest { GroupId = $"{i}" }, version: 0);
        }

        for (int i = 0; i < Requests; i++)
        {
            await client.ReceiveAsync<HeartbeatResponse>();
        }

        Assert.Equal(Enumerable.Range(0, Requests).SelectMany(i => (string[])[$"begin {i}", $"end {i}"]), steps);
    }

    [Fact]
    [Guarantee("Overload does not stop a broker")]
    public async Task No_request_begins_while_too_many_batches_are_unanswered()
    {
        TaskCompletionSource<IKafkaMessage?> responses = null!;
        var handler = new TestHandler((_, call) =>
        {
            call.AllowNext(UnansweredBatches.CountMax / 4);
            return responses.Task;
        });
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();

        // The second round shows that answered batches no longer count.
        for (int round = 0; round < 2; round++)
        {
            responses = new(TaskCreationOptions.RunContinuationsAsynchronously);
            int begunMax = handler.Begun.Count + 4;
            for (int i = 0; i < 5; i++)
            {
                await client.SendAsync(new HeartbeatRequest(), version: 4);
            }

            await Wait.UntilAsync(() => handler.Begun.Count >= begunMax);
            await server.AssertRespondsAsync();
            Assert.Equal(begunMax, handler.Begun.Count);

            responses.SetResult(new HeartbeatResponse());
            for (int i = 0; i < 5; i++)
            {
                await client.ReceiveAsync<HeartbeatResponse>();
            }

            // This response follows the end of the earlier requests.
            await client.SendAsync(new ApiVersionsRequest(), version: 0);
            await client.ReceiveAsync<ApiVersionsResponse>();
        }
    }

    [Fact]
    public async Task A_request_without_a_response_does_not_block_later_ones()
    {
        var handler = new TestHandler((request, _) =>
            Task.FromResult<IKafkaMessage?>(request.GroupId == "silent" ? null : new HeartbeatResponse { ErrorCode = 25 }));
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();
        await client.SendOneWayAsync(new HeartbeatRequest { GroupId = "silent" }, version: 1);
        await client.SendAsync(new HeartbeatRequest { GroupId = "loud" }, version: 1);
        Assert.Equal(25, (await client.ReceiveAsync<HeartbeatResponse>()).ErrorCode);
        Assert.Equal(["silent", "loud"], handler.Begun);
    }

    [Fact]
    public async Task A_failed_handler_closes_the_connection_after_the_earlier_responses()
    {
        var first = new TaskCompletionSource<IKafkaMessage?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var handler = new TestHandler((request, call) =>
        {
            call.AllowNext(batches: 1);
            return request.GroupId == "good" ? first.Task : throw new InvalidOperationException("a fault of the test");
        });
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();
        await client.SendAsync(new HeartbeatRequest { GroupId = "good" }, version: 4);
        await client.SendAsync(new HeartbeatRequest { GroupId = "bad" }, version: 4);
        await Wait.UntilAsync(() => handler.Begun.Count == 2);
        first.SetResult(new HeartbeatResponse());
        await client.ReceiveAsync<HeartbeatResponse>();
        await Assert.ThrowsAsync<EndOfStreamException>(() => client.ReceiveAsync<HeartbeatResponse>());
        Assert.Single(server.Lines, line => line.Contains("Heartbeat version 4 failed", StringComparison.Ordinal));
        await server.AssertRespondsAsync();
    }

    [Fact]
    public async Task A_stop_finishes_requests_in_flight_and_starts_no_new_ones()
    {
        var first = new TaskCompletionSource<IKafkaMessage?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var stopping = new TaskCompletionSource();
        var handler = new TestHandler((_, call) =>
        {
            call.Stopping.Register(stopping.SetResult);
            return first.Task;
        });
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();
        await client.SendAsync(new HeartbeatRequest { GroupId = "in flight" }, version: 4);
        await client.SendAsync(new HeartbeatRequest { GroupId = "too late" }, version: 4);
        await Wait.UntilAsync(() => handler.Begun.Count == 1);
        Task stop = server.StopAsync(TimeSpan.FromSeconds(30));
        await stopping.Task;
        first.SetResult(new HeartbeatResponse { ErrorCode = 27 });
        Assert.Equal(27, (await client.ReceiveAsync<HeartbeatResponse>()).ErrorCode);
        await Assert.ThrowsAsync<EndOfStreamException>(() => client.ReceiveAsync<HeartbeatResponse>());
        await stop;
        Assert.Equal(["in flight"], handler.Begun);
    }

    [Fact]
    public async Task A_stop_cancels_requests_that_do_not_finish_in_time()
    {
        var handler = new TestHandler(async (_, call) =>
        {
            await Task.Delay(Timeout.Infinite, call.Aborted); // because it must wait until the call is cancelled
            return null;
        });
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();
        await client.SendAsync(new HeartbeatRequest(), version: 4);
        await Wait.UntilAsync(() => handler.Begun.Count == 1);
        await server.StopAsync(TimeSpan.Zero);
        await Assert.ThrowsAsync<EndOfStreamException>(() => client.ReceiveAsync<HeartbeatResponse>());
    }

    [Fact]
    public async Task A_handler_is_notified_when_its_client_disconnects()
    {
        var gone = new TaskCompletionSource();
        var disposed = new TaskCompletionSource();
        var handler = new TestHandler(async (_, call) =>
        {
            call.DisposeAtEnd(new Disposing(disposed.SetResult));
            var over = new TaskCompletionSource();
            await using (call.Aborted.Register(over.SetResult))
            {
                await over.Task;
            }

            gone.SetResult();
            return new HeartbeatResponse();
        });
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        KafkaConnection client = await server.ConnectAsync();
        await client.SendAsync(new HeartbeatRequest(), version: 4);
        await Wait.UntilAsync(() => handler.Begun.Count == 1);
        await client.DisposeAsync();
        await gone.Task.WaitAsync(TimeSpan.FromSeconds(30));
        await disposed.Task.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Empty(server.Lines);
    }

    private sealed class Disposing(Action action) : IDisposable
    {
        public void Dispose() => action();
    }
}
