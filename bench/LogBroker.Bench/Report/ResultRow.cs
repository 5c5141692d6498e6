using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Report;

/// <summary>A line of the table of results.</summary>
/// <param name="Scenario">The name of the scenario.</param>
/// <param name="Words">What is measured, and its unit where the values do not carry it.</param>
/// <param name="Figure">The number that is shown.</param>
/// <param name="Client">The load program whose figures are compared; null for the better one of each system.</param>
internal sealed record ResultRow(string Scenario, string Words, Figure Figure, string? Client = null)
{
    /// <summary>The lines in their order; a scenario may have several.</summary>
    public static IReadOnlyList<ResultRow> All { get; } =
    [
        new("W1-A", "one producer, one partition, MB/s", Figures.InMegabytes),
        new("W1-B", "one producer, one partition, MB/s", Figures.InMegabytes),
        new("W2-A", "4 producers, 8 partitions, MB/s", Figures.InMegabytes),
        new("W2-B", "4 producers, 8 partitions, MB/s", Figures.InMegabytes),
        new("W2-B-64", "4 producers, 64 partitions, MB/s", Figures.InMegabytes),
        new("W3-A-in", "records of 100 bytes written a second", Figures.InRecords),
        new("W3-A-out", "records of 100 bytes read a second", Figures.OutRecords),
        new("W4-A", "2 producers beside 2 readers, MB/s in", Figures.InMegabytes),
        new("W4-A-group", "2 producers beside a group of 2, MB/s in", Figures.InMegabytes),
        new("W5-A-5000", "end to end at 5,000 records/s, p50", Figures.EndToEndP50),
        new("W5-A-5000", "end to end at 5,000 records/s, p99", Figures.EndToEndP99),
        new("W5-A-20000", "end to end at 20,000 records/s, p99", Figures.EndToEndP99),
        new("W5-B-5000", "end to end at 5,000 records/s, p50", Figures.EndToEndP50),
        new("W5-B-5000", "end to end at 5,000 records/s, p99", Figures.EndToEndP99),
        new("W6-A", "one record at a time, records/s", Figures.InRecords),
        new("W6-B", "one record at a time, records/s", Figures.InRecords),
        new("W7-B-1", "one record a batch, 1 caller, records/s", Figures.InRecords),
        new("W7-B-16", "one record a batch, 16 callers, records/s", Figures.InRecords),
        new("W7-B-256", "one record a batch, 256 callers, records/s", Figures.InRecords),
        new("W8-warm-1", "one reader catches up, warm cache, MB/s", Figures.OutMegabytes),
        new("W8-warm-4", "4 readers catch up, warm cache, MB/s", Figures.OutMegabytes),
        new("W8-cold-1", "one reader catches up, cold cache, MB/s", Figures.OutMegabytes),
        new("W8-cold-4", "4 readers catch up, cold cache, MB/s", Figures.OutMegabytes),
        new("W9-A", "end to end to 5 groups at 10,000 records/s, p99", Figures.EndToEndP99),
        new("W10-A", "3 nodes, one producer, MB/s", Figures.InMegabytes),
        new("W10-B", "3 nodes, one producer, MB/s", Figures.InMegabytes),
        new("W10-A-5000", "3 nodes, acknowledgement at 5,000 records/s, p99", Figures.AckP99),
        new("W10-B-5000", "3 nodes, acknowledgement at 5,000 records/s, p99", Figures.AckP99),
        new("W11-kill", "pause of producers after SIGKILL of a leader", Figures.Unavailable),
        new("W11-term", "pause of producers after SIGTERM to a leader", Figures.Unavailable),
        new("W11-rejoin", "a node that missed 3 GB catches up, MB/s", Figures.CatchUp),
        new("W11-idle-300", "3 idle nodes, 300 partitions, CPU in % of one core", Figures.BrokerCpuPercent),
        new("W11-idle-300", "the busiest of these nodes", Figures.BusiestNodeCpuPercent),
        new("W11-idle-1", "3 idle nodes, one partition: the busiest", Figures.BusiestNodeCpuPercent),
        new("MOVE-B", "pause of producers while partitions move, median of 20", Figures.MovePause),
        new("MOVE-B", "the longest of these pauses", Figures.MovePauseWorst),
        new("MOVE-B", "time to move 40 MB to three other nodes, median of 20", Figures.MoveTime),
        new("MOVE-B", "the longest of these times", Figures.MoveTimeWorst),
        new("W12-A-1", "end to end over 1 partition, p99", Figures.EndToEndP99),
        new("W12-A-32", "end to end over 32 partitions, p99", Figures.EndToEndP99),
        new("W12-A-256", "end to end over 256 partitions, p99", Figures.EndToEndP99),
        new("W12-idle-256", "idle, 256 partitions, CPU in % of one core", Figures.BrokerCpuPercent),
        .. SameClient(),
        new("START-clean", "restart with 10 GB after a stop", Figures.Restart),
        new("START-clean", "memory while 10 GB are written", Figures.RssAnon),
        new("START-kill", "restart with 10 GB after SIGKILL", Figures.Restart),
        new("GROUP-converge", "time until 100 members have divided 1,000 partitions", Figures.Step),
        new("GROUP-join", "first record after joining an empty group", Figures.Step),
        new("GROUP-join-second", "first record after joining another member", Figures.Step),
        new("GROUP-leave", "rebalance after a clean leave", Figures.Step),
        new("GROUP-death", "rebalance after SIGKILL, 6 s session timeout", Figures.Step),
        new("COMPACT-B", "compaction, one thread, MB/s", Figures.Compacted),
        new("TABLE-1", "look-up by key, one caller, p50", Figures.GetP50),
        new("TABLE-64", "look-ups by key a second, 64 callers", Figures.Gets),
        new("IDEM-A-one", "throughput with / without idempotence, one batch in flight", Figures.IdempotenceShare),
        new("IDEM-A", "throughput with / without idempotence, defaults", Figures.IdempotenceShare),
    ];

    /// <summary>The first line of a scenario, whose words are also the title of its chart; null for a scenario without one.</summary>
    public static ResultRow? Of(Scenario scenario) => All.FirstOrDefault(r => r.Scenario == scenario.Name);

    /// <summary>The rows for each client's performance and its cost to the broker.</summary>
    private static IEnumerable<ResultRow> SameClient()
    {
        foreach (Scenario scenario in SameClientScenarios.All)
        {
            Figure figure = Figures.Headline(scenario)[0];
            foreach (string client in SameClientScenarios.ClientsOf(scenario))
            {
                string words = $"{SameClientScenarios.WordsOf(scenario)}, {client}";
                yield return new ResultRow(scenario.Name, $"{words}, {figure.Title}", figure, client);
                yield return new ResultRow(scenario.Name, $"{words}, {Figures.BrokerCpu.Title}", Figures.BrokerCpu, client);
            }
        }
    }
}
