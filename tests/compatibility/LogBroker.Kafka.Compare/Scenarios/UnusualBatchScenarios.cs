using System.IO.Compression;
using LogBroker.Protocol;
using static LogBroker.Kafka.Compare.Scenarios.Batches;

namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Batches that Java's client never sends, and others might.</summary>
internal static class UnusualBatchScenarios
{
    public static async Task HeadersAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        byte[] good = Of(scenario, 3);
        Task Send(string what, byte[] batch) => ProduceScenarios.CallAsync(scenario, what, topic, batch);

        await Send("epoch and sequence without a producer id", OfProducer(scenario, -1, 0, 0));
        await Send("producer id -2", OfProducer(scenario, -2, 0, 0));
        await Send("producer id 0", OfProducer(scenario, 0, 0, 0));
        await Send("a leader epoch", With32(good, BatchHeader.LeaderEpochAt, 77));
        await Send("a delete horizon", With16(good, BatchHeader.AttributesAt, BatchHeader.DeleteHorizonBit));
        await Send("a largest timestamp far ahead", With64(good, BatchHeader.MaxTimestampAt, long.MaxValue));
        await Send("no timestamp", With64(With64(Of(scenario, 1), BatchHeader.BaseTimestampAt, -1), BatchHeader.MaxTimestampAt, -1));
        await Send("a few bytes after the batch", [.. good, 0, 0, 0]);
        await Send("no records", Around(scenario, [], count: 0, isCompressed: false));
        await Send("a producer id without an epoch", OfProducer(scenario, 4000, -1, 0));

        string punctual = await scenario.Stage.TopicAsync("punctual", 1, ("message.timestamp.before.max.ms", "60000"));
        await ProduceScenarios.CallAsync(scenario, "no timestamp, where old records are refused", punctual, With64(
            With64(Of(scenario, 1), BatchHeader.BaseTimestampAt, -1), BatchHeader.MaxTimestampAt, -1));
    }

    public static async Task RecordsAsync(Scenario scenario)
    {
        foreach (bool isCompressed in (bool[])[false, true])
        {
            string codec = isCompressed ? "gzip" : "plain";
            string topic = await scenario.Stage.TopicAsync(codec);
            Task Send(string what, int count, byte[] records) =>
                ProduceScenarios.CallAsync(scenario, $"{codec}, {what}", topic, Around(scenario, records, count, isCompressed));

            await Send("all offset deltas 0", 3, [.. Record(0), .. Record(0), .. Record(0)]);
            await Send("offset deltas with gaps", 3, [.. Record(1), .. Record(5), .. Record(9)]);
            await Send("attributes of a record", 1, Record(0, attributes: 5));
            await Send("a first record before the base timestamp", 1, Record(0, timestampDeltaMs: -9));
            await Send("a record after the largest timestamp", 2, [.. Record(0), .. Record(1, timestampDeltaMs: 9)]);
            await Send("fewer records than counted", 3, [.. Record(0), .. Record(1)]);
            await Send("more records than counted", 1, [.. Record(0), .. Record(1)]);
            await Send("a record that is cut off", 1, Record(0)[..^2]);
        }
    }

    /// <summary>A record with a value of one byte; each number must fit into a varint of one byte.</summary>
    private static byte[] Record(int offsetDelta, int timestampDeltaMs = 0, byte attributes = 0) =>
        [Zigzag(7), attributes, Zigzag(timestampDeltaMs), Zigzag(offsetDelta), Zigzag(-1), Zigzag(1), (byte)'v', Zigzag(0)];

    private static byte Zigzag(int value) => checked((byte)((value << 1) ^ (value >> 31)));

    private static byte[] Around(Scenario scenario, byte[] records, int count, bool isCompressed)
    {
        byte[] batch = [.. Of(scenario, 1)[..BatchHeader.Bytes], .. isCompressed ? Gzip(records) : records];
        batch = With32(batch, BatchHeader.BatchLengthAt, batch.Length - BatchHeader.LengthPrefixBytes);
        batch = With16(batch, BatchHeader.AttributesAt, (short)(isCompressed ? CompressionCodec.Gzip : CompressionCodec.None));
        return With32(With32(batch, BatchHeader.RecordsCountAt, count), BatchHeader.LastOffsetDeltaAt, count - 1);
    }

    private static byte[] Gzip(byte[] bytes)
    {
        var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(bytes);
        }

        return compressed.ToArray();
    }
}
