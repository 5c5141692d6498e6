using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Batches that are refused because of some records, and producers that continue without those records.</summary>
[Guarantee("An error means not written")]
public sealed class BadRecordTests
{
    [Fact]
    public async Task A_batch_that_was_written_before_the_topic_changed_is_a_duplicate_and_not_refused()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        byte[] written = ProducerBatches.Of(7, 0, 0, 3);
        await broker.ProduceOk("a", 0, written);
        var compact = new AlterTopicCommand("a", new Dictionary<string, string> { ["cleanup.policy"] = "compact" }, [], false);
        Assert.True((await broker.Broker.AlterTopic(compact, CancellationToken.None)).IsOk);
        broker.Pump();
        ProduceOutcome again = await broker.Produce("a", 0, written);
        Assert.Equal((null, true, Offset.Zero), (again.Error, again.IsDuplicate, again.BaseOffset));
        ProduceOutcome next = await broker.Produce("a", 0, ProducerBatches.Of(7, 0, 3, 2));
        Assert.Equal((ErrorCode.RecordWithoutKey, "0-1"), (next.Error!.Code, next.Error.Metadata[RefusedRecords.MetadataKey]));
        Assert.Equal(3, (await broker.ReadAll("a")).Count);
    }

    [Fact]
    public async Task Five_batches_in_flight_each_report_their_bad_records_and_the_sequence_resumes_at_the_first()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a", 1, ("cleanup.policy", "compact"));
        var stream = new Outcomes();
        Outcome[] sent = [.. Enumerable.Range(0, 5).Select(i =>
            broker.Send("a", 0, i == 3 ? Keyed(2 * i, 2) : ProducerBatches.Of(7, 0, 2 * i, 2), RequiredAcks.Quorum, stream))];
        broker.Pump();
        Assert.Equal(
            [ErrorCode.RecordWithoutKey, ErrorCode.RecordWithoutKey, ErrorCode.RecordWithoutKey, ErrorCode.EarlierBatchFailed,
                ErrorCode.RecordWithoutKey],
            sent.Select(o => o.Response.Error!.Code));
        Outcome other = broker.Send("a", 0, Keyed(0, 2), RequiredAcks.Quorum, stream);
        broker.Pump();
        Assert.Equal((null, Offset.Zero), (other.Response.Error, other.Response.BaseOffset));
    }

    [Fact]
    public async Task A_fenced_producer_gets_the_fencing_error_before_any_record_error()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a", 1, ("cleanup.policy", "compact"));
        await broker.ProduceOk("a", 0, Keyed(0, 1, epoch: 1));
        Assert.Equal(ErrorCode.ProducerFenced, (await broker.Produce("a", 0, ProducerBatches.Of(7, 0, 0, 2))).Error!.Code);
    }

    private static byte[] Keyed(int sequence, int records, short epoch = 0)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        for (int i = 0; i < records; i++)
        {
            Assert.True(builder.TryAppend(1_000, BitConverter.GetBytes(sequence + i), "v"u8));
        }

        return builder.Finish(new ProducerId(7), epoch, sequence).ToArray();
    }
}
