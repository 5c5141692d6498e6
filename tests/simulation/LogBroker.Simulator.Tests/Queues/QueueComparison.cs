using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>Applies the same random operations to the queue's state machine and a <see cref="QueueModel"/>, and compares them.</summary>
internal sealed class QueueComparison
{
    private static readonly QueueConfig Config = new() { LockMs = 100, AttemptsMax = 3, LocksMax = 10_000 };
    private static readonly Holder[] Workers = [new(2), new(4), new(8)];

    private readonly SimRandom _random;
    private readonly QueueSettings _settings;
    private readonly int _keys;
    private readonly QueueModel _model = new(Config);
    private readonly Dictionary<long, QueueStateItem> _stored = [];
    private QueueMachine _machine;

    public QueueComparison(SimRandom random)
    {
        _random = random;
        _settings = new QueueSettings { PageBits = random.Pick([1, 3, 8]), BlockedPerKeyMax = random.Pick([1, 3, 100]), ParkedKeysMax = 2 };
        _keys = random.Pick([1, 3, 20]);
        _machine = LoadMachine(new QueueHead());
    }

    public int Deliveries { get; private set; }

    private long NowMs => _model.NowMs;

    private long Cursor => _machine.State.Head.Cursor;

    public void Run(int steps)
    {
        (int Weight, Action<Holder> Apply)[] operations =
        [
            (10, Acquire),
            (16, Settle),
            (5, _ => Append()),
            (3, _ => _model.NowMs += _random.Next(40)),
            (2, _ => WriteState()),
            (2, _ => Redrive()),
            (1, _ => ChangeLeader()),
            (3, _ => Cancel()),
            (1, _ => Trim()),
        ];
        Action<Holder>[] weighted = [.. operations.SelectMany(operation => Enumerable.Repeat(operation.Apply, operation.Weight))];

        CatchUp();
        for (int step = 0; step < steps; step++)
        {
            Holder worker = _random.Pick(Workers);
            Action<Holder> operation = _random.Pick(weighted);
            operation(worker);
            CatchUp();
        }
    }

    /// <summary>Lets locks expire, gives the machine the records that it wants to read again, and compares the queues' starts.</summary>
    private void CatchUp()
    {
        _machine.AdvanceTime(NowMs, NowMs);
        _model.ExpireLocks();
        while (_machine.Cursor.RescanFrom is { } from)
        {
            long next = Math.Min(from + _random.Between(1, 9), Cursor);
            ScannedRecord[] records = [.. _model.Records.Where(r => r.Offset >= from && r.Offset < next).Select(r => r.Scanned)];
            _machine.Cursor.Rescan(records, from, next, NowMs);
        }

        Assert.Equal(_model.FirstUnfinished ?? Cursor, _machine.State.Start);
    }

    private void Append()
    {
        var records = new ScannedRecord[_random.Next(1, 9)];
        long offset = Cursor - 1;
        for (int i = 0; i < records.Length; i++)
        {
            offset += _random.Pick([1, 1, 1, 4]); // compaction and markers leave gaps
            ulong key = (ulong)_random.Next(_keys);
            long dueMs = _random.Chance(0.2) ? NowMs + _random.Next(99) : 0;
            records[i] = new ScannedRecord(offset, key, dueMs);
        }

        _model.Append(records);
        _machine.Cursor.Advance(records, offset + 1, new Epoch(1), NowMs);
    }

    private void Acquire(Holder worker)
    {
        int wanted = _random.Next(1, 6);
        AcquiredRanges expected = _model.Acquire(worker, wanted);
        AcquiredRanges acquired = _machine.Acquire(worker, wanted, roundsUpToBatch: false) ?? new AcquiredRanges();
        Assert.Equal(expected.Span, acquired.Span);
        _machine.OnDelivered(acquired, NowMs);
        Deliveries += acquired.Records;
    }

    /// <summary>Settles a record of the worker, or rarely one that it does not hold.</summary>
    private void Settle(Holder worker)
    {
        List<ModelRecord> candidates = _model.Records.FindAll(record => record.IsHeldBy(worker) || _random.Chance(0.002));
        if (candidates.Count == 0)
        {
            return;
        }

        ModelRecord record = _random.Pick(candidates);
        SettleAction action = _random.Pick(Enum.GetValues<SettleAction>());
        var settlement = new Settlement(record.Offset, record.Offset, action) { DelayMs = _random.Pick([0, 30]) };
        SettleOutcome outcome = _machine.Settle(worker, record.Offset, settlement);
        Assert.Equal(_model.TrySettle(worker, record, settlement), outcome == SettleOutcome.Done);
    }

    private void Redrive()
    {
        if (_model.Records.Count > 0)
        {
            ModelRecord record = _random.Pick(_model.Records);
            RedriveOutcome outcome = _machine.Cursor.Redrive(record.Scanned, NowMs);
            Assert.Equal(_model.TryRedrive(record), outcome == RedriveOutcome.Redriven);
        }
    }

    private void Cancel()
    {
        if (_model.Records.Count > 0)
        {
            ModelRecord record = _random.Pick(_model.Records);
            CancelOutcome outcome = _machine.Cursor.Cancel(record.Offset, record.Scanned.Key, new Epoch(1));
            Assert.Equal(QueueModel.Cancel(record), outcome);
        }
    }

    private void Trim()
    {
        long start = _random.Between(0, Cursor);
        _model.TrimBefore(start);
        _machine.Cursor.TrimBefore(start, gaps: []);
    }

    /// <summary>Replaces the machine with one that knows only the stored state.</summary>
    private void ChangeLeader()
    {
        _machine = LoadMachine(WriteState());
        _model.RenewAllLocks();
    }

    private QueueHead WriteState()
    {
        (QueueHead head, List<QueueStateItem> items) = _machine.State.TakeWrite();
        foreach (QueueStateItem item in items)
        {
            _stored[item.Id] = item;
        }

        return head;
    }

    private QueueMachine LoadMachine(QueueHead head)
    {
        var machine = new QueueMachine(new QueueState(_settings, head, keyBytes: 1), Config);
        machine.State.Load(_stored.Values.Where(item => !item.Value.IsEmpty), NowMs + Config.LockMs);
        return machine;
    }
}
