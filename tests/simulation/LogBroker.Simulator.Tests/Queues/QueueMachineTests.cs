using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Compares the queue's state machine with a naive model that keeps every record in a list, and has no pages, heaps or parked keys.
/// </summary>
[Guarantee("A queue gives a record to one worker at a time")]
public sealed class QueueMachineTests
{
    [Fact]
    public void TheStateMachineDeliversTheSameRecordsAsANaiveModel()
    {
        int deliveries = Enumerable.Range(1, TestEffort.Seeds(100)).Sum(seed => new Run(new SimRandom((ulong)seed)).Steps(400));
        Assert.InRange(deliveries, 5_000, int.MaxValue);
    }

    [Fact]
    public void TheStateMachineAllocatesNothingPerRecord()
    {
        var machine = new QueueMachine(new QueueState(new(), new QueueHead(), 50), new QueueConfig { LocksMax = 20_000 });
        var records = new ScannedRecord[8_192];
        long allocated = 0;
        for (int round = 0; round < 5; round++)
        {
            allocated = GC.GetAllocatedBytesForCurrentThread();
            long first = machine.State.Head.Cursor;
            for (int i = 0; i < records.Length; i++)
            {
                records[i] = new ScannedRecord(first + i, (ulong)i, 0);
            }

            machine.Cursor.Advance(records, first + records.Length, new Epoch(1), 0);
            machine.OnDelivered(machine.Acquire(default, records.Length, false)!, 0);
            Settlement all = new(first, first + records.Length - 1, SettleAction.Accept);
            new SettleOperation(default, new PartitionSettlements(default, null, [all]), 0).TryApply(machine);
            machine.State.TakeWrite();
            allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        }

        Assert.Equal(5 * records.Length, machine.State.Head.Accepted);
        Assert.InRange(allocated / records.Length, 0, 23); // the smallest object has 24 bytes
    }

    /// <summary>Queue state that users have stored must stay readable, and the hashes in it must keep their meaning.</summary>
    [Fact]
    public void StoredStateKeepsItsFormat()
    {
        var state = new QueueState(new(), new QueueHead { Cursor = 256 }, 50);
        var machine = new QueueMachine(state, new QueueConfig { DeadLetterTopic = "dead" });
        var holder = Holder.Of("worker", WorkerProtocol.Stream);
        ulong key = RecordScan.HashOf("key"u8);
        machine.Cursor.Advance([new(256, 0, 0), new(257, 0, 0), new(258, key, 0), new(259, key, 0), new(300, 0, 9_000)], 301, new(2), 0);
        machine.OnDelivered(machine.Acquire(holder, 3, false)!, 0);
        machine.Settle(holder, 256, new(256, 256, SettleAction.Release) { DelayMs = 10_000 });
        machine.Settle(holder, 257, new(257, 257, SettleAction.Reject) { Failure = new("type", "reason", "details") });
        (QueueHead head, List<QueueStateItem> items) = state.TakeWrite();
        var topic = new TopicId(new Guid("00112233-4455-6677-8899-aabbccddeeff"));
        byte[] headKey = new QueueStateKey("work", new PartitionId(topic, 3), 7).HeadKey();
        var queue = new QueueInfo("work", true, QueueScript.Pairs("queue.order=key")!, [new QueueTopic(topic, -1, [new(7, 256)])]);
        IEnumerable<byte[]> stored =
        [
            new MetadataRecord.QueueChanged(queue).Write(), headKey, head.ToByteArray(),
            .. items.SelectMany(item => new[] { QueueStateKey.ItemKey(headKey, item.Id), item.Value.ToByteArray() }),
        ];

        string golden = Path.Combine(RepositoryRoot.Path, "tests/golden/queue-state.hex");
        Assert.Equal(File.ReadAllLines(golden), stored.Select(Convert.ToHexStringLower));
    }

