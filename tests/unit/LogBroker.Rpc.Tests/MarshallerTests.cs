using Grpc.Core;
using LogBroker.Rpc.Server;

namespace LogBroker.Rpc.Tests;

/// <summary>The contract for custom marshallers: sizes, writes in pieces, and exactly one release per message.</summary>
public sealed class MarshallerTests
{
    [Fact]
    public async Task TheRequestOfAUnaryCallIsReleasedOnce()
    {
        var method = TrackedMarshaller.Method(MethodType.Unary);
        await using var server = await TestServer.StartAsync(services: s => s.Unary(method, (request, context) =>
        {
            if (request.Bytes[0] == 1)
            {
                context.Status = new(Grpc.Core.StatusCode.NotFound, "no");
            }

            return Task.FromResult(new TrackedMessage(request.Bytes));
        }));
        foreach (var (bytes, code) in new (byte[], StatusCode)[]
        {
            ([0], StatusCode.OK), ([1], StatusCode.NotFound), ([TrackedMarshaller.Fails + 1], StatusCode.OK),
        })
        {
            var request = new TrackedMessage(bytes);
            using var call = server.Channel.Unary(method, request);
            await Task.WhenAny(call.ResponseAsync);
            Assert.Equal(code, call.GetStatus().StatusCode);
            Assert.Equal(1, request.Releases);
        }
    }

    [Fact]
    public async Task ARequestThatCannotBeWrittenIsReleasedAndThrows()
    {
        var method = TrackedMarshaller.Method(MethodType.Unary);
        await using var server = await TestServer.StartAsync(
            services: s => s.Unary(method, static (request, _) => Task.FromResult(request)),
            channel: new GrpcChannelOptions { SendBytesMax = 10 });
        var fails = new TrackedMessage([TrackedMarshaller.Fails]);
        Assert.Throws<InvalidOperationException>(() => server.Channel.Unary(method, fails));
        var lies = new TrackedMessage([TrackedMarshaller.Lies]);
        Assert.Throws<InvalidOperationException>(() => server.Channel.Unary(method, lies));
        var large = new TrackedMessage(new byte[11]);
        Assert.Equal(StatusCode.ResourceExhausted, Assert.Throws<RpcException>(() => server.Channel.Unary(method, large)).StatusCode);
        Assert.Equal([1, 1, 1], new[] { fails, lies, large }.Select(static m => m.Releases));
    }

