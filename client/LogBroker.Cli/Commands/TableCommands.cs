using System.CommandLine;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>table get</c> and <c>table scan</c>: compacted topics by key.</summary>
internal static class TableCommands
{
    /// <summary>Creates the command group.</summary>
    public static CliCommand Create() => new("table", "Read compacted topics by key.")
    {
        Get(),
        Scan(),
    };

    private static Option<bool> Linearizable() => Options.Switch(
        "--linearizable", "-l", "Have the leader confirm its leadership first, and wait for open transactions.");

    private static Option<bool> FromFollowers() => Options.Switch(
        "--from-followers", null, "Read from any replica, not only the leader; values may be slightly stale.");

    private static Option<bool> Hex() => Options.Switch(
        "--hex", null, "Keys are given in hexadecimal, the way binary keys are shown: 0xff006b.");

    public static ReadOnlyMemory<byte> ParseKey(string key, bool isHex)
    {
        try
        {
            return isHex
                ? Convert.FromHexString(key.StartsWith("0x", StringComparison.OrdinalIgnoreCase) ? key.AsSpan(2) : key)
                : Encoding.UTF8.GetBytes(key);
        }
        catch (FormatException)
        {
            throw CliException.Usage($"--hex: {ShownValue.Of(key)} is not pairs of hexadecimal digits", "for example 0xff006b");
        }
    }

    private static CliCommand Get()
    {
        Argument<string> topic = Options.Topic();
        var keys = new Argument<string[]>("key") { HelpName = "KEY", Description = "One or more keys.", Arity = ArgumentArity.OneOrMore };
        Option<bool> linearizable = Linearizable();
        Option<bool> fromFollowers = FromFollowers();
        Option<bool> hex = Hex();
        Option<bool> decode = DecodeOption.Create();
        Option<string?> keySchema = SchemaOptions.KeyOption("look for them with each version of this subject.");
        Option<string?> partitioner = Options.Choice(
            "--partitioner", null, "NAME", "Read only the partition that murmur2, crc32 or fnv1a picks. Default: try all three.",
            [.. StockPartitioners.Names]);
        return new CliCommand("get", "Show the newest value of keys.")
        {
            Arguments = { topic, keys },
            Options = { hex, linearizable, fromFollowers, partitioner, decode, keySchema },
            Examples =
            [
                ("table get stock apples", "key, value, partition, offset, time"),
                ("table get stock apples pears -o json", "several keys, with freshness"),
                ("table get stock apples | cut -f2", "the value alone"),
            ],
            Details = "Exit code 3 when a key is not found; the other keys are still shown.",
            Run = async (context, ct) =>
            {
                TableReadOptions options = ReadOptionsOf(context, linearizable, fromFollowers) with
                {
                    Partitioner = StockPartitioners.Find(context.Arguments.GetValue(partitioner)),
                };
                string[] keyTexts = context.Arguments.GetRequiredValue(keys);
                ReadOnlyMemory<byte>[] wanted = [.. keyTexts.Select(k => ParseKey(k, context.Arguments.GetValue(hex)))];
                await using LogBrokerClient client = context.CreateClient();
                string name = context.Arguments.GetRequiredValue(topic);
                await using Table<ReadOnlyMemory<byte>, byte[]?> table = client.OpenTable(name, Serde.Memory, Serde.Bytes, options);
                var decoder = DecodeOption.Read(context, decode);
                KeyEncodings? encodings = context.Arguments.GetValue(keySchema) is { } subject
                    ? await KeyEncodings.FetchAsync(
                        client, subject, await SchemaEncoders.FetchAsync(client, subject, SchemaVersion.Latest, null, ct), ct)
                    : null;
                IReadOnlyList<TableEntry<ReadOnlyMemory<byte>, byte[]?>> found = encodings is null
                    ? await table.GetManyAsync(wanted, cancellationToken: ct)
                    : await encodings.GetNewestAsync(table, wanted, context.Info, ct);
                List<OutputRecord> entries = [];
                foreach (TableEntry<ReadOnlyMemory<byte>, byte[]?> entry in found.Where(e => e.HasValue))
                {
                    entries.Add(await EntryAsync(client, name, entry, decoder, ct));
                }

                context.Output.List("entries", entries);
                string[] missing = [.. keyTexts.Zip(found).Where(p => !p.Second.HasValue).Select(p => p.First)];
                foreach (string key in missing)
                {
                    context.Info($"there is no key {ShownValue.Of(key)}");
                }

                return missing.Length == 0 ? ExitCode.Ok : ExitCode.NotFound;
            },
        };
    }

