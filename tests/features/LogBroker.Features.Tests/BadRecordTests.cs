using System.Globalization;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary>When a topic refuses a record, the other records of its batch are still written.</summary>
[Guarantee("An error means not written")]
public sealed class BadRecordTests
{
    private const int Records = 3000;

    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData("time", 1, Compression.None, true)]
    [InlineData("time", 3, Compression.Gzip, true)]
    [InlineData("time", 1, Compression.None, false)]
    [InlineData("key", 3, Compression.None, true)]
    [InlineData("key", 1, Compression.Gzip, false)]
    [InlineData("both", 1, Compression.None, true)]
    public async Task Bad_records_fail_and_all_others_are_written_in_order(
        string what, int nodes, Compression compression, bool isIdempotent)
    {
        await using LogBrokerTestServer broker = await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = nodes });
        await using LogBrokerClient client = broker.CreateClient();
        (string, string)[] config = what == "time" ? [] : [("cleanup.policy", "compact")];
        await ServerTests.CreateAsync(client, "t", [.. config, ("message.timestamp.before.max.ms", "365d")]);
        var options = new ProducerOptions { BatchBytes = 4096, Compression = compression, EnableIdempotence = isIdempotent };
        await using Producer producer = client.CreateProducer(options);

        // The first, the last, neighbours, a whole batch, and one in each of five batches in flight.
        int[] bad = [0, 700, 701, 702, .. Enumerable.Range(1000, 300), 1500, 1600, 1700, 1800, 1900, 2000, Records - 1];
        var results = new List<(int Number, long Offset, ErrorCode? Error)>();
        for (int i = 0; i < Records; i++)
        {
            ProducerRecord record = Good(i);
            if (bad.Contains(i))
            {
                record = what == "time" || (what == "both" && i % 2 == 0)
                    ? record with { Timestamp = i % 3 == 0 ? DateTimeOffset.UnixEpoch.AddDays(-1) : DateTimeOffset.UtcNow.AddDays(1) }
                    : record with { Key = null };
            }

            await producer.EnqueueAsync(
                "t",
                record,
                (state, in receipt, error) => results.Add(((int)state!, receipt.Offset, error?.Reason)),
                i,
                ServerTests.Cancellation);
        }

        await producer.FlushAsync(ServerTests.Cancellation).WaitAsync(WaitLimit, ServerTests.Cancellation);
        Assert.Equal(Enumerable.Range(0, Records), results.Select(h => h.Number));
        Assert.Equal(bad, results.Where(h => h.Error is not null).Select(h => h.Number));
        Assert.All(results, h => Assert.True(h.Error is null or ErrorCode.InvalidTimestamp or ErrorCode.RecordWithoutKey));
        Assert.Equal(
            Enumerable.Range(0, Records - bad.Length).Select(o => (long)o), results.Where(h => h.Error is null).Select(h => h.Offset));
        Assert.Equal(Enumerable.Range(0, Records).Except(bad).Select(Text), await ServerTests.ReadAsync(client, "t"));
        Assert.Equal(0, producer.BufferedBytes);
    }

    [Fact]
    public async Task A_bad_record_does_not_fail_other_callers_of_the_same_producer()
    {
        await using LogBrokerTestServer broker = await ServerTests.StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await ServerTests.CreateAsync(client, "t");
        await using Producer producer = client.CreateProducer();
        DateTimeOffset late = DateTimeOffset.UtcNow.AddHours(2);
        Task<ProduceReceipt>[] calls = [.. Enumerable.Range(0, 200).Select(i => producer.ProduceAsync(
            "t", i == 77 ? Good(i) with { Timestamp = late } : Good(i), ServerTests.Cancellation).AsTask())];
        await Task.WhenAll(calls).WaitAsync(WaitLimit, ServerTests.Cancellation).ContinueWith(static _ => { }, TaskScheduler.Default);
        Assert.Equal(199, calls.Count(c => c.IsCompletedSuccessfully));
        LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(() => calls[77]);
        Assert.Equal((ErrorCode.InvalidTimestamp, "t", 0), (refused.Reason, refused.Topic, refused.Partition));
        Assert.Contains(late.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture), refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failed_records_without_a_callback_are_counted_by_the_next_flush()
    {
        await using LogBrokerTestServer broker = await ServerTests.StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await ServerTests.CreateAsync(client, "t", ("cleanup.policy", "compact"));
        await using Producer producer = client.CreateProducer();
        for (int i = 0; i < 100; i++)
        {
            ProducerRecord record = i % 10 == 3 ? Good(i) with { Key = null } : Good(i);
            await producer.EnqueueAsync("t", record, cancellationToken: ServerTests.Cancellation);
        }

        LogBrokerException failed = await Assert.ThrowsAsync<LogBrokerException>(() => producer.FlushAsync(ServerTests.Cancellation));
        Assert.Equal(ErrorCode.RecordWithoutKey, failed.Reason);
        Assert.StartsWith("10 records", failed.Message, StringComparison.Ordinal);
        Assert.Equal(90, (await ServerTests.ReadAsync(client, "t")).Count);
        await producer.FlushAsync(ServerTests.Cancellation);
    }

    [Theory]
    [InlineData(Compression.None)]
    [InlineData(Compression.Gzip)]
    public async Task After_the_size_limit_is_lowered_only_larger_records_are_refused(Compression compression)
    {
        await using LogBrokerTestServer broker = await ServerTests.StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await ServerTests.CreateAsync(client, "t");
        await using Producer producer = client.CreateProducer(new ProducerOptions { Compression = compression });
        await producer.ProduceAsync("t", Good(0), ServerTests.Cancellation);
        await client.Topics.UpdateAsync(
            "t", new Dictionary<string, string> { ["max.message.bytes"] = "5000" }, cancellationToken: ServerTests.Cancellation);
        await UntilRefusedAsync(broker, new ProducerRecord(new byte[20_000]), ErrorCode.RecordTooLarge);
        var random = new Random(1);
        Task<ProduceReceipt>[] calls = [.. Enumerable.Range(1, 200).Select(i =>
        {
            byte[] noise = new byte[i == 100 ? 20_000 : 900];
            random.NextBytes(noise);
            ProducerRecord record = Good(i) with { Headers = [new RecordHeader("noise", noise)] };
            return producer.ProduceAsync("t", record, ServerTests.Cancellation).AsTask();
        })];
        await Task.WhenAll(calls).WaitAsync(WaitLimit, ServerTests.Cancellation).ContinueWith(static _ => { }, TaskScheduler.Default);
        Assert.Equal(ErrorCode.RecordTooLarge, (await Assert.ThrowsAsync<LogBrokerException>(() => calls[99])).Reason);
        Assert.Equal(
            Enumerable.Range(0, 201).Where(i => i != 100).Select(Text), await ReadAsync(client));
    }

    /// <summary>Regression: each retry of such a record ended the stream, and failed all other records in flight on it.</summary>
    [Fact]
    public async Task A_record_within_the_topic_limit_but_above_the_request_limit_is_the_only_one_to_fail()
    {
        await using LogBrokerTestServer broker = await ServerTests.StartAsync(new LogBrokerTestServerOptions
        {
            Configuration = new Dictionary<string, string> { ["Limits:MaxRequestBytes"] = "2MiB" },
        });
        await using LogBrokerClient client = broker.CreateClient();
        await ServerTests.CreateAsync(client, "t", ("max.message.bytes", "8MiB"));
        await using Producer producer = client.CreateProducer();
        Task<ProduceReceipt>[] calls = [.. Enumerable.Range(0, 100).Select(i => producer.ProduceAsync(
            "t", i == 50 ? new ProducerRecord(new byte[3_000_000]) : Good(i), ServerTests.Cancellation).AsTask())];
        Assert.Equal(ErrorCode.RecordTooLarge, (await Assert.ThrowsAsync<LogBrokerException>(() => calls[50])).Reason);
        await Task.WhenAll(calls.Where((_, i) => i != 50)).WaitAsync(WaitLimit, ServerTests.Cancellation);
    }

    [Fact]
    public async Task After_the_size_limit_is_raised_the_first_larger_record_is_accepted()
    {
        await using LogBrokerTestServer broker = await ServerTests.StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await ServerTests.CreateAsync(client, "t", ("max.message.bytes", "5000"));
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", Good(0), ServerTests.Cancellation);
        ProducerRecord large = new(new byte[20_000]);
        await Assert.ThrowsAsync<LogBrokerException>(async () => await producer.ProduceAsync("t", large, ServerTests.Cancellation));
        await client.Topics.UpdateAsync(
            "t", new Dictionary<string, string> { ["max.message.bytes"] = "50000" }, cancellationToken: ServerTests.Cancellation);
        await Wait.UntilAsync(async () =>
        {
            try
            {
                return (await producer.ProduceAsync("t", large, ServerTests.Cancellation)).Offset == 1;
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.RecordTooLarge)
            {
                return false;
            }
        });
    }

    [Fact]
    public async Task A_topic_that_became_compacted_meanwhile_refuses_only_records_without_a_key()
    {
        await using LogBrokerTestServer broker = await ServerTests.StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await ServerTests.CreateAsync(client, "t");
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", Good(0) with { Key = null }, ServerTests.Cancellation);
        await client.Topics.UpdateAsync(
            "t", new Dictionary<string, string> { ["cleanup.policy"] = "compact" }, cancellationToken: ServerTests.Cancellation);
        await UntilRefusedAsync(broker, new ProducerRecord("probe"u8.ToArray()), ErrorCode.RecordWithoutKey);
        Task<ProduceReceipt>[] calls = [.. Enumerable.Range(1, 100).Select(i =>
            producer.ProduceAsync("t", i == 50 ? Good(i) with { Key = null } : Good(i), ServerTests.Cancellation).AsTask())];
        await Task.WhenAll(calls).WaitAsync(WaitLimit, ServerTests.Cancellation).ContinueWith(static _ => { }, TaskScheduler.Default);
        Assert.Equal(ErrorCode.RecordWithoutKey, (await Assert.ThrowsAsync<LogBrokerException>(() => calls[49])).Reason);
        Assert.Equal(Enumerable.Range(0, 101).Where(i => i != 50).Select(Text), await ReadAsync(client));
    }

    /// <summary>
    /// Waits until the partition applies a configuration change, which happens shortly after the response. Probes with another client, so
    /// that the producer under test does not learn of the change.
    /// </summary>
    private static async Task UntilRefusedAsync(LogBrokerTestServer broker, ProducerRecord probe, ErrorCode refusal)
    {
        await using LogBrokerClient other = broker.CreateClient();
        await using Producer producer = other.CreateProducer();
        await Wait.UntilAsync(async () =>
        {
            try
            {
                await producer.ProduceAsync("t", probe, ServerTests.Cancellation);
                return false;
            }
            catch (LogBrokerException e) when (e.Reason == refusal)
            {
                return true;
            }
        });
    }

    /// <summary>Returns all values except those of accepted probes.</summary>
    private static async Task<List<string>> ReadAsync(LogBrokerClient client) =>
        [.. (await ServerTests.ReadAsync(client, "t")).Where(v => v != "probe" && !v.StartsWith('\0'))];

    private static ProducerRecord Good(int number) => new(Encoding.UTF8.GetBytes("k" + Text(number)), Encoding.UTF8.GetBytes(Text(number)));

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
