using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Server.Process;

/// <summary>
/// Carries the commands of logbrokerd to a running broker: one line of request, and one of response. It is a Unix socket in Linux's
/// abstract namespace, so it needs no writable directory and ends with the process. Its name comes from the broker's HTTP address, which is
/// unique in the same network namespace. Only root and the broker's own user are served. Thread-safe.
/// </summary>
internal sealed class ControlSocket : IDisposable
{
    private const string Done = "ok ";
    private const string Refused = "no ";
    private const int LineBytesMax = 1024;

    private const int SocketLevel = 1; // SOL_SOCKET
    private const int PeerCredentials = 17; // SO_PEERCRED

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(100);

    private readonly Socket _listener;
    private readonly Handler _handle;
    private readonly uint _ownUser;

    private ControlSocket(Socket listener, Handler handle)
    {
        _listener = listener;
        _handle = handle;
        _ownUser = UserOf(listener); // a listening socket reports the user that made it listen
    }

    /// <summary>Handles a request. Calls begin one at a time, in the order in which the clients connected.</summary>
    /// <param name="request">The request's line.</param>
    /// <param name="disconnected">Completes when the client has gone.</param>
    public delegate Task<(bool IsOk, string Text)> Handler(string request, Task disconnected);

    /// <summary>Serves requests until it is disposed. Linux only.</summary>
    /// <exception cref="SocketException">The name is taken, or the process may not have Unix sockets.</exception>
    public static ControlSocket Listen(string httpAddress, Handler handle)
    {
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            listener.Bind(EndPointOf(httpAddress));
            listener.Listen();
            var control = new ControlSocket(listener, handle);
            _ = control.AcceptAsync();
            return control;
        }
        catch (SocketException)
        {
            listener.Dispose();
            throw;
        }
    }

    /// <summary>Sends a request and waits for its response. <c>IsOk</c> is null without one, and <c>Text</c> then has the reason.</summary>
    public static async Task<(bool? IsOk, string Text)> RequestAsync(string httpAddress, string request, TimeSpan timeout)
    {
        if (!OperatingSystem.IsLinux())
        {
            return (null, "this command needs Linux");
        }

        string why;
        try
        {
            using var deadline = new CancellationTokenSource(timeout);
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { Blocking = false };
            socket.Connect(EndPointOf(httpAddress));
            try
            {
                socket.Send(Encoding.UTF8.GetBytes(request + "\n"));
            }
            catch (SocketException)
            {
                // A broker that refuses this user closes the connection without reading. Its response can still be read.
            }

            if (await ReadLineAsync(socket, deadline.Token) is { } response && response.Length >= Done.Length)
            {
                return (response.StartsWith(Done, StringComparison.Ordinal), response[Done.Length..]);
            }

            why = "it closed the connection";
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return (null, $"no broker with Listen:Http {httpAddress} takes commands on this machine; if one runs, give this command the "
                + "Listen:Http that it was started with");
        }
        catch (SocketException e)
        {
            why = e.Message;
        }
        catch (OperationCanceledException)
        {
            why = $"it took longer than {timeout.TotalSeconds} s, and may still carry out the command";
        }

        return (null, $"no response from the broker with Listen:Http {httpAddress}: {why}");
    }

    public void Dispose() => _listener.Dispose();

    /// <summary>A host name can be longer than a socket's name may be, so the name has its checksum.</summary>
    private static UnixDomainSocketEndPoint EndPointOf(string httpAddress) =>
        new($"\0logbrokerd-{Crc32C.Compute(Encoding.UTF8.GetBytes(httpAddress)):x8}");

    private static uint UserOf(Socket socket)
    {
        Span<byte> credentials = stackalloc byte[12]; // struct ucred: process, user and group
        socket.GetRawSocketOption(SocketLevel, PeerCredentials, credentials);
        return MemoryMarshal.Read<uint>(credentials[4..]);
    }

    /// <summary>Returns null if the connection ends first, or the line is too long.</summary>
    private static async Task<string?> ReadLineAsync(Socket socket, CancellationToken cancellation)
    {
        var line = new byte[LineBytesMax];
        for (int length = 0; length < line.Length;)
        {
            int count = await socket.ReceiveAsync(line.AsMemory(length), cancellation);
            if (count == 0)
            {
                break;
            }

            length += count;
            if (line[length - 1] == '\n')
            {
                return Encoding.UTF8.GetString(line, 0, length - 1);
            }
        }

        return null;
    }

    private static async Task RespondAsync(Socket client, Task<(bool IsOk, string Text)> handling)
    {
        using (client)
        {
            (bool isOk, string text) = await handling;
            try
            {
                await client.SendAsync(Encoding.UTF8.GetBytes((isOk ? Done : Refused) + text + "\n"));
            }
            catch (SocketException)
            {
                // The client has gone.
            }
        }
    }

    private static async Task UntilDisconnectedAsync(Socket client) =>
        await ((Task)ReadLineAsync(client, CancellationToken.None)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task AcceptAsync()
    {
        while (true)
        {
            Socket? client = null;
            try
            {
                client = await _listener.AcceptAsync();
                _ = RespondAsync(client, await BeginAsync(client));
            }
            catch (ObjectDisposedException)
            {
                return;
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                client?.Dispose();
                await Task.Delay(AcceptPause); // the process may be out of descriptors
            }
        }
    }

    /// <summary>Reads a client's request, and returns its handling without waiting for that.</summary>
    private async Task<Task<(bool IsOk, string Text)>> BeginAsync(Socket client)
    {
        uint user = UserOf(client);
        if (user != 0 && user != _ownUser)
        {
            return Task.FromResult((false, $"user {user} may not control this broker; run the command as root or as user {_ownUser}"));
        }

        using var deadline = new CancellationTokenSource(RequestTimeout);
        return _handle(await ReadLineAsync(client, deadline.Token) ?? "", UntilDisconnectedAsync(client));
    }
}
