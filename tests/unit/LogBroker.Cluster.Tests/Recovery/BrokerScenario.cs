using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// A scenario for one broker: topic creation and deletion, batches, segment rolls, record deletion, retention and a clean restart. It
/// records each started or acknowledged operation, and <see cref="RecoverAndCheck"/> compares the state after a crash with them.
/// </summary>
internal sealed class BrokerScenario : CrashScenario
{
    private const string Kept = "kept";
    private const string Memory = "memory";
    private const string Doomed = "doomed";

    private readonly List<Sent> _sent = [];
    private readonly Dictionary<string, Change> _topics = [];
    private long _trimBegun;
    private long _trimDone;
    private int _partitionsDone;
    private int _partitionsBegun;
    private bool _altered;
    private ProducerIdentity? _producer;
    private readonly HashSet<long> _producerIds = [];

    /// <summary>Acknowledged batches: topic, first value, offset.</summary>
    public IEnumerable<(string, int, long)> Acknowledged =>
        _sent.Where(s => s.Offset >= 0).Select(s => (s.Topic, s.FirstValue, s.Offset));

    public override async Task RecoverAndCheck(LossMode mode, int seed)
    {
        await Node.Crash(mode, seed);
        CheckTopics();
        foreach (string topic in new[] { Kept, Memory, Doomed })
        {
            if (Node.Broker.Topics.Find(topic) is { } found)
            {
                for (int p = 0; p < found.PartitionCount; p++)
                {
                    await CheckPartition(topic, p);
                }
            }
        }

        await CheckProducer();
        await CheckAcceptsNewWork();
        Assert.Null(Node.Fatal.Cause);
        await Node.Broker.StopAsync(CancellationToken.None);
    }

    protected override async Task Live()
    {
        await Node.Open();
        await Create(Kept, 2);
        Send(Kept, 0, records: 3);
        Send(Kept, 1, records: 1, valueBytes: 30_000);
        Send(Kept, 1, records: 1, valueBytes: 30_000);
        await InitProducer();
        SendIdempotent(sequence: 0, records: 2);
        SendIdempotent(sequence: 2, records: 1);
        await Create(Memory, 1, ("durability", "memory"));
        Send(Memory, 0, records: 5);
        Send(Kept, 1, records: 1, valueBytes: 30_000);
        await Create(Doomed, 2);
        Send(Doomed, 1, records: 2);
        await Trim(2);
        Send(Kept, 1, records: 1, valueBytes: 60_000);
        await Delete(Doomed);
        SendIdempotent(sequence: 3, records: 4);
        await Alter();
        await Node.Restart();
        Send(Kept, 0, records: 2);
        Send(Memory, 0, records: 1);
        await InitProducer(again: true);
        _partitionsBegun = 3;
        Assert.True((await Node.AddPartitions(Kept, 3)).IsOk);
        _partitionsDone = 3;
        Send(Kept, 2, records: 1);
        Expire();
        SendIdempotent(sequence: 7, records: 1);
        await Node.Broker.StopAsync(CancellationToken.None);
    }

    private async Task Create(string topic, int partitions, params (string, string)[] config)
    {
        _topics[topic] = Change.CreationBegun;
        await Node.Create(topic, partitions, config);
        _topics[topic] = Change.Created;
    }

    private async Task Delete(string topic)
    {
        _topics[topic] = Change.DeletionBegun;
        Assert.True((await Node.DeleteTopic(topic)).IsOk);
        _topics[topic] = Change.Deleted;
    }

    private async Task Alter()
    {
        var command = new AlterTopicCommand(Kept, new Dictionary<string, string> { ["retention.ms"] = "1h" }, [], false);
        Assert.True((await Node.Broker.AlterTopic(command, CancellationToken.None)).IsOk);
        _altered = true;
    }

