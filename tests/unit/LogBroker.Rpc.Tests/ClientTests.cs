using LogBroker.Rpc.Tests.Interop;
using LogBroker.Testing;

namespace LogBroker.Rpc.Tests;

/// <summary>The client against servers that are faulty, slow or unreachable.</summary>
public sealed class ClientTests
{
    private static readonly byte[] EmptyMessage = [0, 0, 0, 0, 0];

    [Theory]
    [InlineData(400, StatusCode.Internal)]
    [InlineData(401, StatusCode.Unauthenticated)]
    [InlineData(403, StatusCode.PermissionDenied)]
    [InlineData(404, StatusCode.Unimplemented)]
    [InlineData(418, StatusCode.Unknown)]
    [InlineData(429, StatusCode.Unavailable)]
    [InlineData(502, StatusCode.Unavailable)]
    [InlineData(503, StatusCode.Unavailable)]
    [InlineData(504, StatusCode.Unavailable)]
    public async Task HttpStatusesBecomeStatuses(int http, StatusCode code) => await AssertFailsAsync(code, context =>
    {
        context.Response.StatusCode = http;
        return Task.CompletedTask;
    });

    [Theory]
    [InlineData(0x0, StatusCode.Unavailable)]
    [InlineData(0x1, StatusCode.Unavailable)]
    [InlineData(0x2, StatusCode.Internal)]
    [InlineData(0x8, StatusCode.Cancelled)]
    [InlineData(0xb, StatusCode.ResourceExhausted)]
    [InlineData(0xc, StatusCode.PermissionDenied)]
    public async Task ResetsBecomeStatuses(int error, StatusCode code) => await AssertFailsAsync(code, context =>
    {
        FakeServer.Reset(context, error);
        return Task.CompletedTask;
    });

    [Fact]
    public async Task AnotherContentTypeIsRefused()
    {
        var exception = await AssertFailsAsync(StatusCode.Unknown, context =>
        {
            context.Response.ContentType = "text/html";
            return Task.CompletedTask;
        });
        Assert.Contains("text/html", exception.Status.Detail);
    }

    [Fact]
    public async Task AnEncodingThatWasNotOfferedIsRefused() => await AssertFailsAsync(StatusCode.Internal, context =>
    {
        context.Response.Headers["grpc-encoding"] = "gzip";
        return FakeServer.Respond(EmptyMessage, "0")(context);
    });

    [Fact]
    public async Task BrokenBodiesAreRefused()
    {
        await AssertFailsAsync(StatusCode.Internal, FakeServer.Respond([1, 0, 0, 0, 0], "0"));
        await AssertFailsAsync(StatusCode.Internal, FakeServer.Respond([0, 0, 0, 0, 9, 1], "0"));
        await AssertFailsAsync(StatusCode.Internal, FakeServer.Respond([0, 0], "0"));
        await AssertFailsAsync(StatusCode.Internal, FakeServer.Respond([0, 0, 0, 0, 1, 0xff], "0"));
        await AssertFailsAsync(StatusCode.Internal, FakeServer.Respond([], "0"));
        await AssertFailsAsync(StatusCode.Internal, FakeServer.Respond([.. EmptyMessage, .. EmptyMessage], "0"));
    }

    [Fact]
    public async Task StatusesAreReadFromTrailers()
    {
        await AssertFailsAsync(StatusCode.Unknown, FakeServer.Respond(EmptyMessage, null));
        await AssertFailsAsync(StatusCode.Unknown, FakeServer.Respond(EmptyMessage, "abc"));
        await AssertFailsAsync(StatusCode.Unknown, FakeServer.Respond(EmptyMessage, "17"));
        await AssertFailsAsync(StatusCode.DataLoss, FakeServer.Respond(EmptyMessage, "15"));
    }

    [Fact]
    public async Task AHugeDeclaredLengthAllocatesNothing()
    {
        await using var server = await FakeServer.StartAsync(FakeServer.Respond([0, 0xff, 0xff, 0xff, 0xff, 1], "0"));
        await Allocated.AssertUnderAsync(1_000_000, () => AssertFailsAsync(StatusCode.ResourceExhausted, server));
    }

    [Fact]
    public async Task AllocationForALargeDeclaredLengthIsBounded()
    {
        var options = new GrpcChannelOptions { ReceiveBytesMax = int.MaxValue };
        await using var server = await FakeServer.StartAsync(FakeServer.Respond([0, 0x7f, 0xff, 0xff, 0x00, 1], "0"), options);
        await Allocated.AssertUnderAsync(4_000_000, () => AssertFailsAsync(StatusCode.Internal, server));
    }

