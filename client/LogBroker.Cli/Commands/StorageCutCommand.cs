using System.CommandLine;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cli;

/// <summary><c>storage cut</c>: lets a stopped single node give up a log from its first damage on.</summary>
internal sealed class StorageCutCommand
{
    private readonly Argument<string> _directory = StoredPartition.Argument("The data directory of a stopped single node.");
    private readonly Argument<string> _partition = new("partition")
    {
        HelpName = "TOPIC/PARTITION",
        Description = $"The partition, such as orders/0 or {TopicName.ClusterMetadata}/0.",
    };

    private readonly Option<bool> _apply = Options.Switch("--apply", null, "Cut the log at the next start. Without it nothing changes.");

    public static CliCommand Create()
    {
        var it = new StorageCutCommand();
        return new CliCommand("cut", "Give up a single node's log from its first damage on.")
        {
            Arguments = { it._directory, it._partition },
            Options = { it._apply },
            Examples =
            [
                ("storage cut data orders/0", "where the log would end"),
                ("storage cut data __consumer_offsets/3 --apply", "cut it at the next start"),
            ],
            Details = "It is for the broker's own topics, and for a log that has lost its end. The rest is kept in .cut files.\n"
                + "Other damage costs less with: logbroker cluster recover-partition",
            Run = (context, ct) => Task.FromResult(it.Run(context, ct)),
        };
    }

    private static void RequireSingleNode(string directory)
    {
        Result<MetaFile> meta = MetaFile.TryRead(HostSystem.Disk, directory)
            ?? throw new CliException(ExitCode.NotFound, $"{directory} is not a data directory: it has no {MetaFile.FileName}");
        if (!meta.IsOk)
        {
            throw new CliException(ExitCode.Corruption, meta.Error.Message);
        }

        if (!meta.Value.IsSingleNode)
        {
            throw CliException.Usage(
                $"{directory} belongs to a cluster, which repairs it from the other replicas",
                "without an intact copy, use logbroker cluster recover-partition, or logbroker storage recover");
        }
    }

    private static StoredPartition Find(string directory, string topic, int index)
    {
        StoredPartition[] all = [.. DataDirectory.ListPartitions(HostSystem.Disk, directory).Select(p => StoredPartition.Of(p.Path))];
        return Array.FindAll(all, each => each.Topic == topic && each.Partition == index) switch
        {
            [var only] => only,
            [] => throw new CliException(
                ExitCode.NotFound,
                $"there is no partition {topic}/{index} under {directory}",
                $"logbroker storage verify {directory} names the damaged files"),
            var several => throw CliException.Usage(
                $"{topic}/{index} has several directories: {string.Join(", ", several.Select(each => each.Directory))}",
                "the node's log names those that belong to no topic (event 3005); move them out of the data directory"),
        };
    }

    private static void Explain(CommandContext context, StoredPartition partition, Offset end, long intactAfter)
    {
        string name = $"{partition.Topic}/{partition.Partition}";
        string after = intactAfter > 0 ? $", with at least {HumanSize.Counted(intactAfter, "intact record")}" : "";
        context.Info($"warning: {name} loses everything from offset {end} on{after}; those bytes are kept in .cut files");
        context.Info(partition.Topic switch
        {
            TopicName.ClusterMetadata => "warning: the metadata goes back. Newer topics are no longer served, but keep their files. "
                + "Deleted users and ACLs may return, and so may old passwords and retention settings. Check them after the start",
            _ when TopicName.IsInternal(partition.Topic) =>
                "warning: the groups, queues or transactional ids of this partition go back, so records may be processed again",
            _ => $"open transactions are aborted. Unless the topic is a mirror, {HumanSize.Count(CutRequest.SkippedOffsets)} offsets are "
                + "skipped, so that no reader misses a new record",
        });
        if (intactAfter > 0 && !TopicName.IsInternal(partition.Topic))
        {
            context.Info($"hint: unless the log has lost its end, this keeps them: logbroker cluster recover-partition {name}");
        }
    }

    private ExitCode Run(CommandContext context, CancellationToken ct)
    {
        string directory = Path.TrimEndingDirectorySeparator(context.Arguments.GetRequiredValue(_directory));
        (string topic, int index) = ClusterLeaderCommands.ParsePartition(context.Arguments.GetRequiredValue(_partition));
        RequireSingleNode(directory);
        bool applies = context.Arguments.GetValue(_apply);
        using IDisposable? fileLock = !applies ? null : DataDirectory.TryLock(HostSystem.Disk, directory)
            ?? throw CliException.Usage($"a broker is using {directory}", "stop it first");
        StoredPartition partition = Find(directory, topic, index);
        using var disk = new ReplayedDisk(HostSystem.Disk, directory);
        SegmentReport[] segments = [.. new SegmentVerifier(context, disk).Verify([partition], ct).Select(each => each.Segment)];
        (Offset end, VerifyFinding? damage) = CutRequest.FindEnd(segments);
        var completeness = new CompletenessCheck(disk, directory);
        Array.ForEach(segments, completeness.Add);
        damage ??= completeness.Findings(path => path == Path.GetFullPath(partition.Directory)).FirstOrDefault();
        bool isIntact = damage is null && completeness.Covers(partition.Directory);
        if (applies && !isIntact)
        {
            if (topic == TopicName.ClusterMetadata)
            {
                DataDirectory.SignalRestore(HostSystem.Disk, directory); // so that no schema id is given twice
            }

            new CutRequest(end).Store(HostSystem.Disk, partition.Directory);
        }

        context.Output.Single(new OutputRecord
        {
            { "topic", topic },
            { "partition", index },
            { "end", end.Value },
            { "damage", damage?.ToString(), damage is not null ? null : isIntact ? "none" : "none before the end" },
            { "requested", applies && !isIntact },
        });
        context.Host.Stdout.Flush();
        if (isIntact)
        {
            context.Info("the log is as the broker left it, and needs no cut; nothing was changed");
            return ExitCode.Ok;
        }

        Explain(context, partition, end, segments.Where(segment => segment.BaseOffset >= end).Sum(segment => segment.Records));
        StoredPartition.WarnOfDamage(context, disk);
        context.Info(applies ? "the node cuts the log at its next start" : "nothing was changed; add --apply to cut the log");
        return ExitCode.Ok;
    }
}