    private async Task InitProducer(bool again = false)
    {
        Result<ProducerIdentity> producer = await Node.Broker.InitProducer(null, CancellationToken.None);
        Assert.True(producer.IsOk);
        Assert.True(_producerIds.Add(producer.Value.Id.Value), "a producer id was handed out twice");
        _producer = again ? _producer : producer.Value;
    }

    private async Task Trim(long before)
    {
        _trimBegun = before;
        Result<Offset> done = await Node.DeleteRecords(Kept, before);
        Assert.Equal(new Offset(before), done.Value);
        _trimDone = before;
    }

    /// <summary>Two hours pass: all closed segments of the altered topic expire.</summary>
    private void Expire()
    {
        _expired = true;
        Node.Time.Advance(TimeSpan.FromHours(2));
        Node.Pump();
    }

    private bool _expired;

    private void Send(string topic, int partition, int records, int valueBytes = 100)
    {
        var sent = new Sent(topic, partition, _sent.Sum(s => s.Records) + 1, records, valueBytes);
        Send(sent, sent.Batch());
    }

    private void SendIdempotent(int sequence, int records)
    {
        var sent = new Sent(Kept, 0, _sent.Sum(s => s.Records) + 1, records, 100, sequence);
        Send(sent, sent.Batch(_producer!.Value));
    }

    private void Send(Sent sent, byte[] batch)
    {
        _sent.Add(sent);
        Outcome outcome = Node.Send(sent.Topic, sent.Partition, batch);
        Node.Pump();
        ProduceOutcome response = outcome.Response;
        Assert.Null(response.Error);
        sent.Offset = response.BaseOffset.Value;
        Assert.Equal(sent.Topic == Memory ? ReachedDurability.QuorumMemory : ReachedDurability.QuorumFsync, response.Durability);
    }

    private void CheckTopics()
    {
        foreach ((string topic, Change change) in _topics)
        {
            TopicInfo? found = Node.Broker.Topics.Find(topic);
            bool mustBe = change == Change.Created;
            bool mustNotBe = change == Change.Deleted;
            Assert.False(mustBe && found is null, $"{topic} was created and is gone");
            Assert.False(mustNotBe && found is not null, $"{topic} was deleted and is back");
            bool hasFiles = Node.Disk.AllFiles.Any(f => f.Contains($"/{topic}~", StringComparison.Ordinal));
            Assert.False(found is null && hasFiles, $"{topic} is gone, its files are not");
        }

        if (Node.Broker.Topics.Find(Kept) is { } kept)
        {
            Assert.InRange(kept.PartitionCount, Math.Max(2, _partitionsDone), Math.Max(2, _partitionsBegun));
            Assert.True(!_altered || kept.Config.RetentionMs == 3_600_000);
        }

        Assert.Equal(0, Node.Broker.Status.PartitionsQuarantined);
        Assert.Equal(0, Node.Broker.Status.PartitionsLeaderless);
    }

    /// <summary>
    /// Checks that the log holds only sent batches, in order and at most once, and every acknowledged batch that was not deleted.
    /// </summary>
    private async Task CheckPartition(string topic, int partition)
    {
        List<(long Offset, byte[] Value)> records = await Node.ReadAll(topic, partition);
        List<(long Offset, byte[] Value)> log = [.. Expected(topic, partition)];
        PartitionDescription now = Node.Partition(topic, partition);
        Assert.Equal(records.Count, now.HighWatermark - now.LogStart);
        foreach ((long offset, byte[] value) in records)
        {
            Assert.True(offset < log.Count, $"{topic}/{partition} offset {offset} was never sent");
            Assert.Equal(log[(int)offset].Value, value);
        }

        long end = _sent.Where(s => s.Topic == topic && s.Partition == partition && s.Offset >= 0)
            .Select(s => s.Offset + s.Records).DefaultIfEmpty(0).Max();
        bool isWhole = topic == Memory || now.HighWatermark.Value >= end;
        Assert.True(isWhole, $"{topic}/{partition} ends at {now.HighWatermark}, {end} was acknowledged");
        bool isTrimmed = topic == Kept && partition == 0;
        if (isTrimmed && !_expired)
        {
            Assert.InRange(now.LogStart.Value, _trimDone, _trimBegun);
        }
        else if (!_expired)
        {
            Assert.Equal(Offset.Zero, now.LogStart);
        }
    }

