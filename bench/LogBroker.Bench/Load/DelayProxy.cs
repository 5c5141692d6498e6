using System.CommandLine;
using System.Net;
using System.Net.Sockets;

namespace LogBroker.Bench.Load;

/// <summary>The command <c>delay-proxy</c>: makes a local HTTP/1.1 server as slow to respond as a distant one.</summary>
public static class DelayProxy
{
    /// <summary>The command, to be added to the root.</summary>
    public static Command Create()
    {
        var port = new Option<int>("--port") { Description = "The server's port on 127.0.0.1", Required = true };
        var delay = new Option<int>("--delay-ms") { Description = "Added to each request", Required = true };
        var command = new Command("delay-proxy", "Prints its address, and delays requests; used by archive.sh.") { port, delay };
        command.SetAction(async (parsed, stop) =>
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            Console.WriteLine(listener.LocalEndpoint);
            while (true)
            {
                _ = ForwardAsync(await listener.AcceptSocketAsync(stop), parsed.GetValue(port), parsed.GetValue(delay), stop);
            }
        });
        return command;
    }

    private static async Task ForwardAsync(Socket client, int port, int delayMs, CancellationToken stop)
    {
        using Socket accepted = client;
        using var server = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.NoDelay = true;
        await server.ConnectAsync(IPAddress.Loopback, port, stop);

        // A request begins with the first bytes after a response.
        int isAnswered = 1;
        await Task.WhenAny(
            PumpAsync(client, server, () => Task.Delay(Interlocked.Exchange(ref isAnswered, 0) * delayMs, stop), stop),
            PumpAsync(server, client, () => Task.FromResult(Interlocked.Exchange(ref isAnswered, 1)), stop));
    }

    private static async Task PumpAsync(Socket from, Socket to, Func<Task> beforeSend, CancellationToken stop)
    {
        var buffer = new byte[1024 * 1024];
        while (await from.ReceiveAsync(buffer, stop) is > 0 and var count)
        {
            await beforeSend();
            await to.SendAsync(buffer.AsMemory(0, count), stop);
        }
    }
}
