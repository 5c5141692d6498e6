using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using LogBroker.Bench.Run;

namespace LogBroker.Bench.Tests;

/// <summary>Tests the setup steps of <c>bench/compare.sh</c>. The test itself serves the Kafka release.</summary>
public sealed class CompareScriptTests : IDisposable
{
    private const string Release = "/4.3.1/kafka_2.13-4.3.1.tgz";

    private readonly string _directory = Directory.CreateTempSubdirectory("bench-script").FullName;
    private readonly TcpListener _server = new(IPAddress.Loopback, 0);
    private readonly Dictionary<string, byte[]> _served = new() { [Release] = Archive() };
    private readonly Dictionary<string, string> _variables = [];
    private string _script = Path.Combine(RepositoryRoot.Path, "bench", "compare.sh");

    public CompareScriptTests() => _server.Start();

    private string Tools => Path.Combine(_directory, "tools");

    private string Digest => Convert.ToHexString(SHA512.HashData(_served[Release]));

    public void Dispose()
    {
        _server.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_release_that_matches_its_digest_is_unpacked(bool isLayoutOfGpg)
    {
        IEnumerable<string> lines = Digest.Chunk(8).Select(group => new string(group)).Chunk(6).Select(groups => string.Join(' ', groups));
        Publish(isLayoutOfGpg
            ? $"kafka_2.13-4.3.1.tgz: {string.Join("\n                      ", lines)}\n"
            : $"{Digest.ToLowerInvariant()}  kafka_2.13-4.3.1.tgz\n");

        // The wrong number of rounds ends the script after the download.
        await RunAsync("--download-kafka", "--rounds", "0");

        Assert.Equal(["kafka-4.3.1"], Directory.GetFileSystemEntries(Tools).Select(Path.GetFileName));
        Assert.True(File.Exists(Path.Combine(Tools, "kafka-4.3.1", "bin", "kafka-server-start.sh")));
    }

    [Theory]
    [InlineData("another digest", "does not match its .sha512 file")]
    [InlineData("<html>moved</html>", "holds no SHA-512 digest")]
    [InlineData(null, "could not download")]
    public async Task A_release_that_cannot_be_checked_leaves_nothing(string? published, string expected)
    {
        if (published is not null)
        {
            Publish(published == "another digest" ? new string('a', 128) : published);
        }

        (int exit, _, string errors) = await RunAsync("--download-kafka", "--rounds", "0");

        Assert.Equal(1, exit);
        Assert.Contains(expected, errors, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(Tools));
    }

    [Theory]
    [InlineData("there is no Kafka: give --kafka-home DIR", "--quick")]
    [InlineData("there is no option '--quik'", "--quik")]
    [InlineData("--kafka-home needs a value", "--kafka-home", "--quick")]
    [InlineData("either --quick or --full", "--quick", "--full")]
    [InlineData("/no/such holds no Kafka", "--kafka-home=/no/such")]
    [InlineData("/no/such is no program", "--kgo-bench", "/no/such")]
    [InlineData("Kafka cannot use '/my disk', which has a space", "--download-kafka", "--data-dir", "/my disk")]
    public async Task An_invalid_or_missing_argument_gives_a_one_line_error(string expected, params string[] arguments)
    {
        (int exit, _, string errors) = await RunAsync(arguments);

        Assert.Equal(2, exit);
        Assert.Contains(expected, Assert.Single(errors.TrimEnd().Split('\n')), StringComparison.Ordinal);
        Assert.False(Directory.Exists(Tools));
    }

    [Fact]
    public async Task An_old_Java_is_reported_before_anything_is_downloaded()
    {
        (_, _, string errors) = await RunAsync(javaVersion: "1.8.0", ["--download-kafka"]);

        Assert.StartsWith("compare.sh: Kafka needs Java 17 or later: install a JDK", errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Tools));
    }