    /// <summary>Small messages are written at once, and large ones by the following flush.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(300_000)]
    public async Task AResponseThatCannotBeWrittenAbortsTheCall(int size)
    {
        var method = TrackedMarshaller.Method(MethodType.ServerStreaming);
        var bad = new byte[size];
        bad[0] = TrackedMarshaller.Fails;
        var thrown = new TaskCompletionSource<Exception>();
        await using var server = await TestServer.StartAsync(services: s => s.ServerStreaming(method, async (_, responses, _) =>
        {
            await responses.WriteAsync(new TrackedMessage([1]));
            thrown.SetResult(await Assert.ThrowsAnyAsync<Exception>(() => responses.WriteAsync(new TrackedMessage(bad))));
        }));
        using var call = server.Channel.ServerStreaming(method, new TrackedMessage([]));
        var exception = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            while (await call.ResponseStream.MoveNext())
            {
                Assert.Equal([1], call.ResponseStream.Current.Bytes);
            }
        });
        Assert.Equal(StatusCode.Internal, exception.StatusCode);
        Assert.IsType<InvalidOperationException>(await thrown.Task);
    }

    [Fact]
    public async Task ALargeResponseCanGoOutInPieces()
    {
        var method = TrackedMarshaller.Method(MethodType.ServerStreaming, inPieces: true);
        var bytes = new byte[5_000_000];
        new Random(1).NextBytes(bytes);
        await using var server = await TestServer.StartAsync(
            services: s => s.ServerStreaming(method, async (_, writer, _) =>
            {
                for (var i = 0; i < 3; i++)
                {
                    await writer.WriteAsync(new TrackedMessage(bytes));
                }
            }),
            channel: new GrpcChannelOptions { ReceiveBytesMax = 10_000_000 });
        using var call = server.Channel.ServerStreaming(method, new TrackedMessage([]));
        for (var i = 0; i < 3; i++)
        {
            Assert.True(await call.ResponseStream.MoveNext());
            Assert.Equal(bytes, call.ResponseStream.Current.Bytes);
        }
        Assert.False(await call.ResponseStream.MoveNext());
    }

    [Fact]
    public async Task WritesAfterTheEndReleaseTheirMessages()
    {
        var method = TrackedMarshaller.Method(MethodType.DuplexStreaming);
        await using var server = await TestServer.StartAsync(services: s => s.Duplex(method, static async (requests, _, _) =>
        {
            await requests.MoveNext();
            throw new RpcException(new Status(StatusCode.Aborted, "enough"));
        }));
        using var call = server.Channel.Duplex(method);
        await call.RequestStream.WriteAsync(new TrackedMessage([1]));
        var exception = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext().AsTask());
        Assert.Equal(StatusCode.Aborted, exception.StatusCode);
        var late = new TrackedMessage([2]);
        var write = await Assert.ThrowsAsync<RpcException>(() => call.RequestStream.WriteAsync(late).AsTask());
        Assert.Equal(StatusCode.Aborted, write.StatusCode);
        Assert.Equal(1, late.Releases);
    }

    [Fact]
    public async Task BufferedMessagesAreReadTogether()
    {
        var method = TrackedMarshaller.Method(MethodType.DuplexStreaming);
        await using var server = await TestServer.StartAsync(services: s => s.Duplex(method, static async (requests, responses, _) =>
        {
            var next = requests.MoveNext();
            while (await next)
            {
                var bytes = new List<byte>();
                do
                {
                    bytes.AddRange(requests.Current.Bytes);
                    next = requests.MoveNext();
                }
                while (next.IsCompletedSuccessfully && await next);
                await responses.WriteAsync(new TrackedMessage([.. bytes]));
            }
        }));
        using var call = server.Channel.Duplex(method);
        for (byte i = 0; i < 10; i++)
        {
            await call.RequestStream.WriteAsync(new TrackedMessage([i]), WriteHint.Buffer);
        }

        await call.RequestStream.FlushAsync();
        await call.RequestStream.CompleteAsync();
        var all = new List<byte>();
        var responses = 0;
        while (await call.ResponseStream.MoveNext())
        {
            all.AddRange(call.ResponseStream.Current.Bytes);
            responses++;
        }
        Assert.Equal(Enumerable.Range(0, 10).Select(static i => (byte)i), all);
        Assert.True(responses < 10, $"{responses} reads for 10 messages sent together");
    }

    [Fact]
    public async Task BufferedResponsesAreReadTogether()
    {
        var method = TrackedMarshaller.Method(MethodType.ServerStreaming);
        await using var server = await TestServer.StartAsync(services: s => s.ServerStreaming(method, static async (_, writer, context) =>
        {
            var buffered = new BufferedResponses<TrackedMessage>(writer, context);
            for (byte i = 0; i < 10; i++)
            {
                await buffered.WriteAsync(new TrackedMessage([i]), WriteHint.Buffer);
            }

            await buffered.FlushAsync();
        }));
        using var call = server.Channel.ServerStreaming(method, new TrackedMessage([]));
        Assert.False(call.ResponseStream.TryRead(out _));
        Assert.True(await call.ResponseStream.MoveNext());
        Assert.Equal([0], call.ResponseStream.Current.Bytes);
        for (byte i = 1; i < 10; i++)
        {
            Assert.True(call.ResponseStream.TryRead(out var message));
            Assert.Equal([i], message.Bytes);
        }
        Assert.False(call.ResponseStream.TryRead(out _));
        Assert.False(await call.ResponseStream.MoveNext());
    }
}