    private static CliCommand Scan()
    {
        Argument<string> topic = Options.Topic();
        Option<string?> prefix = Options.Text("--prefix", "-x", "TEXT", "Only keys that begin with this.");
        Option<long?> count = Options.Number("--count", "-n", "N", "Stop after N keys.", 1);
        Option<bool> linearizable = Linearizable();
        Option<bool> fromFollowers = FromFollowers();
        Option<bool> hex = Hex();
        Option<bool> decode = DecodeOption.Create();
        return new CliCommand("scan", "Show keys and their newest values, partition by partition in the order of the keys.")
        {
            Arguments = { topic },
            Options = { prefix, hex, count, linearizable, fromFollowers, decode },
            Examples =
            [
                ("table scan stock", "all keys"),
                ("table scan stock --prefix fruit/ -n 10", "the first ten with this prefix"),
                ("table scan stock -o jsonl", "with offsets, times and freshness"),
            ],
            Run = async (context, ct) =>
            {
                TableReadOptions options = ReadOptionsOf(context, linearizable, fromFollowers);
                ReadOnlyMemory<byte> prefixBytes = ParseKey(context.Arguments.GetValue(prefix) ?? "", context.Arguments.GetValue(hex));
                await using LogBrokerClient client = context.CreateClient();
                string name = context.Arguments.GetRequiredValue(topic);
                await using Table<ReadOnlyMemory<byte>, byte[]?> table = client.OpenTable(name, Serde.Memory, Serde.Bytes, options);
                var decoder = DecodeOption.Read(context, decode);
                OutputWriter output = context.Output;
                output.BeginList("entries");
                long left = context.Arguments.GetValue(count) ?? long.MaxValue;
                await foreach (TableEntry<ReadOnlyMemory<byte>, byte[]?> entry in table.ScanAsync(
                    prefixBytes, cancellationToken: ct))
                {
                    output.Item(await EntryAsync(client, name, entry, decoder, ct));
                    if (--left == 0)
                    {
                        break;
                    }
                }

                output.EndList();
                return ExitCode.Ok;
            },
        };
    }

    private static TableReadOptions ReadOptionsOf(CommandContext context, Option<bool> linearizable, Option<bool> fromFollowers)
    {
        var options = new TableReadOptions
        {
            Linearizable = context.Arguments.GetValue(linearizable),
            AllowFollowers = context.Arguments.GetValue(fromFollowers),
        };
        return options is { Linearizable: true, AllowFollowers: true }
            ? throw CliException.Usage("--linearizable and --from-followers contradict each other")
            : options;
    }

    private static async ValueTask<OutputRecord> EntryAsync(
        LogBrokerClient client, string topic, TableEntry<ReadOnlyMemory<byte>, byte[]?> entry, DecodeOption? decoder, CancellationToken ct)
    {
        var shown = new ShownRecord(topic, entry.Partition, entry.Offset, 0) { Key = entry.Key, Value = entry.Value ?? [] };
        if (decoder is not null)
        {
            shown = await decoder.DecodeAsync(client, shown, ct);
        }

        var record = new OutputRecord();
        record.AddDecoded("key", shown.Key, shown.KeyDecoding);
        record.AddDecoded("value", shown.Value, shown.ValueDecoding);
        record.Add("partition", entry.Partition);
        record.Add("offset", entry.Offset);
        long timestampMs = entry.Timestamp?.ToUnixTimeMilliseconds() ?? -1;
        record.Add("timestampMs", timestampMs, TimestampText.Of(timestampMs));
        record.Add("appliedOffset", entry.Freshness.AppliedOffset, null, false);
        record.Add("highWatermark", entry.Freshness.HighWatermark, null, false);
        record.Add("behindMs", (long)entry.Freshness.Behind.TotalMilliseconds, null, false);
        return record;
    }
}
