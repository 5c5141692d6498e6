using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>archive verify</c>: lets the leaders check their partitions' objects, a few partitions at a time.</summary>
internal sealed class ArchiveVerifyCommand(CommandContext context, LogBrokerClient client)
{
    private const int PartitionsAtATimeMax = 4;

    private readonly Lock _lock = new();
    private readonly List<Finding> _findings = [];
    private (int Partitions, long Objects, long Bytes) _checked;
    private int _failuresInARow;

    private enum FindingKind
    {
        Hole,
        Damaged,
        Unchecked,
        Unknown,
    }

    public static CliCommand Create()
    {
        Argument<string[]> names = ArchiveCommands.Topics("Check only these topics. Default: all, and look for unknown objects too.");
        Option<bool> readRecords = Options.Switch("--read-records", null, "Download all records and check their checksums.");
        return new CliCommand("verify", "Look for holes, damaged objects and unknown objects in the archive.")
        {
            Arguments = { names },
            Options = { readRecords },
            Examples =
            [
                ("archive verify", "the listings, and each object's trailer"),
                ("archive verify orders --read-records", "downloads the whole topic"),
            ],
            Details = "Changes nothing. Exit codes: 0 intact; 9 a hole or a damaged object; 8 not everything could be checked;\n"
                + "10 only unknown objects, which belong to no partition of this cluster.",
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                return await new ArchiveVerifyCommand(context, client)
                    .RunAsync(context.Arguments.GetValue(names) ?? [], context.Arguments.GetValue(readRecords), ct);
            },
        };
    }

    private static OutputRecord RecordOf(Finding finding) => new()
    {
        { "kind", RuleOptions.KebabCaseName(finding.Kind) },
        { "topic", finding.Partition?.Topic },
        { "partition", finding.Partition?.Partition },
        { "fromOffset", finding.Range?.FromOffset },
        { "untilOffset", finding.Range?.UntilOffset },
        { "key", finding.Key },
        { "problem", finding.Problem },
    };

    private async Task<ExitCode> RunAsync(string[] topics, bool readsRecords, CancellationToken ct)
    {
        ArchiveStatus status = await client.Archive.GetStatusAsync(ct);
        if (status.Nodes.All(node => node.Url.Length == 0))
        {
            throw new CliException(ExitCode.Conflict, "the nodes have no store", "start them with --archive s3://BUCKET/PREFIX");
        }

        TopicPartition[] partitions = await PartitionsAsync(status, topics, ct);
        using (ProgressLine.Start(
            context, () => ((double)_checked.Partitions / Math.Max(1, partitions.Length), $"{HumanSize.Bytes(_checked.Bytes)} checked")))
        {
            var parallelism = new ParallelOptions { MaxDegreeOfParallelism = PartitionsAtATimeMax, CancellationToken = ct };
            await Parallel.ForEachAsync(partitions, parallelism, (partition, token) => VerifyAsync(partition, readsRecords, token));
        }

        long? unknown = topics.Length == 0 && _failuresInARow < PartitionsAtATimeMax ? await AddUnknownAsync(ct) : null;
        context.Output.List("findings", _findings
            .OrderBy(f => f.Kind == FindingKind.Unknown).ThenBy(f => f.Partition?.Topic, StringComparer.Ordinal)
            .ThenBy(f => f.Partition?.Partition).Select(RecordOf));
        int Count(FindingKind kind) => _findings.Count(f => f.Kind == kind);
        int holes = Count(FindingKind.Hole);
        int damaged = Count(FindingKind.Damaged);
        int failed = Count(FindingKind.Unchecked);
        context.Info(
            $"checked {HumanSize.Counted(_checked.Objects, "object")} ({HumanSize.Bytes(_checked.Bytes)}) of "
            + $"{HumanSize.Counted(_checked.Partitions, "partition")}: "
            + $"{HumanSize.Counted(holes, "hole")}, {HumanSize.Count(damaged)} damaged"
            + (unknown is { } count ? $", {HumanSize.Count(count)} unknown" : "")
            + (failed > 0 ? $"; {HumanSize.Counted(failed, "check")} could not be made" : ""));
        if (holes + damaged > 0)
        {
            return ExitCode.Corruption;
        }

        if (failed > 0)
        {
            return ExitCode.Partial;
        }

        return unknown > 0 ? ExitCode.CheckWarning : ExitCode.Ok;
    }

    /// <summary>All partitions of the topics in the store, including those that no leader has reported.</summary>
    private async Task<TopicPartition[]> PartitionsAsync(ArchiveStatus status, string[] names, CancellationToken ct)
    {
        var reported = status.Partitions.Select(p => p.Topic).ToHashSet();
        bool IsArchived(TopicDescription topic) =>
            reported.Contains(topic.Name) || topic.Config.Any(entry => entry is { Key: ArchiveAdmin.EnableKey, Value: "true" });
        List<TopicDescription> topics = names.Length > 0 ? [] : await client.Topics.ListAsync(includeInternal: true, ct).ToListAsync(ct);
        foreach (string name in names.Distinct())
        {
            TopicDescription topic = await client.Topics.GetAsync(name, ct);
            topics.Add(IsArchived(topic) ? topic : throw new CliException(
                ExitCode.Conflict, $"topic {name} is not archived", $"logbroker topic alter {name} --set {ArchiveAdmin.EnableKey}=true"));
        }

        _findings.AddRange(status.Nodes.Where(node => names.Length == 0 && !node.HasResponded)
            .Select(node => new Finding(FindingKind.Unchecked, $"node {node.NodeId} may lead further partitions: {node.Problem}")));
        return [.. topics.Where(IsArchived).SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name, p.Partition)))];
    }

    private async ValueTask VerifyAsync(TopicPartition partition, bool readsRecords, CancellationToken ct)
    {
        try
        {
            // During an outage each partition would take the whole timeout.
            ArchiveVerification found = Volatile.Read(ref _failuresInARow) < PartitionsAtATimeMax
                ? await client.Archive.VerifyAsync(partition, readsRecords, ct)
                : throw new LogBrokerException(ErrorCode.OffsetNotAvailable, "not tried, because the previous partitions failed");
            lock (_lock)
            {
                _checked = (_checked.Partitions + 1, _checked.Objects + found.Objects, _checked.Bytes + found.Bytes);
                _failuresInARow = 0;
                _findings.AddRange(found.Faults.Select(
                    f => new Finding(f.Key.Length == 0 ? FindingKind.Hole : FindingKind.Damaged, f.Problem, f.Key, partition, f)));
            }
        }
        catch (LogBrokerException e)
        {
            lock (_lock)
            {
                if (e.Reason == ErrorCode.OffsetNotAvailable)
                {
                    _failuresInARow++;
                }

                _findings.Add(new Finding(FindingKind.Unchecked, e.Message, Partition: partition));
            }
        }
    }

    private async Task<long?> AddUnknownAsync(CancellationToken ct)
    {
        try
        {
            UnknownObjects unknown = await client.Archive.ListUnknownObjectsAsync(ct);
            _findings.AddRange(unknown.Keys.Select(key => new Finding(FindingKind.Unknown, "belongs to no partition", key)));
            return unknown.Count;
        }
        catch (LogBrokerException e)
        {
            _findings.Add(new Finding(FindingKind.Unchecked, $"cannot look for unknown objects: {e.Message}"));
            return null;
        }
    }

    private sealed record Finding(
        FindingKind Kind, string Problem, string Key = "", TopicPartition? Partition = null, UnreadableRange? Range = null);
}
