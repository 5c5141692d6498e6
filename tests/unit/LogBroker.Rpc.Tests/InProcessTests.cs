using LogBroker.Rpc.Server;
using LogBroker.Rpc.Tests.Interop;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Rpc.Tests;

/// <summary>Unary calls that reach the server without a socket. No server of these tests listens.</summary>
public sealed class InProcessTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly Connection _connection = new();
    private GrpcServer? _server;
    private HttpMessageInvoker? _invoker;
    private GrpcChannel? _channel;

    public async ValueTask DisposeAsync()
    {
        _channel?.Dispose();
        _invoker?.Dispose();
        await (_server?.DisposeAsync() ?? default);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3 * GrpcServer.BufferedBytesMax)]
    public async Task AResponseArrivesWholeWithItsTrailers(int bytes)
    {
        GrpcChannel channel = Connect(TestService.AddTo(new GrpcServices()));
        var headers = new Metadata { { "x-grpc-test-echo-trailing-bin", new byte[] { 1, 2 } } };
        using var call = channel.Unary(TestServiceMethods.UnaryCall, new() { ResponseSize = bytes }, new CallOptions(headers: headers));

        Assert.Equal(bytes, (await call.ResponseAsync).Payload.Body.Length);
        Assert.Equal([1, 2], call.GetTrailers().GetValueBytes("x-grpc-test-echo-trailing-bin"));
    }

    [Fact]
    public async Task TheStatusOfAHandlerReachesTheCaller()
    {
        GrpcChannel channel = Connect(TestService.AddTo(new GrpcServices()));
        var request = new SimpleRequest { ResponseStatus = new() { Code = (int)StatusCode.NotFound, Message = "größer" } };

        var failure = await Assert.ThrowsAsync<RpcException>(() => channel.Unary(TestServiceMethods.UnaryCall, request).ResponseAsync);
        Assert.Equal(new Status(StatusCode.NotFound, "größer"), failure.Status);
    }

    [Fact]
    public async Task AdmissionSeesTheConnectionAndTheCredentialsAndMayRefuse()
    {
        var options = new GrpcServerOptions
        {
            Admit = (context, _) => new(new Google.Rpc.Status
            {
                Code = (int)StatusCode.PermissionDenied,
                Message = $"{context.Request.Headers.Authorization} {context.Features.Get<Connection>() == _connection}",
            }),
        };
        GrpcChannel channel = Connect(TestService.AddTo(new GrpcServices()), options);

        var failure = await Assert.ThrowsAsync<RpcException>(() => channel.Unary(TestServiceMethods.EmptyCall, new()).ResponseAsync);
        Assert.Equal("Bearer t True", failure.RpcStatus!.Message);
        _invoker!.Dispose();
        Assert.True(_connection.IsDisposed);
    }

    [Theory]
    [InlineData(StatusCode.Cancelled)]
    [InlineData(StatusCode.DeadlineExceeded)]
    [InlineData(StatusCode.Unavailable)]
    public async Task TheCallerItsDeadlineAndAStopCancelAHandler(StatusCode expected)
    {
        var cancelled = new TaskCompletionSource();
        GrpcChannel channel = Connect(new GrpcServices().Unary(TestServiceMethods.EmptyCall, async (_, context) =>
        {
            context.CancellationToken.Register(cancelled.SetResult);
            await cancelled.Task;
            throw new OperationCanceledException();
        }));
        var timeout = TimeSpan.FromMinutes(5);
        using var call = channel.Unary(TestServiceMethods.EmptyCall, new(), new CallOptions(timeout: timeout));
        Assert.Equal(1, _server!.CallsInFlight);
        switch (expected)
        {
            case StatusCode.Cancelled:
                call.Dispose();
                break;
            case StatusCode.DeadlineExceeded:
                _time.Advance(timeout);
                break;
            default:
                await _server.StopAsync(TimeSpan.Zero);
                break;
        }

        Assert.Equal(expected, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode);
        await cancelled.Task;
    }

    private GrpcChannel Connect(GrpcServices services, GrpcServerOptions? options = null)
    {
        _server = new GrpcServer(options ?? new GrpcServerOptions(), services);
        _invoker = _server.ConnectInProcess(_connection);
        _channel = GrpcChannel.ForAddress("http://127.0.0.1:0", new GrpcChannelOptions
        {
            UnaryInvoker = _invoker,
            Authorization = _ => new("Bearer t"),
            AllowsPlaintextAuthorization = true,
            TimeProvider = _time,
        });
        return _channel;
    }

    private sealed class Connection : IDisposable
    {
        public bool IsDisposed { get; private set; }

        public void Dispose() => IsDisposed = true;
    }
}
