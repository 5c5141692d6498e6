using System.Diagnostics;
using LogBroker.TestTools;

namespace LogBroker.Lint.Tests;

/// <summary>.ci/run fails unless the tests and scripts of the guarantees have run.</summary>
public sealed class CiGuaranteeTests : IDisposable
{
    private const string Heavy = TestEffort.Skipped;

    private static readonly string[] Guards = ["LogBroker.SyncTests.Syncs", "LogBroker.KillTests.Kills", "tests/chaos.sh"];
    private static readonly string[] AllPassed = [Case("SyncTests.Syncs", "passed"), Case("KillTests.Kills", "passed"), Script("passed")];

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("logbroker-ci-");

    [Theory]
    [InlineData("OtherTests.Any", "strace is not installed", 0)]
    [InlineData("SyncTests.Syncs", "strace is not installed", 1)]
    [InlineData("SyncTests.Syncs", "", 1)]
    [InlineData("SyncTests.Syncs", "no Kafka: set LOGBROKER_PEERS", 0)]
    [InlineData("SyncTests.Syncs", Heavy, 0)]
    public void Only_a_missing_peer_skips_a_guarantee(string test, string message, int exitCode) =>
        Assert.Equal(exitCode, Run([.. AllPassed, Case(test, "skipped", message)]).ExitCode);

    [Fact]
    public void A_script_of_a_guarantee_may_not_skip_a_part() =>
        Assert.Equal(1, Run([.. AllPassed, Script("skipped", "SKIP: no network namespaces")]).ExitCode);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Every_test_of_a_guarantee_must_have_run(int leftOut)
    {
        (int exitCode, string[] lines) = Run([.. AllPassed.Where((_, index) => index != leftOut)]);
        Assert.Equal(1, exitCode);
        Assert.Contains(Guards[leftOut], Assert.Single(lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Each_heavy_case_must_have_run()
    {
        string[] cases = [.. AllPassed, Case("KillTests.Kills", "skipped", Heavy, "(nodes: 5)")];
        Assert.Contains("Kills(nodes: 5)", Assert.Single(Run(cases).Lines), StringComparison.Ordinal);
        Assert.Equal(0, Run([.. cases, Case("KillTests.Kills", "passed", arguments: "(nodes: 5)")]).ExitCode);
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private static string Case(string test, string outcome, string message = "", string arguments = "") =>
        $"a.dll\tLogBroker.{test.Replace('.', '\t')}\t{outcome}\t0.1\tLogBroker.{test}{arguments}\t{message}";

    private static string Script(string outcome, string message = "") =>
        $"\ttests/chaos.sh\t\t{outcome}\t0\ttests/chaos.sh --membership --seed 1\t{message}";

    private (int ExitCode, string[] Lines) Run(string[] cases)
    {
        string guards = Path.Combine(_directory.FullName, "guards");
        string results = Path.Combine(_directory.FullName, "cases");
        File.WriteAllLines(guards, Guards);
        File.WriteAllLines(results, cases);
        var start = new ProcessStartInfo("awk", ["-f", ".ci/guarantees.awk", guards, results])
        {
            WorkingDirectory = RepositoryRoot.Path,
        };
        ProgramResult awk = ProgramRun.Capture(start);
        return (awk.ExitCode, awk.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }
}
