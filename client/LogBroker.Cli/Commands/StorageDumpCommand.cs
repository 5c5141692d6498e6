using System.CommandLine;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cli;

/// <summary>
/// <c>storage dump</c>: prints batches, or their records, from segment files. It also shows epoch markers: the log entries that start a
/// leader epoch and hold its voter set (Raft's no-op entry).
/// </summary>
internal static class StorageDumpCommand
{
    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        Argument<string> directory = StoredPartition.Argument(
            "A data directory, a topic's or partition's directory in it, or one .log file.");
        StorageFilter filter = new();
        Option<bool> records = Options.Switch("--records", "-r", "Dump records; without it, batches and epoch markers.");
        Option<long?> from = Options.Number("--from", null, "OFFSET", "Start at this offset.", 0);
        Option<long?> until = Options.Number("--until", null, "OFFSET", "End before this offset.", 0);
        Option<long?> count = Options.Number("--count", "-n", "N", "Stop after N batches or records.", 1);
        Option<string?> format = Options.Text("--format", "-f", "FORMAT", "The record format, as in consume; implies --records.");
        return new CliCommand("dump", "Show the batches or records of segments.")
        {
            Arguments = { directory },
            Options = { filter.Topic, filter.Partitions, filter.Internal, records, from, until, count, format },
            Examples =
            [
                ("storage dump data --topic orders -p 0", "batches and epoch markers of a partition, with the voters after a move"),
                ("storage dump data --topic orders --records -o jsonl", "records, as consume -o jsonl writes them"),
                ("storage dump data/topics/orders~1a2b3c4d/0/00000000000000000000.log --from 47 -n 1", "one batch"),
            ],
            Run = (context, ct) =>
            {
                string? formatText = context.Arguments.GetValue(format);
                var range = new DumpRange(
                    context.Arguments.GetValue(from) ?? 0,
                    context.Arguments.GetValue(until) ?? long.MaxValue,
                    context.Arguments.GetValue(count) ?? long.MaxValue);
                string path = context.Arguments.GetRequiredValue(directory);
                IEnumerable<(StoredPartition Place, string File)> files = Files(context, filter, path);
                if (formatText is not null && context.HasOutputFormat)
                {
                    throw CliException.Usage("-f and -o exclude each other");
                }

                using ReplayedDisk disk = StoredPartition.OpenDisk(path);
                ExitCode code = context.Arguments.GetValue(records) || formatText is not null
                    ? DumpRecords(context, disk, files, range, RecordSinkFor(context, formatText), ct)
                    : DumpBatches(context, disk, files, range, ct);
                StoredPartition.WarnOfDamage(context, disk);
                return Task.FromResult(code);
            },
        };
    }

    private static RecordSink RecordSinkFor(CommandContext context, string? format) => format is not null
        ? new FormattedRecordSink(context.Host.Stdout, RecordFormat.Parse(format))
        : RecordSink.For(context, showsTopic: true);

    private static IEnumerable<(StoredPartition Place, string File)> Files(CommandContext context, StorageFilter filter, string path)
    {
        if (File.Exists(path))
        {
            return [(filter.PartitionOfFile(context, path), path)];
        }

        return filter.Find(context, path).SelectMany(
            partition => System.IO.Directory.EnumerateFiles(partition.Directory, "*.log").Order(StringComparer.Ordinal),
            (partition, file) => (partition, file));
    }

    private static ExitCode DumpBatches(
        CommandContext context, IDisk disk, IEnumerable<(StoredPartition Place, string File)> files, DumpRange range, CancellationToken ct)
    {
        OutputWriter output = context.Output;
        output.BeginList("batches");
        long count = 0;
        foreach ((StoredPartition partition, string file) in files)
        {
            foreach (DumpedBatch dumped in LogVerifier.Dump(disk, file))
            {
                ct.ThrowIfCancellationRequested();
                if (range.Overlaps(dumped.Batch) && count < range.CountMax)
                {
                    count++;
                    output.Item(ToRecord(partition, dumped));
                }
            }
        }

        output.EndList();
        return ExitCode.Ok;
    }

    private static ExitCode DumpRecords(
        CommandContext context, IDisk disk, IEnumerable<(StoredPartition Place, string File)> files, DumpRange range, RecordSink sink,
            CancellationToken ct)
    {
        foreach ((StoredPartition partition, string file) in files)
        {
            foreach (DumpedBatch dumped in LogVerifier.Dump(disk, file))
            {
                ct.ThrowIfCancellationRequested();
                if (!range.Overlaps(dumped.Batch) || dumped.Batch.IsControl || sink.Count >= range.CountMax)
                {
                    continue;
                }

                if (WriteRecords(partition, dumped, range, sink) is { } error)
                {
                    sink.Complete();
                    throw new CliException(ExitCode.Corruption, $"{file} at byte {dumped.Position}: {error.Message}");
                }
            }
        }

        sink.Complete();
        return ExitCode.Ok;
    }

    private static BrokerError? WriteRecords(StoredPartition partition, DumpedBatch dumped, DumpRange range, RecordSink sink)
    {
        if (RecordReader.TryOpen(dumped.Bytes, 8 * Limits.BatchBytesMax, out RecordReader reader) is { } unreadable)
        {
            return unreadable;
        }

        while (sink.Count < range.CountMax && reader.MoveNext())
        {
            LogRecord record = reader.Current;
            if (record.Offset.Value >= range.From && record.Offset.Value < range.Until)
            {
                sink.Write(ShownRecord.Of(partition.Topic, partition.Partition, record));
            }
        }

        return reader.Error;
    }

    private static OutputRecord ToRecord(StoredPartition partition, DumpedBatch dumped)
    {
        RecordBatch batch = dumped.Batch;
        VoterSets? voterSets = batch.IsEpochMarker ? EpochMarker.Of(batch).VoterSets : null;
        return new OutputRecord
        {
            { "topic", partition.Topic },
            { "partition", partition.Partition },
            { "position", dumped.Position },
            { "kind", KindOf(batch) },
            { "baseOffset", batch.BaseOffset.Value },
            { "records", batch.RecordsCount },
            { "bytes", batch.TotalBytes },
            { "leaderEpoch", batch.LeaderEpoch.Value },
            { "codec", batch.Codec.ToString().ToLowerInvariant() },
            { "timestampType", batch.TimestampType.ToString() },
            { "maxTimestampMs", batch.MaxTimestampMs, TimestampText.Of(batch.MaxTimestampMs) },
            { "producerId", batch.IsEpochMarker ? -1 : batch.ProducerId.Value },
            { "producerEpoch", batch.IsEpochMarker ? -1 : (int)batch.ProducerEpoch },
            { "baseSequence", batch.IsEpochMarker ? -1 : batch.BaseSequence },
            { "crc", batch.Crc.ToString("x8", System.Globalization.CultureInfo.InvariantCulture) },
            { "voters", Numbers(voterSets?.Voters) },
            { "nextVoters", Numbers(voterSets?.Next) },
            { "change", voterSets?.ReassignmentId ?? VoterSets.NoReassignment, voterSets is null ? "" : null },
        };
    }

    private static string KindOf(RecordBatch batch)
    {
        if (batch.IsEpochMarker)
        {
            return "epoch";
        }

        if (TransactionMarker.Is(batch))
        {
            return TransactionMarker.Commits(batch) ? "commit" : "abort";
        }

        if (batch.IsControl)
        {
            return "control";
        }

        return batch.IsEmpty ? "empty" : "data";
    }

    private static int[] Numbers(IReadOnlyList<NodeId>? nodes) => [.. (nodes ?? []).Select(n => n.Value)];

    /// <summary>The offsets to dump, and the maximum count.</summary>
    private sealed record DumpRange(long From, long Until, long CountMax)
    {
        /// <summary>Whether a batch has offsets in the range. An epoch marker takes no offset, so its base offset is tested.</summary>
        public bool Overlaps(RecordBatch batch) =>
            batch.BaseOffset.Value < Until && Math.Max(batch.NextOffset.Value, batch.BaseOffset.Value + 1) > From;
    }
}
