using System.CommandLine;
using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cli;

/// <summary>A partition on disk, identified by its directory names.</summary>
/// <param name="Topic">The topic name, as it appears in the directory name.</param>
/// <param name="Partition">The partition number, or -1 if the directory name is not a number.</param>
/// <param name="Directory">The directory.</param>
internal sealed record StoredPartition(string Topic, int Partition, string Directory)
{
    /// <summary>The DIR argument.</summary>
    public static Argument<string> Argument(string description) => new("dir") { HelpName = "DIR", Description = description };

    /// <summary>Returns the disk from which to read a data directory, or anything in it down to a segment, as its broker would.</summary>
    public static ReplayedDisk OpenDisk(string path) => new(HostSystem.Disk, DataDirectoryOf(path));

    /// <summary>Returns the data directory that is or contains a path, or null.</summary>
    public static string? DataDirectoryOf(string path)
    {
        string? directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        for (int levels = 0; levels <= 4 && directory is not null; levels++) // topics/NAME~ID/PARTITION/SEGMENT
        {
            if (File.Exists(Path.Combine(directory, MetaFile.FileName)))
            {
                return directory;
            }

            directory = Path.GetDirectoryName(directory);
        }

        return null;
    }

    /// <summary>Says that the records just shown may be incomplete, if the journal is damaged.</summary>
    public static void WarnOfDamage(CommandContext context, ReplayedDisk disk)
    {
        if (disk.JournalDamage is { } damage)
        {
            context.Info($"warning: the journal is damaged, so the newest records may be missing: {damage}");
        }
    }

    /// <summary>The partition of a directory <c>topics/NAME~ID/PARTITION</c>.</summary>
    public static StoredPartition Of(string directory)
    {
        string full = Path.GetFullPath(directory);
        string topic = Path.GetFileName(Path.GetDirectoryName(full) ?? "");
        int tilde = topic.LastIndexOf('~');
        string number = Path.GetFileName(full).Split('~')[0];
        bool isNumber = int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition);
        return new StoredPartition(tilde > 0 ? topic[..tilde] : topic, isNumber ? partition : -1, directory);
    }
}

/// <summary>The options that pick partitions out of a data directory.</summary>
internal sealed class StorageFilter
{
    public Option<string?> Topic { get; } = Options.Text("--topic", "-t", "TOPIC", "Only this topic.");

    public Option<string[]> Partitions { get; } = Options.Repeatable("--partition", "-p", "N", "Only these partitions: 0, 0,2 or 0-5.");

    public Option<bool> Internal { get; } = Options.Switch("--internal", null, "Include internal topics, whose names begin with __.");

    /// <summary>True when the command always includes internal topics.</summary>
    public bool DefaultsToInternal { get; init; }

    /// <summary>True unless --topic or --partition excludes a partition.</summary>
    public bool Selects(CommandContext context, StoredPartition partition) =>
        (context.Arguments.GetValue(Topic) ?? partition.Topic) == partition.Topic
        && ConsumePlan.ParsePartitions(context.Arguments.GetRequiredValue(Partitions))?.Contains(partition.Partition) != false;

    /// <summary>Returns the partition of one segment file.</summary>
    /// <exception cref="CliException">The options select another partition.</exception>
    public StoredPartition PartitionOfFile(CommandContext context, string file)
    {
        var partition = StoredPartition.Of(Path.GetDirectoryName(Path.GetFullPath(file))!);
        return Selects(context, partition) ? partition : throw CliException.Usage(
            $"{file} is not in a partition that --topic and --partition select",
            "omit them to dump this file, or give the data directory");
    }

    /// <summary>The partitions under a path.</summary>
    /// <exception cref="CliException">There are no partitions, or none matches the filter.</exception>
    public StoredPartition[] Find(CommandContext context, string path)
    {
        if (!System.IO.Directory.Exists(path))
        {
            throw new CliException(ExitCode.NotFound, $"there is no directory {path}");
        }

        string directory = path.Length > 1 ? path.TrimEnd('/') : path;
        StoredPartition[] all = [.. LogVerifier.PartitionsUnder(HostSystem.Disk, directory).Select(StoredPartition.Of)];
        if (all.Length == 0)
        {
            throw new CliException(
                ExitCode.NotFound,
                $"there are no segments under {path}",
                "give a data directory, a topic's directory or a partition's directory");
        }

        string? topic = context.Arguments.GetValue(Topic);
        int[]? partitions = ConsumePlan.ParsePartitions(context.Arguments.GetRequiredValue(Partitions));
        bool withInternal = DefaultsToInternal || topic is not null || all.Length == 1 || context.Arguments.GetValue(Internal);
        StoredPartition[] found =
        [
            .. all.Where(p => topic is null || p.Topic == topic)
                .Where(p => partitions is null || partitions.Contains(p.Partition))
                .Where(p => withInternal || !TopicName.IsInternal(p.Topic))
                .OrderBy(p => p.Topic, StringComparer.Ordinal)
                .ThenBy(p => p.Partition),
        ];
        if (found.Length == 0 && (topic is not null || partitions is not null))
        {
            string? near = topic is null ? null : Suggestions.Nearest(topic, all.Select(p => p.Topic).Distinct());
            throw new CliException(
                ExitCode.NotFound,
                $"there is no such partition under {path}",
                near is null || near == topic ? null : $"did you mean '{near}'?");
        }

        return found;
    }
}
