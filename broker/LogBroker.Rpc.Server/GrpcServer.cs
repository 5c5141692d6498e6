using System.Net;
using Grpc.AspNetCore.Server;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Serves gRPC on Kestrel. Started once and stopped once; the methods are thread-safe.
/// </summary>
public sealed class GrpcServer : IAsyncDisposable
{
    /// <summary>The name of the <see cref="System.Diagnostics.ActivitySource"/> that has a span for each call.</summary>
    public const string ActivitySourceName = "LogBroker.Rpc.Server";

    /// <summary>Bytes of a call's responses that may wait for the network before more is written. A lower limit costs CPU time.</summary>
    public const int BufferedBytesMax = 256 * 1024;

    /// <summary>How long calls may take to end after they were cancelled, before their connections are aborted.</summary>
    private static readonly TimeSpan CancelledCallsTimeout = TimeSpan.FromSeconds(1);

    private readonly GrpcServerOptions _options;
    private readonly WebApplication _host;
    private readonly IServer _kestrel;
    private readonly GrpcApplication _application;
    private readonly CallRegistry _registry;
    private readonly DirectListener _direct;
    private readonly List<ListenOptions> _listenOptions = [];
    private readonly IHostApplicationLifetime _lifetime;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();
    private Task? _stop;

    /// <summary>Prepares a server; nothing listens yet.</summary>
    public GrpcServer(GrpcServerOptions options, GrpcServices services, ILoggerFactory? loggerFactory = null)
    {
        loggerFactory ??= NullLoggerFactory.Instance;
        _logger = loggerFactory.CreateLogger<GrpcServer>();
        _options = options;
        _registry = new CallRegistry(options, _logger);
        _direct = new DirectListener(options);
        _host = Build(services, loggerFactory);
        _lifetime = _host.Lifetime;
        _kestrel = _host.Services.GetRequiredService<IServer>();
        _application = Pipeline(services);
    }

    /// <summary>The addresses that the server really listens on, in the order of the options. Empty before the start.</summary>
    public IReadOnlyList<IPEndPoint> BoundEndPoints { get; private set; } = [];

    /// <summary>The calls whose handlers run now.</summary>
    public int CallsInFlight => _registry.Count;

    /// <summary>Binds and begins to serve.</summary>
    /// <exception cref="IOException">An address cannot be bound; the message names it.</exception>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        if (!KestrelFlagWorkaround.IsSupported)
        {
            RpcLog.PooledOutputNotKnown(_logger);
        }