    [Fact]
    public async Task A_clone_whose_path_has_a_space_gets_no_download()
    {
        _variables["BENCH_TOOLS"] = Path.Combine(_directory, "my projects");

        (_, _, string errors) = await RunAsync("--download-kafka");

        Assert.Contains("my projects', which has a space", errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_variables["BENCH_TOOLS"]));
    }

    [Fact]
    public async Task The_users_settings_and_locale_reach_no_broker()
    {
        string[] ignored = ["LOGBROKER__TopicDefaults__Durability", "LOGBROKER_TLS_CA", "KAFKA_OPTS", "KAFKA_HEAP_OPTS", "JMX_PORT"];
        Array.ForEach(ignored, name => _variables[name] = "1");
        _variables["LOGBROKER_MINIO"] = "minio";
        _variables["LANG"] = "de_DE.UTF-8";
        string bench = await WriteProgramAsync("bench/LogBroker.Bench/bin/Release/net10.0/LogBroker.Bench", "#!/bin/sh\nenv >&2\n");
        _script = await WriteProgramAsync("bench/compare.sh", await File.ReadAllTextAsync(_script, TestContext.Current.CancellationToken));

        (_, string notice, string environment) = await RunAsync("--systems", "logbroker", "--kgo-bench", bench);

        Assert.All(ignored, name => Assert.Contains($" {name}", notice, StringComparison.Ordinal));
        Assert.Empty(environment.Split('\n').Intersect(ignored.Select(name => $"{name}=1")));
        Assert.Superset(new HashSet<string> { "LOGBROKER_MINIO=minio", "LC_ALL=C.UTF-8" }, environment.Split('\n').ToHashSet());
    }

    [Fact]
    public async Task The_script_knows_every_option_of_the_command()
    {
        (_, string help, _) = await RunAsync("--help");
        string script = await File.ReadAllTextAsync(_script, TestContext.Current.CancellationToken);
        string cases = script[script.IndexOf("case $option in", StringComparison.Ordinal)..];
        Assert.All(new CompareOptions().All, option =>
        {
            Assert.Contains($"  {option.Name} ", help, StringComparison.Ordinal);
            Assert.Matches($" {option.Name}[ )]", cases);
        });
    }

    private static byte[] Archive()
    {
        using var bytes = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(bytes, CompressionMode.Compress)))
        {
            tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, "kafka_2.13-4.3.1/bin/kafka-server-start.sh"));
        }

        return bytes.ToArray();
    }

    private void Publish(string digestFile) => _served[Release + ".sha512"] = Encoding.ASCII.GetBytes(digestFile);

    private async Task<string> WriteProgramAsync(string path, string text)
    {
        string program = Path.Combine(_directory, path);
        Directory.CreateDirectory(Path.GetDirectoryName(program)!);
        await File.WriteAllTextAsync(program, text);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }

        return program;
    }

    private Task<ProgramResult> RunAsync(params string[] arguments) => RunAsync("21.0.1", arguments);

    private async Task<ProgramResult> RunAsync(string javaVersion, string[] arguments)
    {
        await WriteProgramAsync("bin/java", $"#!/bin/sh\necho 'openjdk version \"{javaVersion}\"' >&2\n");
        var start = new ProcessStartInfo("bash", [_script, .. arguments])
        {
            Environment =
            {
                ["KAFKA_DOWNLOAD_URL"] = $"http://{_server.LocalEndpoint}",
                ["no_proxy"] = "127.0.0.1",
                ["BENCH_TOOLS"] = Tools,
                ["JAVA_HOME"] = _directory,
                ["KAFKA_HOME"] = "",
                ["KGO_BENCH"] = "",
                ["NO_BUILD"] = "1",
            },
        };
        foreach ((string name, string value) in _variables)
        {
            start.Environment[name] = value;
        }

        using var stop = new CancellationTokenSource();
        Task serving = ServeAsync(stop.Token);
        ProgramResult result = await ProgramRun.CaptureAsync(start);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
        return result;
    }

    private async Task ServeAsync(CancellationToken stop)
    {
        while (true)
        {
            using TcpClient client = await _server.AcceptTcpClientAsync(stop);
            NetworkStream stream = client.GetStream();
            using var request = new StreamReader(stream);
            string path = (await request.ReadLineAsync(stop))!.Split(' ')[1];
            while (await request.ReadLineAsync(stop) is { Length: > 0 })
            {
                // Headers are of no interest.
            }

            byte[]? body = _served.GetValueOrDefault(path);
            string head = $"HTTP/1.1 {(body is null ? "404 Not Found" : "200 OK")}\r\nContent-Length: {body?.Length ?? 0}\r\n\r\n";
            await stream.WriteAsync((byte[])[.. Encoding.ASCII.GetBytes(head), .. body ?? []], stop);
        }
    }
}
