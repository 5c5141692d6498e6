using System.Diagnostics;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Killing a test run or a test script must leave none of its brokers running.</summary>
public sealed class LeashTests
{
    private const string PidFileVariable = "LEASH_TESTS_PLACE";
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static readonly string Configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    [Fact]
    public Task The_broker_of_a_test_ends_with_a_killed_test_host() => KillAndWaitForBrokerExitAsync(
        Path.Combine(AppContext.BaseDirectory, "LogBroker.EndToEnd.Tests"),
        ["-explicit", "only", "-method", $"{typeof(LeashTests).FullName}.{nameof(Runs_a_broker_until_killed)}"]);

    [Fact]
    public Task The_broker_of_a_script_ends_with_a_killed_script() => KillAndWaitForBrokerExitAsync(
        "bash",
        [
            "-c",
            $"""
            source "$0"
            broker_flags=(--grpc 127.0.0.1:0 --http 127.0.0.1:0)
            start_broker
            echo "$broker_pid" > "${PidFileVariable}.new"
            mv "${PidFileVariable}.new" "${PidFileVariable}"
            sleep 300
            """,
            Path.Combine(RepositoryRoot.Path, "tests/integration/smoke/broker.bash"),
        ]);

    /// <summary>Runs only in the test host that the first test starts and kills.</summary>
    [Fact(Explicit = true)]
    public async Task Runs_a_broker_until_killed()
    {
        string pidFile = Environment.GetEnvironmentVariable(PidFileVariable)!;
        await using ServerProcess server = await ServerProcess.StartAsync(pidFile + ".data");
        await File.WriteAllTextAsync(pidFile + ".new", $"{server.ProcessId}");
        File.Move(pidFile + ".new", pidFile);
        await server.WaitForExitAsync(Timeout.InfiniteTimeSpan);
    }

    private static async Task KillAndWaitForBrokerExitAsync(string program, string[] arguments)
    {
        using var directory = new TestDirectory();
        string pidFile = directory.File("pid");
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = directory.Path,
            Environment = { [PidFileVariable] = pidFile, ["TMPDIR"] = directory.Path, ["CONFIGURATION"] = Configuration },
        };

        // As from a terminal, not from within a test.
        start.Environment.Remove("LOGBROKER_TEST_LEASH");
        await using var host = ProgramRun.Start(start);
        await Wait.UntilAsync(() => File.Exists(pidFile) || host.HasExited, Deadline);
        Assert.True(File.Exists(pidFile), "it ended: " + host.DescribeOutput());
        string broker = "/proc/" + (await File.ReadAllTextAsync(pidFile)).Trim();
        Assert.True(Directory.Exists(broker));
        host.Kill();
        await Wait.UntilAsync(() => !Directory.Exists(broker), Deadline);
    }
}
