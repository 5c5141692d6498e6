using System.Net;
using System.Net.Sockets;
using System.Text;
using LogBroker.Client;
using LogBroker.Mirror.Copying;

namespace LogBroker.Mirror.Running;

/// <summary>
/// Serves <c>/metrics</c> in Prometheus's text format. The command line does not depend on ASP.NET, and <see cref="HttpListener"/> refuses
/// requests that name the host differently than its address.
/// </summary>
internal sealed class MetricsEndpoint : IAsyncDisposable
{
    private const int ConnectionsMax = 4;
    private const int RequestBytesMax = 8192;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly TcpListener _listener;
    private readonly Func<RunStatus> _status;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public MetricsEndpoint(IPEndPoint address, Func<RunStatus> status)
    {
        _status = status;
        _listener = new TcpListener(address);
        _listener.Start();
        _serving = Task.WhenAll(Enumerable.Range(0, ConnectionsMax).Select(_ => ServeAsync()));
    }

    public string Url => $"http://{_listener.LocalEndpoint}/metrics";

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving;
        _listener.Dispose();
    }

    private static string PageOf(RunStatus status)
    {
        var page = new StringBuilder();
        void Add(string name, string help, params IEnumerable<(string Labels, double Value)> series)
        {
            string type = name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge";
            page.Append($"# HELP logbroker_mirror_{name} {help}\n# TYPE logbroker_mirror_{name} {type}\n");
            page.AppendJoin("", series.Select(s => $"logbroker_mirror_{name}{s.Labels} {s.Value}\n"));
        }

        // The target has validated the topic names, so they need no escaping.
        (string Labels, MirrorReport Report)[] topics = [.. status.Reports.Select(r => ($"{{topic=\"{r.Topic}\"}}", r))];
        Add("records_total", "Records copied.", ("", status.Records));
        Add("bytes_total", "Bytes of the copied batches.", ("", status.Bytes));
        Add("lag_records", "Offsets left to copy.", topics.Select(t => (t.Labels, (double)t.Report.LagRecords)));
        Add("lag_seconds", "Age of the last complete copy.", topics.Select(t => (t.Labels, t.Report.LagTime!.Value.TotalSeconds)));
        Add("partitions", "Partitions by state.",
            Enum.GetValues<CopyPhase>().Select(p => ($"{{state=\"{p.ToString().ToLowerInvariant()}\"}}", (double)status.Count(p))));
        Add("groups_ahead", "Groups with an offset after the end of the copy.", ("", status.Groups.Count(g => g.Ahead is not null)));
        Add("errors", "Topics, groups and ACLs that are not being copied.", ("", status.Errors.Count));
        return page.ToString();
    }

    private async Task ServeAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                using TcpClient client = await _listener.AcceptTcpClientAsync(_stop.Token);
                using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
                deadline.CancelAfter(RequestTimeout);
                await RespondAsync(client.GetStream(), deadline.Token);
            }
            catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
            {
                // The client left or was too slow, or the endpoint is closing.
            }
        }
    }

    private async Task RespondAsync(NetworkStream stream, CancellationToken ct)
    {
        byte[] request = new byte[RequestBytesMax];
        for (int length = 0; length < request.Length && request.AsSpan(0, length).IndexOf("\r\n\r\n"u8) < 0;)
        {
            length += await stream.ReadAtLeastAsync(request.AsMemory(length), 1, cancellationToken: ct);
        }

        (string status, string body) = request.AsSpan().StartsWith("GET /metrics "u8) || request.AsSpan().StartsWith("GET /metrics?"u8)
            ? ("200 OK", PageOf(_status()))
            : ("404 Not Found", "see /metrics\n");
        string head = $"HTTP/1.1 {status}\r\nContent-Type: text/plain; version=0.0.4\r\nContent-Length: {body.Length}\r\nConnection: close";
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"{head}\r\n\r\n{body}"), ct);
    }
}