    [Fact]
    public async Task ACallToAClosedPortIsUnavailable()
    {
        using var ports = new HeldPorts(1);
        await using var channel = GrpcChannel.ForAddress($"http://127.0.0.1:{ports.Numbers[0]}");
        var exception = await Assert.ThrowsAsync<RpcException>(
            () => channel.Unary(TestServiceMethods.EmptyCall, new Empty()).ResponseAsync);
        Assert.Equal(StatusCode.Unavailable, exception.StatusCode);
        Assert.Contains("Cannot reach 127.0.0.1", exception.Status.Detail);

        using var duplex = channel.Duplex(TestServiceMethods.FullDuplexCall);
        var write = await Assert.ThrowsAsync<RpcException>(
            () => duplex.RequestStream.WriteAsync(new StreamingOutputCallRequest()).AsTask());
        Assert.Equal(StatusCode.Unavailable, write.StatusCode);
        var read = await Assert.ThrowsAsync<RpcException>(() => duplex.ResponseStream.MoveNext().AsTask());
        Assert.Equal(StatusCode.Unavailable, read.StatusCode);
    }

    [Fact]
    public async Task ACallToAnUnresponsiveServerEndsAtTheDeadline()
    {
        await using var server = await FakeServer.StartAsync(static context =>
            new TaskCompletionSource().Task.WaitAsync(context.RequestAborted));
        using var call = server.Channel.Unary(
            TestServiceMethods.EmptyCall, new Empty(), new CallOptions(timeout: TimeSpan.FromMilliseconds(100)));
        var exception = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);
        Assert.Equal(StatusCode.DeadlineExceeded, exception.StatusCode);
        Assert.Equal(StatusCode.DeadlineExceeded, call.GetStatus().StatusCode);
        await Assert.ThrowsAsync<RpcException>(() => call.ResponseHeadersAsync);
    }

    [Fact]
    public async Task ADeadlineInThePastEndsAtOnce()
    {
        await using var channel = GrpcChannel.ForAddress("http://127.0.0.1:1");
        var exception = await Assert.ThrowsAsync<RpcException>(() => channel.Unary(
            TestServiceMethods.EmptyCall, new Empty(), new CallOptions(timeout: TimeSpan.Zero)).ResponseAsync);
        Assert.Equal(StatusCode.DeadlineExceeded, exception.StatusCode);
    }

    [Fact]
    public void AddressesAreChecked()
    {
        foreach (var address in new[] { "", "localhost:7070", "ftp://a:1", "http://a:1/path", "/x" })
        {
            Assert.Throws<ArgumentException>(() => GrpcChannel.ForAddress(address));
        }
    }

    [Fact]
    public async Task MethodsAreCheckedAgainstTheKindOfCall()
    {
        await using var channel = GrpcChannel.ForAddress("http://127.0.0.1:1");
        Assert.Throws<ArgumentException>(() => channel.Duplex(TestServiceMethods.EmptyCall));
        Assert.Throws<ArgumentException>(() => Method.Create(
            TestServiceMethods.Service, "NoSuchCall", Empty.Parser, Empty.Parser));
        Assert.Throws<ArgumentException>(() => Method.Create(
            TestServiceMethods.Service, "UnaryCall", Empty.Parser, SimpleResponse.Parser));
    }

    [Fact]
    public async Task ADisposedChannelRefusesCalls()
    {
        var channel = GrpcChannel.ForAddress("http://127.0.0.1:1");
        await channel.DisposeAsync();
        Assert.Throws<ObjectDisposedException>(() => channel.Unary(TestServiceMethods.EmptyCall, new Empty()));
    }

    /// <summary>Regression: a group member kept sending heartbeats after its client was disposed, and never lost its partitions.</summary>
    [Fact]
    public async Task ADisposedChannelEndsTheCallsThatRun()
    {
        var ended = new TaskCompletionSource();
        await using var server = await TestServer.StartAsync(services: s => s.Duplex(
            TestServiceMethods.FullDuplexCall,
            async (requests, responses, context) =>
            {
                context.CancellationToken.Register(ended.SetResult);
                await responses.WriteAsync(new StreamingOutputCallResponse());
                await requests.MoveNext(context.CancellationToken);
            }));
        var call = server.Channel.Duplex(TestServiceMethods.FullDuplexCall);
        Assert.True(await call.ResponseStream.MoveNext());
        var read = call.ResponseStream.MoveNext().AsTask();
        await server.Channel.DisposeAsync();
        var exception = await Assert.ThrowsAsync<RpcException>(() => read.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(StatusCode.Cancelled, exception.StatusCode);
        await ended.Task.WaitAsync(TimeSpan.FromSeconds(30));
    }

    private static async Task<RpcException> AssertFailsAsync(StatusCode code, Microsoft.AspNetCore.Http.RequestDelegate response)
    {
        await using var server = await FakeServer.StartAsync(response);
        return await AssertFailsAsync(code, server);
    }

    private static async Task<RpcException> AssertFailsAsync(StatusCode code, FakeServer server)
    {
        var call = server.Channel.Unary(TestServiceMethods.EmptyCall, new Empty()).ResponseAsync;
        var exception = await Assert.ThrowsAsync<RpcException>(() => call.WaitAsync(TimeSpan.FromSeconds(20)));
        Assert.True(code == exception.StatusCode, $"{code} expected: {exception}");
        return exception;
    }
}