        await _kestrel.StartAsync(_application, cancellationToken);
        BoundEndPoints = [.. _listenOptions.Select(static listen => listen.IPEndPoint!)];
    }

    /// <summary>Returns a <see cref="GrpcChannelOptions.UnaryInvoker"/> for a client in this process.</summary>
    /// <param name="connection">The feature that the calls get in place of those of a connection. The result owns it.</param>
    public HttpMessageInvoker ConnectInProcess<TConnection>(TConnection connection)
        where TConnection : IDisposable => new(new InProcessHandler<TConnection>(_application, connection));

    /// <summary>
    /// Refuses new connections and calls, and signals <c>Stopping</c> to running calls. Those still running after <paramref name="grace"/>
    /// are cancelled with UNAVAILABLE, and finally their connections are aborted. Returns at most about two seconds after the grace period.
    /// Further calls wait for the first.
    /// </summary>
    public Task StopAsync(TimeSpan grace)
    {
        lock (_lock)
        {
            return _stop ??= StopOnceAsync(grace);
        }
    }

    /// <summary>Stops without grace.</summary>
    public async ValueTask DisposeAsync() => await StopAsync(TimeSpan.Zero);

    /// <summary>
    /// Builds Kestrel and the middleware pipeline through an otherwise empty host. The host is never run, because it would log and trace
    /// each request again. The last registration of a service wins.
    /// </summary>
    private WebApplication Build(GrpcServices services, ILoggerFactory loggers)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<ILoggerFactory>(new GrpcMutingLoggerFactory(loggers));
        AddGrpc(builder.Services, services);
        var guard = new PrefaceGuard(_options, _direct, _logger);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            _options.ApplyTo(kestrel);
            foreach (var endPoint in _options.EndPoints)
            {
                kestrel.Listen(endPoint, listen =>
                {
                    listen.Protocols = HttpProtocols.Http2;
                    _options.ConfigureListener?.Invoke(listen);
                    listen.Use(guard.Wrap);
                    _listenOptions.Add(listen);
                });
            }
        });
        var memory = new TransportMemoryPool.Factory();
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>>(memory);
        builder.Services.AddSingleton<IConnectionListenerFactory>(
            new SocketListeners(_options.Descriptors, memory, _options.TimeProvider, loggers)
            {
                DefersPipes = _options.OffersDirectConnections,
                IsInline = _options.HasInlineTransport,
            });
        return builder.Build();
    }

    private void AddGrpc(IServiceCollection collection, GrpcServices services)
    {
        collection.AddSingleton(services);
        collection.AddSingleton<IServiceMethodProvider<GrpcServices>>(services);
        collection.AddGrpc(grpc =>
        {
            // CallGuard refuses unknown services and RequestPipe oversized messages, with better error messages.
            grpc.IgnoreUnknownServices = true;
            grpc.MaxReceiveMessageSize = null;
            grpc.MaxSendMessageSize = _options.SendBytesMax;
        });
        // Grpc.AspNetCore adds gzip by default.
        collection.PostConfigure<GrpcServiceOptions>(static grpc => grpc.CompressionProviders.Clear());
        if (services.Health is { } health)
        {
            collection.AddSingleton(health);
            collection.AddGrpcHealthChecks(static checks => checks.UseHealthChecksCache = true);
        }

        if (services.ReflectedServices is { } descriptors)
        {
            Reflection.AddTo(collection, descriptors, services.Health is not null);
        }
    }

    private GrpcApplication Pipeline(GrpcServices services)
    {
        _host.UseRouting();
        _host.Use(next =>
            new CallGuard(next, Methods(), _options, _registry, _direct, _lifetime.ApplicationStopping, _logger).InvokeAsync);
        _host.MapGrpcService<GrpcServices>();
        if (services.Health is not null)
        {
            _host.MapGrpcHealthChecksService();
        }

        if (services.ReflectedServices is not null)
        {
            _host.MapGrpcReflectionService();
        }

        _host.UseEndpoints(static _ => { });
        return new GrpcApplication(((IApplicationBuilder)_host).Build(), _host.Services, _logger);
    }

    private IEnumerable<IMethod> Methods() => ((IEndpointRouteBuilder)_host).DataSources
        .SelectMany(static source => source.Endpoints)
        .Select(static endpoint => endpoint.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method)
        .OfType<IMethod>();

    private async Task StopOnceAsync(TimeSpan grace)
    {
        await Task.Yield();
        using var abort = new CancellationTokenSource();
        var drained = _registry.CloseAsync();
        var kestrelStopped = _kestrel.StopAsync(abort.Token);
        // On the thread pool, because the cancellation callbacks are handler code.
        await Task.Run(_lifetime.StopApplication);
        if (!await EndsWithinAsync(drained, grace))
        {
            RpcLog.CallsCancelledAtStop(_logger, _registry.Count, grace.TotalSeconds);
            _registry.CancelAll(CallRegistry.StoppingStatus);
            await EndsWithinAsync(drained, CancelledCallsTimeout);
        }
        // All calls have ended, or never will: what is left on the connections gets a moment to be sent.
        abort.CancelAfter(CancelledCallsTimeout);
        await kestrelStopped;
        await _host.DisposeAsync();
        _registry.Dispose();
    }

    private async Task<bool> EndsWithinAsync(Task task, TimeSpan time)
    {
        if (task.IsCompleted)
        {
            return true;
        }

        if (time <= TimeSpan.Zero)
        {
            return false;
        }

        try
        {
            await task.WaitAsync(time, _options.TimeProvider);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }
}
