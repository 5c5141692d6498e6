using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Simulator.Tests;

/// <summary>Q31 in docs/internals/queues.md.</summary>
public sealed class QueueTransferTests
{
    private const long End = 100;

    private static readonly QueueSettings Tiny = new() { PageBits = 2, ScanRecordsMax = 3, WriteBytesTarget = 200, BlockedPerKeyMax = 1 };

    public static TheoryData<string> Damages => [.. DamageByName.Keys];

    private static Dictionary<string, Action<QueueStatePart>> DamageByName => new()
    {
        ["no head"] = part => part.Head = null,
        ["a cursor after the end"] = part => part.Head.Cursor = End + 1,
        ["a missing first part"] = part => part.From = 1,
        ["an offset twice"] = part => part.Entries[1].Offset = part.Entries[0].Offset,
        ["a negative offset"] = part => part.Entries[0].Offset = -1,
        ["a cancelled entry"] = part => part.Cancelled.Add(part.Entries[0].Offset),
        ["an impossible time"] = part => part.Entries[0].ExpiresMs = long.MaxValue,
        ["a parked key twice"] = part => part.Head.ParkedKeys.Add(part.Head.ParkedKeys[0]),
        ["a wrong filter"] = part => part.Head.AppliedFilters.Add(new QueueHead.Types.AppliedFilter { Filter = "a )" }),
        ["two retries of a key"] = part => part.Entries[0].Key = part.Entries[2].Key = (ulong)(part.Entries[2].Failures = 1),
    };

    [Fact]
    public void AStateArrivesWholeThroughManyPartsAndWrites()
    {
        List<QueueStatePart> parts = Export(Source());
        var import = new StateImport(parts[0], Tiny);
        Assert.All(parts, part => Assert.Null(import.Add(part, End)));
        QueueMachine target = Machine(cursor: End);
        Dictionary<long, QueueStateItem> stored = [];
        QueueHead head;
        int writes = 0;
        bool isDone;
        do
        {
            isDone = import.TryApply(target, _ => new Epoch(1));
            Assert.True(isDone || target.State.IsWriteFull);
            (head, List<QueueStateItem> items) = target.State.TakeWrite();
            items.ForEach(item => stored[item.Id] = item);
            writes++;
        }
        while (!isDone);

        var loaded = new QueueMachine(new QueueState(Tiny, head, keyBytes: 10), target.Config);
        loaded.State.Load(stored.Values, lockEndMs: 0);
        Assert.True(parts.Count > 2 && writes > 2);
        Assert.Equal(parts.SelectMany(part => part.Entries), Export(loaded).SelectMany(part => part.Entries));
        Assert.Equal([5, 90], loaded.State.Cancelled.From(0));
        Assert.Equal((20, 18), (loaded.State.Head.Cursor, Assert.Single(loaded.State.Parked.Values).From));
    }

    [Theory]
    [MemberData(nameof(Damages))]
    public void AMalformedPartIsRefused(string damage)
    {
        QueueStatePart part = Export(Source())[0];
        DamageByName[damage](part);
        Assert.NotNull(new StateImport(part, Tiny).Add(part, End));
    }

    [Fact]
    public void PartsFromBeforeAndAfterAChangeDoNotMix()
    {
        QueueMachine source = Source();
        QueueStatePart first = Export(source)[0];
        source.Acquire(default, 1, roundsUpToBatch: false);
        var import = new StateImport(first, Tiny);
        Assert.Null(import.Add(first, End));
        Assert.Contains("does not follow", import.Add(Export(source)[1], End));
    }

    [Fact]
    public void AQueueWithAStateOfItsOwnTakesNoOther()
    {
        QueueStatePart part = StateExport.PartOf(Machine(cursor: 5).State, writer: 1, from: 0);
        var import = new StateImport(part, Tiny);
        Assert.Null(import.Add(part, End));
        Assert.True(import.TryApply(Source(), _ => new Epoch(1)));
        Assert.Contains("reset it", import.Problem);
    }

    private static QueueMachine Machine(long cursor) =>
        new(new QueueState(Tiny, new QueueHead { Cursor = cursor }, keyBytes: 10), new QueueConfig { DeadLetterTopic = "dead" });

    /// <summary>Has records that are retried, dead, held, ready, cancelled, scheduled, expiring, blocked and parked.</summary>
    private static QueueMachine Source()
    {
        QueueMachine machine = Machine(cursor: 0);
        for (long offset = 0; offset < 20; offset++)
        {
            var record = new ScannedRecord(offset, offset >= 16 ? 7UL : 0, offset == 6 ? 9_000 : 0) { ExpiresMs = offset % 2 * 50_000 };
            machine.Cursor.Advance([record], offset + 1, new Epoch(1), nowMs: 0);
            machine.State.TakeWrite();
        }

        machine.OnDelivered(machine.Acquire(default, 3, roundsUpToBatch: false)!, 0);
        machine.Settle(default, 0, new(0, 0, SettleAction.Release) { DelayMs = 10_000 });
        machine.Settle(default, 1, new(1, 1, SettleAction.Reject));
        machine.Cursor.Cancel(5, 0, new Epoch(1));
        machine.Cursor.Cancel(90, 0, new Epoch(1));
        machine.State.TakeWrite();
        return machine;
    }

    private static List<QueueStatePart> Export(QueueMachine machine)
    {
        List<QueueStatePart> parts = [];
        while (parts is not [.., { Next: 0 }])
        {
            parts.Add(StateExport.PartOf(machine.State, writer: 1, from: parts is [.., var last] ? last.Next : 0));
        }

        return parts;
    }
}