    private IEnumerable<(long Offset, byte[] Value)> Expected(string topic, int partition)
    {
        long offset = 0;
        foreach (Sent sent in _sent.Where(s => s.Topic == topic && s.Partition == partition))
        {
            Assert.True(sent.Offset < 0 || sent.Offset == offset);
            foreach (byte[] value in sent.Values())
            {
                yield return (offset++, value);
            }
        }
    }

    /// <summary>Checks that resent batches of the idempotent producer return their original offset and are not written again.</summary>
    private async Task CheckProducer()
    {
        foreach (Sent sent in _sent.Where(s => s.Sequence >= 0 && s.Offset >= 0).TakeLast(Limits.ProducerWindowBatches))
        {
            ProduceOutcome again = await Node.Produce(Kept, 0, sent.Batch(_producer!.Value));
            Assert.True(again.IsDuplicate, $"sequence {sent.Sequence}: {again.Error}");
            Assert.Equal(sent.Offset, again.BaseOffset.Value);
        }

        // The batch in flight at the crash may have been written. After a resend it is in the log exactly once.
        if (_sent.LastOrDefault(s => s.Sequence >= 0) is { Offset: < 0 } last)
        {
            ProduceOutcome resent = await Node.Produce(Kept, 0, last.Batch(_producer!.Value));
            Assert.Null(resent.Error);
            long expected = Expected(Kept, 0).First(r => r.Value.AsSpan().SequenceEqual(last.Values().First())).Offset;
            Assert.Equal(expected, resent.BaseOffset.Value);
        }
    }

    /// <summary>Checks that the broker accepts new work and hands out unused producer ids.</summary>
    private async Task CheckAcceptsNewWork()
    {
        Result<ProducerIdentity> producer = await Node.Broker.InitProducer(null, CancellationToken.None);
        Assert.True(producer.IsOk && _producerIds.Add(producer.Value.Id.Value));
        await Node.Create("after", 1);
        Assert.Equal(Offset.Zero, await Node.ProduceOk("after", 0, TestBatches.Of(1)));
        foreach (TopicInfo topic in Node.Broker.Topics.Topics.Where(t => !t.IsInternal))
        {
            for (int p = 0; p < topic.PartitionCount; p++)
            {
                Offset end = Node.Partition(topic.Name, p).HighWatermark;
                Assert.Equal(end, await Node.ProduceOk(topic.Name, p, TestBatches.Of(2)));
            }
        }
    }

    private enum Change
    {
        CreationBegun,
        Created,
        DeletionBegun,
        Deleted,
    }

    /// <summary>One batch. <paramref name="FirstValue"/> numbers its values across the whole scenario.</summary>
    private sealed record Sent(string Topic, int Partition, int FirstValue, int Records, int ValueBytes, int Sequence = -1)
    {
        /// <summary>The acknowledged offset, or -1.</summary>
        public long Offset { get; set; } = -1;

        public IEnumerable<byte[]> Values()
        {
            for (int i = 0; i < Records; i++)
            {
                var value = new byte[ValueBytes];
                new Random(FirstValue + i).NextBytes(value);
                yield return value;
            }
        }

        public byte[] Batch(ProducerIdentity? producer = null)
        {
            using var builder = new BatchBuilder(Limits.BatchBytesMax);
            foreach (byte[] value in Values())
            {
                Assert.True(builder.TryAppend(1_000, OptionalBytes.Null, value));
            }

            return producer is { } p ? builder.Finish(p.Id, p.Epoch, Sequence).ToArray() : builder.Finish().ToArray();
        }
    }
}