    [Fact]
    public void StoredExpiryTimesAndCancellationsKeepTheirFormat()
    {
        var state = new QueueState(new(), new QueueHead(), 50);
        var machine = new QueueMachine(state, QueueConfig.Default);
        ScannedRecord[] records = [new(0, 0, 0) { ExpiresMs = 9_000 }, new(1, 7, 5_000) { ExpiresMs = 8_000 }, new(2, 0, 0), new(3, 0, 0)];
        machine.Cursor.Advance(records, 4, new(2), 0);
        machine.Cursor.Cancel(3, 0, new(2));
        machine.Cursor.Cancel(4_105, 0, new(3));
        (QueueHead head, List<QueueStateItem> items) = state.TakeWrite();
        var queue = new QueueInfo("work", true, QueueScript.Pairs("queue.order=key queue.ttl.ms=5 queue.expiry=true queue.id=a1")!, []);
        IEnumerable<byte[]> stored =
            [new MetadataRecord.QueueChanged(queue).Write(), head.ToByteArray(), .. items.Select(item => item.ToByteArray())];

        string golden = Path.Combine(RepositoryRoot.Path, "tests/golden/queue-expiry.hex");
        Assert.Equal(File.ReadAllLines(golden), stored.Select(Convert.ToHexStringLower));
    }

    private sealed class Record(ScannedRecord scanned)
    {
        public ScannedRecord Scanned => scanned;

        public long DueMs { get; set; } = scanned.DueMs;

        public int Failures { get; set; }

        public bool IsSuspect { get; set; }

        public bool IsFinished { get; set; }

        public bool IsCancelled { get; set; }

        public (Holder Holder, long EndMs)? Lock { get; set; }
    }

    private sealed class Run(SimRandom random)
    {
        private static readonly QueueConfig Config = new() { LockMs = 100, AttemptsMax = 3, LocksMax = 10_000 };

        private readonly QueueSettings _settings =
            new() { PageBits = random.Pick([1, 3, 8]), BlockedPerKeyMax = random.Pick([1, 3, 100]), ParkedKeysMax = 2 };

        private readonly int _keys = random.Pick([1, 3, 20]);
        private readonly List<Record> _log = [];
        private readonly Dictionary<long, QueueStateItem> _stored = [];
        private QueueMachine _machine = null!;
        private long _nowMs = 1;

        public int Steps(int count)
        {
            int deliveries = 0;
            Load(new QueueHead());
            for (int step = 0; step < count; step++)
            {
                var holder = new Holder(2UL << random.Next(3));
                int choice = random.Next(43);
                deliveries += choice < 10 ? Acquire(holder) : 0;
                Action? action = choice switch
                {
                    < 10 => null,
                    < 26 => () => Settle(holder),
                    < 31 => Append,
                    < 34 => () => _nowMs += random.Next(40),
                    < 36 => () => Write(),
                    < 38 => Redrive,
                    < 39 => () => Load(Write()),
                    < 42 => Cancel,
                    _ => Trim,
                };
                action?.Invoke();
                Advance();
            }

            return deliveries;
        }

        private void Advance()
        {
            _machine.AdvanceTime(_nowMs, _nowMs);
            _log.FindAll(record => record.Lock?.EndMs <= _nowMs).ForEach(record => Fail(record, 0, isUnreported: true));
            while (_machine.Cursor.RescanFrom is { } from)
            {
                long next = Math.Min(from + random.Between(1, 9), _machine.State.Head.Cursor);
                ScannedRecord[] records = [.. _log.Select(r => r.Scanned).Where(r => r.Offset >= from && r.Offset < next)];
                _machine.Cursor.Rescan(records, from, next, _nowMs);
            }

            Assert.Equal(_log.Find(record => !record.IsFinished)?.Scanned.Offset ?? _machine.State.Head.Cursor, _machine.State.Start);
        }

        private void Append()
        {
            long offset = _machine.State.Head.Cursor - 1;
            ScannedRecord[] records =
            [
                .. Enumerable.Range(0, random.Next(1, 9)).Select(_ => new ScannedRecord(
                    offset += random.Pick([1, 1, 1, 4]), (ulong)random.Next(_keys), random.Chance(0.2) ? _nowMs + random.Next(99) : 0)),
            ];
            _log.AddRange(records.Select(record => new Record(record)));
            _machine.Cursor.Advance(records, offset + 1, new Epoch(1), _nowMs);
        }

        private bool IsReady(Record record) => record is { IsFinished: false, Lock: null } && record.DueMs <= _nowMs
            && (record.Scanned.Key == 0 || record.Failures > 0 || !_log.Exists(other =>
                !other.IsFinished && other.Scanned.Key == record.Scanned.Key
                && (other.Lock is not null || other.Failures > 0
                    || (other.DueMs <= _nowMs && other.Scanned.Offset < record.Scanned.Offset))));

