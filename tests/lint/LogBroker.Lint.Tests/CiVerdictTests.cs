using System.Diagnostics;
using LogBroker.TestTools;

namespace LogBroker.Lint.Tests;

/// <summary>.ci/run once passed when a chaos run lost a record only at its first try, and when a guarantee's test was skipped.</summary>
public sealed class CiVerdictTests : IDisposable
{
    private const string Page = "| 1 | durable | yes | `SyncTests.Syncs`, `KillTests`, `tests/chaos.sh --membership` |\n";
    private const string Timeout = "System.TimeoutException : after 60 s";
    private const string Heavy = TestEffort.Skipped;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("logbroker-ci-");

    [Theory]
    [InlineData("OtherTests.Any", "failed", Timeout, "retry")]
    [InlineData("OtherTests.Any", "failed", "LostOnReplica: 1 | at ScenarioTest.PlayAsync() in Chaos/ScenarioTest.cs", "fail")]
    [InlineData("Simulator.Tests.OtherTests.Any", "failed", "Assert.Null() Failure", "fail")]
    [InlineData("OtherTests.Any", "failed", Timeout + " | invariant broken: start <= end", "fail")]
    [InlineData("SyncTests.Syncs", "failed", Timeout, "fail")]
    [InlineData("KillTests.Any", "failed", Timeout, "fail")]
    [InlineData("OtherTests.Any", "skipped", "strace is not installed", "skip")]
    [InlineData("SyncTests.Syncs", "skipped", "strace is not installed", "skip fail")]
    [InlineData("SyncTests.Syncs", "skipped", "", "skip fail")]
    [InlineData("KillTests.Any", "skipped", "needs root", "skip fail")]
    [InlineData("KillTests.Any", "skipped", "no Kafka: set LOGBROKER_PEERS", "skip")]
    [InlineData("KillTests.Any", "skipped", Heavy, "")]
    [InlineData("KillTests.Any", "passed", "", "")]
    public void No_finding_is_retried_and_only_a_missing_peer_skips_a_guarantee(
        string test, string outcome, string message, string verdicts)
    {
        string[] lines = Run("verdict.awk", Case(test, outcome, message)).Lines;
        Assert.Equal(verdicts, string.Join(' ', lines.Select(line => line.Split('\t')[0])));
    }

    [Fact]
    public void A_script_of_a_guarantee_may_not_skip_a_part() => Assert.Contains(
        Run("verdict.awk", Script("skipped", "SKIP: no network namespaces")).Lines,
        line => line.StartsWith("fail\t", StringComparison.Ordinal));

    [Fact]
    public void Every_named_test_and_each_of_its_heavy_cases_must_have_run()
    {
        string[] all =
        [
            Case("SyncTests.Syncs", "passed"), Case("KillTests.Quick", "passed"), Case("KillTests.Long", "skipped", Heavy),
            Case("KillTests.Long", "passed"), Script("passed"),
        ];
        Assert.Equal(0, Run("missing.awk", all).ExitCode);
        foreach ((int leftOut, string name) in new[] { (0, "SyncTests.Syncs"), (3, "KillTests.Long"), (4, "tests/chaos.sh --membership") })
        {
            (int exitCode, string[] lines) = Run("missing.awk", [.. all.Where((_, index) => index != leftOut)]);
            Assert.Equal(1, exitCode);
            Assert.Contains(name, Assert.Single(lines), StringComparison.Ordinal);
        }
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private static string Case(string test, string outcome, string message = "") =>
        $"a.dll\tLogBroker.{test[..test.LastIndexOf('.')]}\t{test.Split('.')[^1]}\t{outcome}\t0.1\tLogBroker.{test}\t{message}";

    private static string Script(string outcome, string message = "") =>
        $"\ttests/chaos.sh\t\t{outcome}\t0\ttests/chaos.sh --membership --seed 1\t{message}";

    private (int ExitCode, string[] Lines) Run(string program, params string[] cases)
    {
        string page = Path.Combine(_directory.FullName, "guarantees.md");
        string results = Path.Combine(_directory.FullName, "cases");
        File.WriteAllText(page, Page);
        File.WriteAllLines(results, cases);
        var start = new ProcessStartInfo("awk", ["-f", ".ci/guarantees.awk", "-f", ".ci/" + program, page, results])
        {
            WorkingDirectory = RepositoryRoot.Path,
        };
        ProgramResult awk = ProgramRun.Capture(start);
        return (awk.ExitCode, awk.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }
}
