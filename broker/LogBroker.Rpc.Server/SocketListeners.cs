using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace LogBroker.Rpc.Server;

/// <summary>Kestrel's sockets with a custom listener, because Kestrel's spins when file descriptors run out. Thread-safe.</summary>
/// <param name="descriptors">Which descriptors the connections may take.</param>
/// <param name="memory">The memory of the connections' pipes; null for Kestrel's.</param>
/// <param name="time">The clock.</param>
/// <param name="loggers">Where refusals are logged.</param>
public sealed class SocketListeners(
    DescriptorBudget descriptors, IMemoryPoolFactory<byte>? memory, TimeProvider time, ILoggerFactory loggers) : IConnectionListenerFactory
{
    private const string KestrelsCategory = "Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets";

    private readonly ILogger _log = loggers.CreateLogger<SocketListeners>();

    /// <summary>True makes each connection an <see cref="AcceptedConnection"/>; false starts Kestrel's pipes immediately.</summary>
    public bool DefersPipes { get; init; }

    /// <summary>See <see cref="GrpcServerOptions.HasInlineTransport"/>.</summary>
    public bool IsInline { get; init; }

    /// <exception cref="AddressInUseException">The address is in use.</exception>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        Socket socket;
        try
        {
            socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(e.Message, e);
        }

        socket.Listen(new SocketTransportOptions().Backlog);
        var connections = new SocketConnectionContextFactory(Options(), loggers.CreateLogger(KestrelsCategory));
        Func<Socket, ConnectionContext>? connect = DefersPipes ? accepted => new AcceptedConnection(accepted, connections.Create) : null;
        return new ValueTask<IConnectionListener>(new SocketListener(socket, connections, descriptors, time, _log, connect: connect));
    }

    private SocketConnectionFactoryOptions Options()
    {
        var options = new SocketConnectionFactoryOptions
        {
            UnsafePreferInlineScheduling = IsInline,
            WaitForDataBeforeAllocatingBuffer = !IsInline,
        };
        if (memory is null)
        {
            return options;
        }

        try
        {
            SetMemory(options, memory);
        }
        catch (MissingMethodException e)
        {
            // Another version of ASP.NET may lack this setter. The server still works, only slower.
            RpcLog.TransportMemoryNotSet(_log, e.Message);
        }

        return options;
    }

    /// <summary>Kestrel sets this on its own listener, and has no public way to set it on a custom one.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_MemoryPoolFactory")]
    private static extern void SetMemory(SocketConnectionFactoryOptions options, IMemoryPoolFactory<byte> memory);
}
