using LogBroker.Cluster;
using LogBroker.Hosting;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;

namespace LogBroker.Server.GrpcApi;

/// <summary>Lists the problems that this node sees, each as a sentence with a command that shows details. Pure.</summary>
internal static class ClusterProblems
{
    private const string NodesCommand = "logbroker cluster nodes";
    private const string DamageManual = "docs/operations/damaged-data.md";

    /// <summary>The problems, those that matter most first.</summary>
    public static List<Problem> Of(BrokerStatus status, ClusterDescription cluster, long diskLowPercent, string? certProblem = null)
    {
        var problems = new List<Problem>();
        AddCluster(problems, status, cluster);
        if (status.PartitionsQuarantined > 0)
        {
            Add(problems, Problem.Types.Scope.Cluster, true, "logbroker cluster partitions",
                $"{status.PartitionsQuarantined} partitions are quarantined: damaged records were found");
        }

        long freePercent = status.DiskTotalBytes == 0 ? 100 : (long)(100.0 * status.DiskFreeBytes / status.DiskTotalBytes);
        if (status.DiskFull)
        {
            Add(problems, Problem.Types.Scope.Node, true, NodesCommand,
                $"the disk is full ({freePercent} % free): writes are rejected until space is freed");
        }
        else if (freePercent < diskLowPercent)
        {
            Add(problems, Problem.Types.Scope.Node, false, NodesCommand, $"the disk is nearly full: {freePercent} % free");
        }

        AddClock(problems, status);
        if (certProblem is not null)
        {
            Add(problems, Problem.Types.Scope.Node, false, "logbroker certs list", $"{certProblem}");
        }

        return [.. problems.OrderByDescending(problem => problem.Critical)];
    }

    /// <summary>This node's own problems: it is stalled, or has not caught up with the controller's metadata.</summary>
    public static List<Problem> OfNode(IBroker broker)
    {
        var problems = new List<Problem>();
        if (broker.Health.Stall is { } stall)
        {
            Add(problems, Problem.Types.Scope.Node, true, NodesCommand, $"{stall}");
        }
        else if (broker.Status.MetadataDamage is { } damage)
        {
            Add(problems, Problem.Types.Scope.Node, true, "logbroker storage recover --help",
                $"the metadata log is damaged, and is repaired once the other nodes have a controller: {damage}");
        }
        else if (broker.NotReady is not null && broker.Controller != NodeId.None)
        {
            Add(problems, Problem.Types.Scope.Node, false, NodesCommand, $"the node has not caught up with the cluster's metadata yet");
        }

        return problems;
    }

    /// <summary>Damage in replicas that still serve. Quarantined ones are a problem of their own.</summary>
    /// <param name="damage">This node's damaged replicas.</param>
    /// <param name="mayName">True for a topic that the caller may see.</param>
    public static List<Problem> OfDamage(IReadOnlyList<DamagedReplica> damage, Func<string, bool> mayName)
    {
        var problems = new List<Problem>();
        DamagedReplica[] serving = [.. damage.Where(replica => !replica.IsQuarantined)];
        if (serving.Length == 0)
        {
            return problems;
        }

        string what = serving.Length == 1 ? "is damaged, and still serves" : "are damaged, and still serve";
        string example = "";
        string command = "logbroker cluster scrub --wait";
        if (serving.FirstOrDefault(replica => mayName(replica.Partition.Topic)) is { } first)
        {
            example = $": {(serving.Length == 1 ? "" : "the first is ")}{first.Partition} ({first.Detail})";
            if (serving.All(replica => replica.Partition.Topic == first.Partition.Topic))
            {
                command += $" --topic {first.Partition.Topic}";
            }
        }

        string wayOut = example.Contains(DamageManual, StringComparison.Ordinal) ? "" : $"; follow {DamageManual}";
        Add(problems, Problem.Types.Scope.Node, false, command, $"{Partitions(serving.Length)} {what}{example}{wayOut}");
        return problems;
    }

    /// <summary>A store that fails, and records that stay out of it. Names no topic, because the caller may not see all.</summary>
    /// <param name="archive">This node's status.</param>
    /// <param name="uploadIntervalMs">Archive:UploadInterval.</param>
    public static List<Problem> OfArchive(GetArchiveStatusResponse archive, long uploadIntervalMs)
    {
        const string Command = "logbroker archive status";
        const long GraceMs = 5 * 60_000;
        var problems = new List<Problem>();

        // A rolling restart waits for health after each node, also one that adds the store, upgrades or downgrades.
        if (archive is { AwaitsController: false, Problem.Length: > 0 })
        {
            Add(problems, Problem.Types.Scope.Node, false, Command, $"the archive fails: {archive.Problem}");
        }
        else if (!archive.AwaitsController && archive.Partitions.Count(p => p.Problem.Length > 0) is > 0 and var failing)
        {
            // The store's own messages begin with its URL, and have only the ids of topics.
            string? cause = archive.Partitions.Select(p => p.Problem)
                .FirstOrDefault(problem => problem.StartsWith(archive.Url + ": ", StringComparison.Ordinal));
            Add(problems, Problem.Types.Scope.Node, false, Command,
                $"the archive fails for {Partitions(failing)}{(cause is null ? "" : ": " + cause)}");
        }

        long[] lateMs = [.. archive.Partitions.Select(p => p.UnarchivedAgeMs).Where(age => age > (2 * uploadIntervalMs) + GraceMs)];
        if (lateMs.Length > 0)
        {
            Add(problems, Problem.Types.Scope.Node, false, Command,
                $"records of {Partitions(lateMs.Length)} have not been archived for up to {lateMs.Max() / 60_000} minutes");
        }

        return problems;
    }

