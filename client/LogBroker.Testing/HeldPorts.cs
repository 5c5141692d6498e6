using System.Net;
using System.Net.Sockets;

namespace LogBroker.Testing;

/// <summary>
/// Reserves loopback ports for servers that are stopped or start later. Each port is held by a bound socket that does not listen, so the
/// kernel never assigns it as an ephemeral port, but a server can still bind it explicitly. Until then connections are refused. This relies
/// on Linux's SO_REUSEADDR, which .NET sets on all TCP sockets. Windows and macOS let no server bind a port that is held, so there the
/// ports are only chosen, and another socket may take one.
/// </summary>
internal sealed class HeldPorts : IDisposable
{
    private readonly Socket[] _sockets;

    /// <exception cref="SocketException">Not enough ports are free.</exception>
    public HeldPorts(int count)
    {
        _sockets = [.. Enumerable.Range(0, count).Select(_ => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp))];
        try
        {
            Array.ForEach(_sockets, s => s.Bind(new IPEndPoint(IPAddress.Loopback, 0)));
        }
        catch
        {
            Dispose();
            throw;
        }

        Numbers = [.. _sockets.Select(s => ((IPEndPoint)s.LocalEndPoint!).Port)];
        if (!OperatingSystem.IsLinux())
        {
            Dispose();
        }
    }

    /// <summary>The reserved ports, all distinct.</summary>
    public IReadOnlyList<int> Numbers { get; }

    /// <summary>Releases the ports; a server that listens on one is not affected.</summary>
    public void Dispose() => Array.ForEach(_sockets, s => s.Dispose());
}
