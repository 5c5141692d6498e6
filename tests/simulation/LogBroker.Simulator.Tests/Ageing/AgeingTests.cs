using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Memory, disk and the work of a start depend on what exists now, not on what has happened. In each round tenants and leaders come and go,
/// and everything that they leave behind expires. A failure names the types, keys or files that have grown.
/// </summary>
public sealed class AgeingTests(ITestOutputHelper output)
{
    private const int Rounds = 12;
    private const int TenantsAtOnce = 4;
    private const double GrowthMax = 1.1;

    /// <summary>
    /// Structures with a size limit: a partition's 64 append times and 32 read cursors, and the cleaner's buffer for one batch.
    /// </summary>
    private static readonly string[] Bounded = ["AppendTimes", "AppendTimes._marks", "Cursor", "RecordMemory._array"];

    /// <summary>Epoch markers do accumulate: each stays until the log start passes it, which never happens in a compacted log.</summary>
    private static readonly string[] EpochMarkers = ["EpochMarkers", "EpochTable._markers", "LogEpochs._markers"];

    [HeavyFact]
    public void AClusterIsNoLargerAfterTwelveRoundsThanAfterTwo() => Age(tenantsPerRound: TenantsAtOnce);

    [HeavyFact]
    [Trait(TestTraits.Category, TestTraits.Long)]
    public void AClusterDoesNotGrowUnderHeavyTenantChurn() => Age(tenantsPerRound: 168);

    private static void RunRound(AgeingCluster cluster, IEnumerable<int> numbers)
    {
        foreach (int[] some in numbers.Chunk(TenantsAtOnce))
        {
            Tenant[] tenants = [.. some.Select(number => new Tenant(cluster, number))];
            Array.ForEach(tenants, tenant => tenant.Arrive());
            cluster.Run(600); // for the uploads
            cluster.Script.Cluster.Network.Reset(new NodeId(1), new NodeId(2));
            Array.ForEach(tenants, tenant => tenant.Leave());
        }

        cluster.Run(3_000); // for the sessions, the producers and the transactional ids
        cluster.LeadAllFrom(2);
        cluster.LeadAllFrom(1);
        for (int i = 0; i < 6; i++)
        {
            cluster.SkipEightDays(); // each expiry may start another: an offset, its tombstone, their segment, its backup
        }

        cluster.TrimMetadata();
        cluster.TrimMetadata(); // a snapshot forgets only the deletions before the previous one
    }

    private static IEnumerable<string> PartsOf(Usage usage) => usage.Parts.Except(Bounded).Except(EpochMarkers);

    private static long TotalOf(Usage usage) => PartsOf(usage).Sum(part => usage[part]);

    /// <summary>Finds a leak that is small beside the total. Backups and segments are replaced in cycles, so it compares ranges.</summary>
    private static bool KeepsGrowing(Usage[] rounds, string part) =>
        rounds[^4..].Min(usage => usage[part]) > (GrowthMax * rounds[1..5].Max(usage => usage[part])) + rounds[0].Noise;

    private static string Describe(Usage[] rounds)
    {
        var text = new StringBuilder($"{rounds[0].Name}: {string.Join(' ', rounds.Select(TotalOf))}");
        IEnumerable<string> grown = rounds[^1].Parts.Where(part => rounds[^1][part] > rounds[1][part] + rounds[0].Noise);
        foreach (string part in grown.OrderByDescending(part => rounds[^1][part] - rounds[1][part]).Take(20))
        {
            string amounts = string.Join(' ', rounds.Select(usage => usage[part]));
            text.Append($"\n  {part}: {amounts}{rounds[^1].Paths.GetValueOrDefault(part)}");
        }

        return text.ToString();
    }

    private void Age(int tenantsPerRound)
    {
        using var cluster = new AgeingCluster();
        Tenant.CreateShared(cluster);
        SimNode[] neverRestarted = [cluster.Script.Node(1), cluster.Script.Node(2)];
        List<Usage> steady = [];
        List<Usage> varying = [];
        for (int round = 0; round < Rounds; round++)
        {
            RunRound(cluster, Enumerable.Range(round * tenantsPerRound, tenantsPerRound));
            steady.AddRange(neverRestarted.SelectMany(Footprint.Of));
            varying.AddRange([Footprint.Of(cluster.Store), .. neverRestarted.Select(Footprint.HandlesOf)]);
            steady.AddRange(cluster.Restart());
        }

        List<string> grown = [];
        foreach (Usage[] rounds in steady.Concat(varying).GroupBy(usage => usage.Name).Select(same => same.ToArray()))
        {
            output.WriteLine(Describe(rounds));
            grown.AddRange(PartsOf(rounds[^1]).Where(part => KeepsGrowing(rounds, part)).Select(part => $"{rounds[0].Name}: {part}"));
            if (steady.Contains(rounds[0]) && TotalOf(rounds[^1]) > GrowthMax * TotalOf(rounds[1]))
            {
                grown.Add($"{rounds[0].Name}: the total");
            }
        }

        Assert.True(grown.Count == 0, $"these have grown; the output has the amounts after each round:\n{string.Join('\n', grown)}");
    }
}
