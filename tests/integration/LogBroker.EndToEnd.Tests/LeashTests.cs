using System.Diagnostics;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Killing a test run or a test script must leave none of its brokers running.</summary>
public sealed class LeashTests
{
    private const string PlaceVariable = "LEASH_TESTS_PLACE";
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static readonly string Configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    [Fact]
    public Task The_broker_of_a_test_ends_with_a_killed_test_host() => Ends(
        Path.Combine(AppContext.BaseDirectory, "LogBroker.EndToEnd.Tests"),
        ["-explicit", "only", "-method", $"{typeof(LeashTests).FullName}.{nameof(Runs_a_broker_until_killed)}"]);

    [Fact]
    public Task The_broker_of_a_script_ends_with_a_killed_script() => Ends(
        "bash",
        [
            "-c",
            $"""
            source "$0"
            broker_flags=(--grpc 127.0.0.1:0 --http 127.0.0.1:0)
            start_broker
            echo "$broker_pid" > "${PlaceVariable}.new"
            mv "${PlaceVariable}.new" "${PlaceVariable}"
            sleep 300
            """,
            Path.Combine(RepositoryRoot.Path, "tests/integration/smoke/broker.bash"),
        ]);

    /// <summary>Runs only in the test host that the first test starts and kills.</summary>
    [Fact(Explicit = true)]
    public async Task Runs_a_broker_until_killed()
    {
        string place = Environment.GetEnvironmentVariable(PlaceVariable)!;
        await using ServerProcess server = await ServerProcess.StartAsync(place + ".data");
        await File.WriteAllTextAsync(place + ".new", $"{server.ProcessId}");
        File.Move(place + ".new", place);
        await server.WaitForExitAsync(Timeout.InfiniteTimeSpan);
    }

    private static async Task Ends(string program, string[] arguments)
    {
        using var directory = new TestDirectory();
        string place = directory.File("pid");
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = directory.Path,
            Environment = { [PlaceVariable] = place, ["TMPDIR"] = directory.Path, ["CONFIGURATION"] = Configuration },
        };

        // As from a terminal, not from within a test.
        start.Environment.Remove("LOGBROKER_TEST_LEASH");
        await using var host = ProgramRun.Start(start);
        await Wait.UntilAsync(() => File.Exists(place) || host.HasExited, Deadline);
        Assert.True(File.Exists(place), "it ended: " + host.DescribeOutput());
        string broker = "/proc/" + (await File.ReadAllTextAsync(place)).Trim();
        Assert.True(Directory.Exists(broker));
        host.Kill();
        await Wait.UntilAsync(() => !Directory.Exists(broker), Deadline);
    }
}
