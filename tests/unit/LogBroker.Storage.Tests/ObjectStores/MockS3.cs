using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using LogBroker.Archive.S3;

namespace LogBroker.Storage.Tests.ObjectStores;

/// <summary>An HTTP server on loopback that passes each request to the test's handler, and then closes the connection.</summary>
internal sealed class MockS3 : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();

    public MockS3(Func<MockRequest, Task> handle)
    {
        _listener.Server.ReceiveBufferSize = 64 * 1024;
        _listener.Start();
        _ = AcceptAsync(handle, _stop.Token);
    }

    public S3Settings Settings => new("bucket", "prefix") { Endpoint = $"http://{_listener.LocalEndpoint}", UsesPathStyle = true };

    /// <summary>The requests whose head has arrived.</summary>
    public ConcurrentQueue<MockRequest> Requests { get; } = [];

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        _listener.Dispose();
    }

    private async Task AcceptAsync(Func<MockRequest, Task> handle, CancellationToken stop)
    {
        while (true)
        {
            _ = ServeAsync(await _listener.AcceptTcpClientAsync(stop), handle, stop);
        }
    }

    private async Task ServeAsync(TcpClient connection, Func<MockRequest, Task> handle, CancellationToken stop)
    {
        using (connection)
        {
            NetworkStream stream = connection.GetStream();
            string head = "";
            for (var next = new byte[1]; !head.EndsWith("\r\n\r\n", StringComparison.Ordinal); head += (char)next[0])
            {
                await stream.ReadExactlyAsync(next, stop);
            }

            var request = new MockRequest(Requests.Count, head, stream);
            Requests.Enqueue(request);
            await handle(request).WaitAsync(stop);
        }
    }
}

/// <summary>A request to a <see cref="MockS3"/>, numbered from 0.</summary>
internal sealed record MockRequest(int Number, string Head, Stream Stream)
{
    public byte[] Body { get; private set; } = [];

    public string? Header(string name) => Head.Split("\r\n")
        .FirstOrDefault(line => line.StartsWith(name + ": ", StringComparison.OrdinalIgnoreCase))?[(name.Length + 2)..];

    /// <summary>Reads the body in equal parts, and calls back after each.</summary>
    public async Task ReadBodyAsync(int parts = 1, Action? afterPart = null)
    {
        await SendAsync(Header("Expect") is null ? "" : "HTTP/1.1 100 Continue\r\n\r\n");
        Body = new byte[int.Parse(Header("Content-Length") ?? "0", CultureInfo.InvariantCulture)];
        for (int at = 0; at < Body.Length; at += Body.Length / parts)
        {
            await Stream.ReadExactlyAsync(Body.AsMemory(at, Body.Length / parts));
            afterPart?.Invoke();
        }
    }

    /// <summary>Sends a response, whose body is incomplete if <paramref name="length"/> is greater.</summary>
    public Task RespondAsync(int status, string body = "", int? length = null) =>
        SendAsync($"HTTP/1.1 {status} Mock\r\nConnection: close\r\nContent-Length: {length ?? body.Length}\r\n\r\n{body}");

    public Task RefuseAsync(int status, string code, string message) =>
        RespondAsync(status, $"<Error><Code>{code}</Code><Message>{message}</Message></Error>");

    public async Task SendAsync(string text) => await Stream.WriteAsync(Encoding.ASCII.GetBytes(text));
}
