using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests.Histories;

/// <summary>Compares the checker with a slow reference implementation on many small histories.</summary>
public sealed class TwoImplementationsTests
{
    private const int HistoriesCount = 3000;

    [Fact]
    public void Histories_without_injected_errors_are_valid()
    {
        for (int seed = 0; seed < HistoriesCount; seed++)
        {
            var made = RandomHistory.Make(seed, errorRate: 0);
            var report = HistoryChecker.Check(made.History, new CheckOptions { Replicas = made.Replicas });
            Assert.True(report.IsValid, $"seed {seed}: {report}\n{Text(made.History)}");
        }
    }

    [Theory]
    [HeavyData(0.02)]
    [InlineData(0.1)]
    [HeavyData(0.4)]
    public void Both_checkers_find_the_same_kinds_of_anomaly(double errorRate)
    {
        var found = new HashSet<Anomaly>();
        for (int seed = 0; seed < HistoriesCount; seed++)
        {
            var made = RandomHistory.Make(seed, errorRate);
            var options = new CheckOptions { Replicas = made.Replicas, PlainWriters = new HashSet<int> { 2 } };
            var expected = PlainChecker.Check(made.History, options);
            var report = HistoryChecker.Check(made.History, options);
            var kinds = report.Kinds.ToHashSet();
            if (expected.Contains(Anomaly.Duplicate) || expected.Contains(Anomaly.InconsistentOffsets)
                || report.Findings.Any(finding => finding.Kind == Anomaly.Duplicate))
            {
                // If the values have no single order, both checkers report only real anomalies, but each may miss some.
                kinds.Remove(Anomaly.RealtimeCycle);
                expected.Remove(Anomaly.RealtimeCycle);
            }

            found.UnionWith(kinds);
            Assert.True(
                expected.SetEquals(kinds),
                $"seed {seed}: expected {string.Join(", ", expected.Order())}; found {report}\n{Text(made.History)}");
        }

        Assert.True(found.Count > (errorRate < 0.1 ? 12 : 16), $"the histories show only {string.Join(", ", found)}");
    }

    private static string Text(History history)
    {
        using var text = new StringWriter();
        HistoryText.Write(history, text);
        return text.ToString();
    }
}
