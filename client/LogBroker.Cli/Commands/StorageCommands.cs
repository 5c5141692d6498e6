using System.CommandLine;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cli;

/// <summary>The <c>storage</c> command, with <c>segments</c> and <c>verify</c>.</summary>
internal static class StorageCommands
{
    /// <summary>Creates the command group.</summary>
    public static CliCommand Create() => new("storage", "Inspect a data directory without a broker, or recover from it.")
    {
        Segments(),
        StorageDumpCommand.Create(),
        Verify(),
        StorageRecoverCommand.Create(),
        StorageCutCommand.Create(),
    };

    private static CliCommand Segments()
    {
        Argument<string> directory = StoredPartition.Argument("A data directory, or a topic's or partition's directory in it.");
        StorageFilter filter = new();
        return new CliCommand("segments", "List the segments of partitions, with what they hold.")
        {
            Arguments = { directory },
            Options = { filter.Topic, filter.Partitions, filter.Internal },
            Examples =
            [
                ("storage segments data", "all topics of a data directory"),
                ("storage segments data --topic orders -p 0", "one partition"),
                ("storage segments data -o json | jq '[.segments[].bytes] | add'", "total bytes"),
            ],
            Details = "Every batch is read and checked, as in storage verify.",
            Run = (context, ct) =>
            {
                string path = context.Arguments.GetRequiredValue(directory);
                StoredPartition[] partitions = filter.Find(context, path);
                using ReplayedDisk disk = StoredPartition.OpenDisk(path);
                OutputWriter output = context.Output;
                output.BeginList("segments");
                var walk = new SegmentVerifier(context, disk);
                foreach ((StoredPartition partition, SegmentReport segment) in walk.Verify(partitions, ct))
                {
                    output.Item(ToRecord(partition, segment));
                }

                output.EndList();
                StoredPartition.WarnOfDamage(context, disk);
                return Task.FromResult(ExitCode.Ok);
            },
        };
    }

    private static CliCommand Verify()
    {
        Argument<string> directory = StoredPartition.Argument("A data directory, or a topic's or partition's directory in it.");
        StorageFilter filter = new() { DefaultsToInternal = true };
        return new CliCommand("verify", "Check every batch and index entry; exit code 9 if something is damaged.")
        {
            Arguments = { directory },
            Options = { filter.Topic, filter.Partitions },
            Examples =
            [
                ("storage verify data", "everything"),
                ("storage verify data --topic orders", "one topic"),
                ("storage verify data -o json | jq .damaged", "for scripts"),
            ],
            Details =
                "Checks the header and checksum of every batch, contiguous offsets, the order of epochs, and the entries of both indexes.\n"
                + "A note is not damage: the broker repairs it at its next start, such as a torn tail. If the broker is\n"
                + "running, data that it appends during the check may show as a note.\n"
                + "After a clean stop it also finds missing partitions, and segments that are missing at the start or the end of a log.\n"
                + "After a crash it checks the journal too, and reads the segments with the records that only the journal holds.",
            Run = (context, ct) => Task.FromResult(RunVerify(context, filter, context.Arguments.GetRequiredValue(directory), ct)),
        };
    }

    private static ExitCode RunVerify(CommandContext context, StorageFilter filter, string path, CancellationToken ct)
    {
        StoredPartition[] partitions = filter.Find(context, path);
        using ReplayedDisk disk = StoredPartition.OpenDisk(path);
        var walk = new SegmentVerifier(context, disk);
        var completeness = new CompletenessCheck(disk, StoredPartition.DataDirectoryOf(path));
        int unknownBounds = partitions.Count(partition => !completeness.Covers(partition.Directory));
        var findings = new List<OutputRecord>();
        bool isDamaged = false;
        bool isDocument = context.Format == OutputFormat.Json;
        OutputWriter output = context.Output;
        if (!isDocument)
        {
            output.BeginList("findings");
        }

        void Report(VerifyFinding finding)
        {
            isDamaged |= finding.Severity == VerifySeverity.Damage;
            OutputRecord record = ToRecord(finding);
            findings.Add(record);
            if (!isDocument)
            {
                output.Item(record);
            }
        }

        foreach ((_, SegmentReport segment) in walk.Verify(partitions, ct))
        {
            completeness.Add(segment);
            foreach (VerifyFinding finding in segment.Findings)
            {
                Report(finding);
            }
        }

        bool IsSelected(string directory) => IsWithin(directory, path) && filter.Selects(context, StoredPartition.Of(directory));
        foreach (VerifyFinding finding in completeness.Findings(IsSelected))
        {
            Report(finding);
        }

        if (disk.JournalDamage is { } damage)
        {
            Report(new VerifyFinding(VerifySeverity.Damage, "journal", 0, damage));
        }

        if (isDocument)
        {
            output.Single(new OutputRecord
            {
                { "damaged", isDamaged },
                { "partitions", partitions.Length },
                { "partitionsWithUnknownBounds", unknownBounds },
                { "segments", walk.Segments },
                { "records", walk.Records },
                { "bytes", walk.Bytes },
                { "findings", findings.ToArray() },
            });
        }
        else
        {
            output.EndList();
        }

        context.Host.Stdout.Flush();
        if (unknownBounds > 0)
        {
            context.Info(
                $"not checked for {HumanSize.Counted(unknownBounds, "partition")}: whether the first or the last records are missing. "
                + "No clean stop has recorded that; without such a record, a missing partition is not found either");
        }

        string verdict = isDamaged ? "DAMAGED" : findings.Count > 0 ? $"no damage, {HumanSize.Counted(findings.Count, "note")}"
            : "no damage";
        context.Info(
            $"verified {HumanSize.Counted(partitions.Length, "partition")}, {HumanSize.Counted(walk.Segments, "segment")}, "
            + $"{HumanSize.Counted(walk.Records, "record")}, {HumanSize.Bytes(walk.Bytes)}: {verdict}");
        return isDamaged ? ExitCode.Corruption : ExitCode.Ok;
    }

    private static bool IsWithin(string fullPath, string directory) => (fullPath + Path.DirectorySeparatorChar).StartsWith(
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory)) + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    private static OutputRecord ToRecord(StoredPartition partition, SegmentReport segment) => new()
    {
        { "topic", partition.Topic },
        { "partition", partition.Partition },
        { "baseOffset", segment.BaseOffset.Value },
        { "nextOffset", segment.NextOffset.Value },
        { "records", segment.Records, HumanSize.Count(segment.Records) },
        { "batches", segment.Batches, HumanSize.Count(segment.Batches) },
        { "bytes", segment.Bytes, HumanSize.Bytes(segment.Bytes) },
        { "fileBytes", segment.FileBytes, null, false },
        { "epochRows", segment.EpochMarkers, null, false },
        { "lastEpoch", segment.LastEpoch.Value },
        { "maxTimestampMs", segment.MaxTimestampMs, TimestampText.Of(segment.MaxTimestampMs) },
        { "findings", segment.Findings.Count, null, true, false },
        { "file", segment.File },
        { "findings", segment.Findings.Select(ToRecord).ToArray() },
    };

    private static OutputRecord ToRecord(VerifyFinding finding) => new()
    {
        { "severity", finding.Severity == VerifySeverity.Damage ? "damage" : "note" },
        { "file", finding.File },
        { "position", finding.Position },
        { "reason", finding.Reason },
    };
}