    /// <summary>Summarizes the problems in one sentence.</summary>
    public static string Summary(IReadOnlyList<Problem> problems, BrokerStatus status) => problems.Count switch
    {
        0 => FormattableString.Invariant($"healthy: {status.Topics} topics, {status.Partitions} partitions, all online"),
        1 => problems[0].Sentence,
        _ => $"{problems.Count} problems: {problems[0].Sentence}",
    };

    private static void AddClock(List<Problem> problems, BrokerStatus status)
    {
        if (status.ClockOffsetMs != 0)
        {
            string direction = status.ClockOffsetMs > 0 ? "ahead of" : "behind";
            string other = status.HasClockMajority
                ? "the majority's, which is used instead: set it"
                : "the time that a majority last agreed on: start the other nodes, and set the clocks that are wrong";
            Add(problems, Problem.Types.Scope.Node, false, NodesCommand,
                $"the clock is {Duration(Math.Abs(status.ClockOffsetMs))} {direction} {other}");
        }
        else if (status.ClockSpreadMs != 0)
        {
            Add(problems, Problem.Types.Scope.Node, false, NodesCommand,
                $"the nodes' clocks differ by {Duration(status.ClockSpreadMs)}, and compaction waits until a majority agrees: set them");
        }
    }

    private static FormattableString Duration(long ms) => TimeSpan.FromMilliseconds(ms) switch
    {
        { TotalDays: >= 2 } time => (FormattableString)$"{time.TotalDays:0} days",
        { TotalMinutes: >= 2 } time => $"{time.TotalMinutes:0} minutes",
        var time => $"{time.TotalSeconds:0} s",
    };

    private static void AddCluster(List<Problem> problems, BrokerStatus status, ClusterDescription cluster)
    {
        const Problem.Types.Scope Scope = Problem.Types.Scope.Cluster;
        foreach (NodeDescription outdated in cluster.Nodes.Where(node => node.IsOutdated))
        {
            // Only this node knows why it has refused the peer.
            Add(problems, Problem.Types.Scope.Node, true, NodesCommand, $"{ClusterFeature.UpgradeAdvice(outdated.Node)}");
        }

        NodeId[] unreachable = [.. cluster.Nodes.Where(node => !node.IsReachable).Select(node => node.Node)];
        if (cluster.Cluster is null)
        {
            Add(problems, Scope, true, NodesCommand, unreachable.Length == 0
                ? (FormattableString)$"the cluster is not formed yet"
                : $"the cluster is not formed: cannot reach node {string.Join(", ", unreachable)}");
            return;
        }

        if (cluster.Controller == NodeId.None)
        {
            Add(problems, Scope, true, NodesCommand, $"the cluster has no controller: topics cannot be changed");
        }

        if (status.PartitionsLeaderless > 0)
        {
            Add(problems, Scope, true, "logbroker cluster partitions --leaderless",
                $"{status.PartitionsLeaderless} partitions have no leader");
        }

        if (unreachable.Length > 0)
        {
            string nodes = $"{(unreachable.Length == 1 ? "node" : "nodes")} {string.Join(", ", unreachable)}";
            Add(problems, Scope, false, NodesCommand, $"{nodes} cannot be reached from node {cluster.Self}");
        }

        int lagging = cluster.Partitions.Count(ClusterMessages.IsUnderReplicated);
        if (lagging > 0)
        {
            Add(problems, Scope, false, "logbroker cluster partitions --under-replicated",
                $"{lagging} partitions led by node {cluster.Self} have a replica that is not in sync");
        }

        int unreported = cluster.Partitions.Count(p => p.Leader == cluster.Self && p is { State: PartitionState.Online, Progress: [] });
        if (unreported > 0)
        {
            Add(problems, Scope, false, "logbroker cluster partitions",
                $"node {cluster.Self} has no current report on the replicas of {Partitions(unreported)} that it leads");
        }
    }

    private static string Partitions(int count) => count == 1 ? "1 partition" : FormattableString.Invariant($"{count} partitions");

    private static void Add(
        List<Problem> problems, Problem.Types.Scope scope, bool isCritical, string command, FormattableString sentence) =>
        problems.Add(new Problem
        {
            Sentence = FormattableString.Invariant(sentence),
            Command = command,
            Scope = scope,
            Critical = isCritical,
        });
}
