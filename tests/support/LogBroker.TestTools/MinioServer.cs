using System.Diagnostics;

namespace LogBroker.TestTools;

/// <summary>A MinIO on loopback, with one bucket and the credentials of <c>DummyAwsAccount.cs</c>. Killed when disposed.</summary>
/// <param name="directory">For its data, which a restart finds again.</param>
/// <param name="port">A port that the caller holds.</param>
public sealed class MinioServer(string directory, int port) : IAsyncDisposable
{
    public const string Bucket = "archive";

    public const string Missing =
        "needs MinIO: set LOGBROKER_MINIO to a minio program, as install_minio in tests/support/minio.bash does for .ci/run";

    private ProgramRun? _run;

    /// <summary>The program, or null if there is none.</summary>
    public static string? Program => Environment.GetEnvironmentVariable("LOGBROKER_MINIO") is { Length: > 0 } path ? path : null;

    public string Endpoint => $"http://127.0.0.1:{port}";

    /// <summary>Starts it, and waits until it serves.</summary>
    public async Task StartAsync()
    {
        string data = Path.Combine(directory, "data");
        Directory.CreateDirectory(Path.Combine(data, Bucket));
        string[] arguments = ["--certs-dir", Path.Combine(directory, "certs"), "server", data, "--address", $"127.0.0.1:{port}"];
        var start = new ProcessStartInfo(Program ?? throw new InvalidOperationException(Missing), arguments)
        {
            Environment =
            {
                ["MINIO_UPDATE"] = "off",
                ["MINIO_BROWSER"] = "off",
                ["MINIO_CALLHOME_ENABLE"] = "off",
                ["MINIO_ROOT_USER"] = "dummykey",
                ["MINIO_ROOT_PASSWORD"] = "dummysecret",
            },
        };
        ProgramRun run = ProgramRun.Start(start);
        _run = run;
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Wait.UntilAsync(
            async () => run.HasExited
                ? throw new InvalidOperationException("MinIO exited. " + run.DescribeOutput())
                : await IsReadyAsync(http),
            TimeSpan.FromMinutes(2),
            () => "MinIO serves");
    }

    /// <summary>kill -9.</summary>
    public async Task KillAsync()
    {
        if (_run is { } run)
        {
            _run = null;
            await run.DisposeAsync();
        }
    }

    public async ValueTask DisposeAsync() => await KillAsync();

    private async Task<bool> IsReadyAsync(HttpClient http)
    {
        try
        {
            using HttpResponseMessage response = await http.GetAsync(Endpoint + "/minio/health/cluster");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
