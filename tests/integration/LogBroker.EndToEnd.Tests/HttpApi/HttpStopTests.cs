using System.Net;
using System.Text;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The gRPC port closed under the HTTP requests that were using it, and they failed.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class HttpStopTests
{
    [Fact]
    public async Task A_stop_finishes_a_write_in_flight_ends_streams_and_refuses_new_requests()
    {
        await using var server = await ServerProcess.StartAsync(arguments: ["--node:stoptimeout", "5m"]);
        await using (var client = new TestClient(server))
        {
            await client.CreateTopicAsync("t");
        }

        using var caller = new HttpCaller(server.HttpAddress);
        using HttpResponseMessage events = await caller.Http.GetAsync("topics/t/events", HttpCompletionOption.ResponseHeadersRead);
        using var handler = new SocketsHttpHandler { UseProxy = false, Expect100ContinueTimeout = Timeout.InfiniteTimeSpan };
        using var patient = new HttpClient(handler);
        patient.DefaultRequestHeaders.ExpectContinue = true;
        using var body = new HeldBody("""{"value":"last"}""");
        Task<HttpResponseMessage> write = patient.PostAsync(new Uri(caller.Http.BaseAddress!, "topics/t/records"), body);
        await body.Requested.Task.WaitAsync(TimeSpan.FromMinutes(1));

        server.Signal(15);
        Assert.Contains("SHUTTING_DOWN", await events.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        HttpResult refused = await caller.PostAsync("topics/t/records", """{"value":"late"}""");
        Assert.Equal((503, "SHUTTING_DOWN", "none"), (refused.Status, refused["code"], refused["written"]));

        body.Released.SetResult();
        using HttpResponseMessage written = await write;
        Assert.Equal(HttpStatusCode.OK, written.StatusCode);
        Assert.Equal(0, await server.WaitForExitAsync(TimeSpan.FromMinutes(1)));
    }

    /// <summary>A body that reports when the server begins to read it, and is sent only when the test says so.</summary>
    private sealed class HeldBody(string text) : HttpContent
    {
        public TaskCompletionSource Requested { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            Requested.SetResult();
            await Released.Task;
            await stream.WriteAsync(Encoding.UTF8.GetBytes(text));
        }

        protected override bool TryComputeLength(out long length)
        {
            length = Encoding.UTF8.GetByteCount(text);
            return true;
        }
    }
}