        private int Acquire(Holder holder)
        {
            int wanted = random.Next(1, 6);
            var expected = new AcquiredRanges();
            foreach (Record record in _log
                .Where(r => IsReady(r) && !(r.IsSuspect && _log.Exists(o => o.IsSuspect && o.Lock?.Holder == holder)))
                .Take(wanted))
            {
                record.Lock = (holder, _nowMs + Config.LockMs);
                expected.Add(record.Scanned.Offset, record.Scanned.Offset, record.Failures + 1);
            }

            AcquiredRanges acquired = _machine.Acquire(holder, wanted, roundsUpToBatch: false) ?? new AcquiredRanges();
            Assert.Equal(expected.Span, acquired.Span);
            _machine.OnDelivered(acquired, _nowMs);
            return acquired.Records;
        }

        private void Settle(Holder holder)
        {
            if (_log.FindAll(record => record.Lock?.Holder == holder || random.Chance(0.002)) is not [_, ..] candidates)
            {
                return;
            }

            Record record = random.Pick(candidates);
            long offset = record.Scanned.Offset;
            var settlement = new Settlement(offset, offset, random.Pick(Enum.GetValues<SettleAction>())) { DelayMs = random.Next(2) * 30 };
            bool holds = record.Lock?.Holder == holder;
            Assert.Equal(holds, _machine.Settle(holder, offset, settlement) == SettleOutcome.Done);
            if (holds && settlement.Action == SettleAction.Release)
            {
                Fail(record, settlement.DelayMs!.Value, isUnreported: false);
            }
            else if (holds)
            {
                record.Lock = settlement.Action == SettleAction.Renew ? (holder, _nowMs + Config.LockMs) : null;
                record.IsFinished = settlement.Action is SettleAction.Accept or SettleAction.Reject;
            }
        }

        private void Fail(Record record, long delayMs, bool isUnreported)
        {
            (record.Lock, record.DueMs) = (null, _nowMs + delayMs);
            record.IsFinished = ++record.Failures == Config.AttemptsMax;
            record.IsSuspect = isUnreported && record.Failures == Config.AttemptsMax - 1;
        }

        private void Redrive()
        {
            if (_log.Count > 0 && random.Next(_log.Count) is var at)
            {
                bool isRedriven = _log[at] is { IsFinished: true, IsCancelled: false };
                Assert.Equal(isRedriven, _machine.Cursor.Redrive(_log[at].Scanned, _nowMs) == RedriveOutcome.Redriven);
                _log[at] = isRedriven ? new Record(_log[at].Scanned) : _log[at];
            }
        }

        private void Cancel()
        {
            if (_log.Count == 0)
            {
                return;
            }

            Record record = random.Pick(_log);
            CancelOutcome expected = record switch
            {
                { IsFinished: true, IsCancelled: false } => CancelOutcome.Finished,
                { Lock: not null } => CancelOutcome.Held,
                _ => CancelOutcome.Cancelled,
            };
            Assert.Equal(expected, _machine.Cursor.Cancel(record.Scanned.Offset, record.Scanned.Key, new Epoch(1)));
            record.IsCancelled = expected == CancelOutcome.Cancelled;
            record.IsFinished |= record.IsCancelled;
        }

        private void Trim()
        {
            long start = random.Between(0, _machine.State.Head.Cursor);
            _log.RemoveAll(record => record.Scanned.Offset < start);
            _machine.Cursor.TrimBefore(start, gaps: []);
        }

        private QueueHead Write()
        {
            (QueueHead head, List<QueueStateItem> items) = _machine.State.TakeWrite();
            items.ForEach(item => _stored[item.Id] = item);
            return head;
        }

        private void Load(QueueHead head)
        {
            _machine = new QueueMachine(new QueueState(_settings, head, keyBytes: 1), Config);
            _machine.State.Load(_stored.Values.Where(item => !item.Value.IsEmpty), _nowMs + Config.LockMs);
            _log.ForEach(record => record.Lock = record.Lock is { } held ? (held.Holder, _nowMs + Config.LockMs) : null);
            Advance();
        }
    }
}
