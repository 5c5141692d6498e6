using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>The queue's state machine alone: its deliveries, its allocations, and the format of its stored state.</summary>
[Guarantee("A queue gives a record to one worker at a time")]
public sealed class QueueMachineTests
{
    [Fact]
    public void TheStateMachineDeliversTheSameRecordsAsANaiveModel()
    {
        int deliveries = 0;
        for (int seed = 1; seed <= TestEffort.Seeds(100); seed++)
        {
            var comparison = new QueueComparison(new SimRandom((ulong)seed));
            comparison.Run(steps: 400);
            deliveries += comparison.Deliveries;
        }

        Assert.InRange(deliveries, 5_000, int.MaxValue);
    }

    [Fact]
    public void TheStateMachineAllocatesNothingPerRecord()
    {
        const int Rounds = 5;
        QueueMachine machine = NewMachine(new QueueHead(), new QueueConfig { LocksMax = 20_000 });
        var records = new ScannedRecord[8_192];
        for (int round = 1; round < Rounds; round++)
        {
            DeliverAndAccept(machine, records); // lets the machine's buffers grow
        }

        long before = GC.GetAllocatedBytesForCurrentThread();
        DeliverAndAccept(machine, records);
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal(Rounds * records.Length, machine.State.Head.Accepted);
        Assert.InRange(allocated / records.Length, 0, 23); // the smallest object has 24 bytes
    }

    /// <summary>Queue state that users have stored must stay readable, and the hashes in it must keep their meaning.</summary>
    [Fact]
    public void StoredStateKeepsItsFormat()
    {
        QueueMachine machine = NewMachine(new QueueHead { Cursor = 256 }, new QueueConfig { DeadLetterTopic = "dead" });
        ulong key = RecordScan.HashOf("key"u8);
        ScannedRecord[] records = [Record(256), Record(257), Record(258, key), Record(259, key), Record(300, dueMs: 9_000)];
        machine.Cursor.Advance(records, 301, new Epoch(2), 0);

        // This leaves a delayed record, a dead one, a locked one, one that waits for its key, and a scheduled one.
        var holder = Holder.Of("worker", WorkerProtocol.Stream);
        machine.OnDelivered(machine.Acquire(holder, 3, roundsUpToBatch: false)!, 0);
        machine.Settle(holder, 256, new Settlement(256, 256, SettleAction.Release) { DelayMs = 10_000 });
        machine.Settle(holder, 257, new Settlement(257, 257, SettleAction.Reject) { Failure = new("type", "reason", "details") });

        var topic = new TopicId(new Guid("00112233-4455-6677-8899-aabbccddeeff"));
        var queue = new QueueInfo("work", true, QueueScript.Pairs("queue.order=key")!, [new QueueTopic(topic, -1, [new(7, 256)])]);
        byte[] headKey = new QueueStateKey("work", new PartitionId(topic, 3), 7).HeadKey();
        (QueueHead head, List<QueueStateItem> items) = machine.State.TakeWrite();
        List<byte[]> stored = [new MetadataRecord.QueueChanged(queue).Write(), headKey, head.ToByteArray()];
        foreach (QueueStateItem item in items)
        {
            stored.Add(QueueStateKey.ItemKey(headKey, item.Id));
            stored.Add(item.Value.ToByteArray());
        }

        AssertEqualsGolden("tests/golden/queue-state.hex", stored);
    }

    [Fact]
    public void StoredExpiryTimesAndCancellationsKeepTheirFormat()
    {
        QueueMachine machine = NewMachine(new QueueHead(), QueueConfig.Default);
        ScannedRecord[] records =
        [
            Record(0) with { ExpiresMs = 9_000 },
            Record(1, key: 7, dueMs: 5_000) with { ExpiresMs = 8_000 },
            Record(2),
            Record(3),
        ];
        machine.Cursor.Advance(records, 4, new Epoch(2), 0);
        machine.Cursor.Cancel(3, 0, new Epoch(2));
        machine.Cursor.Cancel(4_105, 0, new Epoch(3)); // after the cursor

        var queue = new QueueInfo("work", true, QueueScript.Pairs("queue.order=key queue.ttl.ms=5 queue.expiry=true queue.id=a1")!, []);
        (QueueHead head, List<QueueStateItem> items) = machine.State.TakeWrite();
        List<byte[]> stored = [new MetadataRecord.QueueChanged(queue).Write(), head.ToByteArray()];
        stored.AddRange(items.Select(item => item.ToByteArray()));

        AssertEqualsGolden("tests/golden/queue-expiry.hex", stored);
    }

    private static QueueMachine NewMachine(QueueHead head, QueueConfig config) =>
        new(new QueueState(new QueueSettings(), head, keyBytes: 50), config);

    private static ScannedRecord Record(long offset, ulong key = 0, long dueMs = 0) => new(offset, key, dueMs);

    /// <summary>Fills the array with the next records, and takes them through the machine.</summary>
    private static void DeliverAndAccept(QueueMachine machine, ScannedRecord[] records)
    {
        long first = machine.State.Head.Cursor;
        for (int i = 0; i < records.Length; i++)
        {
            records[i] = Record(first + i, key: (ulong)i);
        }

        machine.Cursor.Advance(records, first + records.Length, new Epoch(1), 0);
        machine.OnDelivered(machine.Acquire(default, records.Length, roundsUpToBatch: false)!, 0);
        var all = new Settlement(first, first + records.Length - 1, SettleAction.Accept);
        new SettleOperation(default, new PartitionSettlements(default, null, [all]), 0).TryApply(machine);
        machine.State.TakeWrite();
    }

    private static void AssertEqualsGolden(string path, List<byte[]> stored) =>
        Assert.Equal(File.ReadAllLines(Path.Combine(RepositoryRoot.Path, path)), stored.Select(Convert.ToHexStringLower));
}
