using System.Globalization;
using System.Text.RegularExpressions;

namespace LogBroker.Lint.Tests;

/// <summary>Compares the workflows with what the tests need, and with what CONTRIBUTING.md says about them.</summary>
public sealed partial class WorkflowTests
{
    private const string Checks = ".github/workflows/checks.yml";

    /// <summary>The checks once got Debian's Node.js 18, although a test client needs 22.</summary>
    [Fact]
    public void The_checks_get_the_Node_that_the_test_clients_need()
    {
        int needed = Repository.Files.Where(file => file.EndsWith("/package-lock.json", StringComparison.Ordinal))
            .SelectMany(file => NodeMinimum().Matches(Repository.Read(file)))
            .Max(MajorVersion);
        Match installed = NodeSetup().Match(Repository.Read(Checks));
        Assert.True(installed.Success, $"{Checks} does not install Node.js");
        Assert.InRange(MajorVersion(installed), needed, int.MaxValue);
    }

    [Fact]
    public void Contributors_are_warned_for_as_long_as_a_release_has_no_Kafka()
    {
        bool hasKafka = Repository.Read(Checks).Contains("LOGBROKER_PEERS", StringComparison.Ordinal);
        bool warns = Repository.Read("CONTRIBUTING.md").Contains("skips all checks that need Kafka", StringComparison.Ordinal);
        Assert.Equal(!hasKafka, warns);
    }

    private static int MajorVersion(Match match) => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex("""\"node": ">= ?(\d+)""")]
    private static partial Regex NodeMinimum();

    [GeneratedRegex(@"uses: actions/setup-node@.*\s+with:\s+node-version: (\d+)")]
    private static partial Regex NodeSetup();
}
