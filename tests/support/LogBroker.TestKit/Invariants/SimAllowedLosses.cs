using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// Records the rules of the manual by which the checks of a seed excuse a loss. A check that tolerates missing acknowledged data must call
/// <see cref="Allow"/>. Not thread-safe.
/// </summary>
internal sealed class SimAllowedLosses(SimTrace trace)
{
    private readonly HashSet<(SimLossRule Rule, TopicPartition Partition, string What)> _allowed = [];

    /// <summary>The trace of the cluster that runs now.</summary>
    public SimTrace Trace { get; set; } = trace;

    public IReadOnlyList<SimLossRule> Rules => [.. _allowed.Select(allowed => allowed.Rule).Distinct().Order()];

    /// <summary>The rule's name as the manual writes it, such as "No intact copy".</summary>
    public static string NameOf(SimLossRule rule) =>
        Regex.Replace(rule.ToString(), @"\B[A-Z]", capital => " " + capital.Value.ToLowerInvariant());

    /// <summary>Names the rule in the text of the trace, once for each partition and check. The trace's hash does not change.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="partition">The partition that may lack records.</param>
    /// <param name="what">A constant text that says what the check tolerates.</param>
    public void Allow(SimLossRule rule, TopicPartition partition, string what)
    {
        if (_allowed.Add((rule, partition, what)) && Trace.IsText)
        {
            Trace.WriteLine("loss allowed", 0, $"by \"{NameOf(rule)}\" in {partition}: {what}");
        }
    }
}
