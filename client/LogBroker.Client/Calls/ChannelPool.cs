using System.Collections.Concurrent;
using LogBroker.Protocol;
using LogBroker.Rpc;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client;

/// <summary>What a connection is used for. Bulk traffic has its own, so that it does not delay other calls.</summary>
internal enum ChannelUse
{
    /// <summary>Short requests and responses.</summary>
    Control,

    /// <summary>Record batches to readers.</summary>
    Fetch,

    /// <summary>Record batches from producers.</summary>
    Produce,
}

/// <summary>One channel per server and use, created on first use. Thread-safe.</summary>
internal sealed class ChannelPool : IDisposable
{
    /// <summary>
    /// The HTTP/2 window fits a whole response of the default size. Kestrel may lose the response that follows one which exhausted the
    /// window (dotnet/aspnetcore#53736). This costs no throughput.
    /// </summary>
    private const int FetchWindowBytes = Limits.FetchBytesDefault + (64 * 1024);

    private readonly ConcurrentDictionary<(string Address, ChannelUse Use), Lazy<GrpcChannel>> _channels = new();
    private readonly GrpcChannelOptions _options;
    private readonly GrpcChannelOptions _fetchOptions;
    private readonly Func<string, string> _route;
    private readonly (string Address, HttpMessageInvoker Invoker)? _ownNode;
    private readonly bool _allowsDirect;

    public ChannelPool(LogBrokerClientOptions options, ILogger log)
    {
        _route = options.Route;
        _ownNode = options.OwnNode;
        _allowsDirect = options.DirectConnections;
        ClientTlsFiles? tls = options.Tls is null ? null : new ClientTlsFiles(options.Tls);
        _options = new GrpcChannelOptions
        {
            ReceiveBytesMax = Limits.FetchBytesMax + Limits.RequestBytesMax,
            ConnectTimeout = options.ConnectTimeout < options.NodeConnectTimeout && options.ConnectTimeout > TimeSpan.Zero
                ? options.ConnectTimeout
                : options.NodeConnectTimeout,
            Tls = tls is null ? null : () => tls.ForConnection(log),
            Authorization = options.Credentials?.Header,
            AllowsPlaintextAuthorization = options.SaslPlaintext,
            Headers = new Metadata { { AccessMessages.ClientIdHeader, Uri.EscapeDataString(options.ClientId) } },
        };
        _fetchOptions = _options with { StreamWindowBytes = FetchWindowBytes };
    }

    public GrpcChannel For(string address, ChannelUse use) => _channels.GetOrAdd(
        (_route(address), use), static (key, pool) => new Lazy<GrpcChannel>(() => pool.Create(key.Address, key.Use)), this).Value;

    /// <summary>
    /// Makes later calls to an address use new connections. An old one may be dead without notice, or lead through a load balancer to a
    /// node that hangs.
    /// </summary>
    public void Reconnect(string address)
    {
        foreach (ChannelUse use in Enum.GetValues<ChannelUse>())
        {
            _channels.GetValueOrDefault((_route(address), use))?.Value.Reconnect();
        }
    }

    /// <summary>The options of a long stream that carries records.</summary>
    public CallOptions StreamOptions(CancellationToken cancellation = default) =>
        new(cancellationToken: cancellation) { AllowDirectConnection = _allowsDirect };

    public void Dispose()
    {
        foreach (Lazy<GrpcChannel> channel in _channels.Values)
        {
            channel.Value.Dispose();
        }
    }

    private GrpcChannel Create(string address, ChannelUse use)
    {
        GrpcChannelOptions options = use == ChannelUse.Fetch ? _fetchOptions : _options;
        if (_ownNode is { } own && own.Address == address)
        {
            options = options with { UnaryInvoker = own.Invoker };
        }

        return GrpcChannel.ForAddress((options.Tls is null ? "http://" : "https://") + address, options);
    }
}
