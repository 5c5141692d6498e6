using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// A compare-and-set client with idempotent retries. On the counter partition it increments a key on the condition that it is unchanged. On
/// the step partition it writes a record that contains its expected offset. A batch whose condition held is acknowledged however often it
/// was sent. A failed condition writes nothing. Not thread-safe.
/// </summary>
internal sealed class ConditionalClient(Clients clients, TopicPartition partition, int number, bool countsKeys)
{
    private const int Counters = 2;
    private const int StepKeys = 4;

    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private NodeId _to = clients.Any();
    private ProducerIdentity? _identity;
    private int _nextSequence;
    private long _attempts;
    private bool _isOver;
    private (byte[] Batch, ProduceCommand Command)? _sent;

    /// <summary>Conditions that held.</summary>
    public long Held { get; private set; }

    /// <summary>Conditions that failed.</summary>
    public long Refused { get; private set; }

    /// <summary>True when no batch is in flight or unresolved.</summary>
    public bool IsDone => _sent is null;

    public string Condition => $"{partition}: a conditional append was not answered by node {_to}";

    public void Begin() => RequestIdentity();

    /// <summary>Stops starting new operations.</summary>
    public void End() => _isOver = true;

    /// <summary>Checks the committed log: each counter counts up, and each step is at its expected offset.</summary>
    public static void Check(SimPartition partition, bool countsKeys)
    {
        if (countsKeys && partition.Losses > 0)
        {
            partition.AllowLoss(SimLossRule.MemoryDurability, "a counter may miss updates");
            return; // a client that read a lost record may have matched another record at the same offset
        }

        foreach (byte[] key in partition.Fold.Keys)
        {
            long count = 0;
            foreach (SimVersion version in partition.Fold.History(key))
            {
                long found = version.Value is { } value ? BinaryPrimitives.ReadInt64LittleEndian(value) : version.Offset.Value;
                long due = countsKeys ? ++count : version.Offset.Value;
                if (found != due)
                {
                    throw new SimViolation(
                        countsKeys ? "NoUpdateIsLost" : "StepsAreInPlace",
                        $"{partition.Name}: the record of key {Convert.ToHexString(key)} at {version.Offset} says {found}, due is {due}");
                }
            }
        }
    }

    private void Later(Action action) =>
        clients.Cluster.Scheduler.After(SimScheduler.Ms(clients.Random.Between(1, clients.Swarm.ProduceMsMax)), action);

    private void RequestIdentity()
    {
        if (_isOver)
        {
            return;
        }

        clients.Request(_link, _to, b => b.InitProducer(null, CancellationToken.None), (end, response) =>
        {
            bool isOk = end == CallEnd.Responded && response.IsOk;
            _identity = isOk ? response.Value : _identity;
            _to = isOk ? _to : clients.Next(end == CallEnd.Responded ? response.Error : null);
            Later(isOk ? ReadState : RequestIdentity);
        });
    }

    private void ReadState()
    {
        if (_isOver)
        {
            return;
        }

        if (countsKeys)
        {
            ReadCounter();
        }
        else
        {
            ReadLogEnd();
        }
    }

    private void ReadCounter()
    {
        byte[] key = [(byte)'c', (byte)clients.Random.Next(Counters)];
        var request = new TableGet(partition, [key]) { Linearizable = clients.Random.Next(4) > 0 };
        clients.Request(_link, _to, b => b.GetTable(request, CancellationToken.None), (end, response) =>
        {
            if (end != CallEnd.Responded || !response.IsOk)
            {
                _to = clients.Next(end == CallEnd.Responded ? response.Error : null);
                Later(ReadState);
                return;
            }

            TableRecord record = response.Value.Entries[0];
            long count = record.IsFound ? BinaryPrimitives.ReadInt64LittleEndian(record.Value.Span) : 0;
            Send(key, count + 1, isTombstone: false, c => c with { ExpectedKeyVersion = record.Offset });
        });
    }

    private void ReadLogEnd()
    {
        var query = new LogQuery(LogQueryKind.BeforeEnd, 0);
        clients.Request(_link, _to, b => b.FindOffset(partition, query, CancellationToken.None), (end, response) =>
        {
            if (end != CallEnd.Responded || !response.IsOk)
            {
                _to = clients.Next(end == CallEnd.Responded ? response.Error : null);
                Later(ReadState);
                return;
            }

            long at = response.Value.Offset.Value;
            byte[] key = [(byte)'s', (byte)clients.Random.Next(StepKeys)];
            Send(key, at, clients.Random.Next(6) == 0, c => c with { ExpectedOffset = at });
        });
    }

    private void Send(byte[] key, long content, bool isTombstone, Func<ProduceCommand, ProduceCommand> under)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        var value = new byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(value, content);
        BinaryPrimitives.WriteInt64LittleEndian(value.AsSpan(8), number);
        BinaryPrimitives.WriteInt64LittleEndian(value.AsSpan(16), ++_attempts);
        Invariant.Require(builder.TryAppend((1_000_000L * (number + 1)) + _attempts, key, isTombstone ? null : value));
        byte[] batch = builder.Finish(_identity!.Value.Id, _identity.Value.Epoch, _nextSequence).ToArray();
        var command = new ProduceCommand(partition, 0, RequiredAcks.Quorum, Clients.ProduceTimeoutMs, Epoch.None);
        _sent = (batch, under(command));
        SendAgain();
    }

    private void SendAgain()
    {
        (byte[] batch, ProduceCommand command) = _sent!.Value;
        clients.Produce(_link, _to, command, batch, (end, outcome) => Ended(batch, command, end, outcome));
    }

    private void Ended(byte[] batch, ProduceCommand command, CallEnd end, ProduceOutcome outcome)
    {
        BrokerError? error = end == CallEnd.Responded ? outcome.Error : null;
        if (end == CallEnd.Responded && error is null)
        {
            RequirePlace(command, outcome);
            Held++;
            _nextSequence++;
            _sent = null;
        }
        else if (error?.Code is ErrorCode.OffsetMismatch or ErrorCode.KeyVersionMismatch)
        {
            clients.Cluster.Checks.Find(partition)!.Refuse(SimLogModel.BodyOf(batch));
            Refused++;
            _sent = null;
        }
        else
        {
            if (IdempotentProducer.HasLostItsPlace(error) && clients.Cluster.Checks.Find(partition)!.MayHaveLost)
            {
                clients.Cluster.AllowedLosses.Allow(SimLossRule.MemoryDurability, partition, "a producer's sequence is gone");
                (_sent, _nextSequence) = (null, 0);
                Later(RequestIdentity);
                return;
            }

            bool isPassing = error?.Code is null or ErrorCode.OutcomeUnknown or ErrorCode.PartitionQuarantined
                or ErrorCode.UnknownTopicOrPartition;
            if (!isPassing && !ErrorCatalogue.Get(error!.Code).IsRetriable)
            {
                throw new SimViolation("ConditionsGoOn", $"{partition}: a conditional append got {error}");
            }

            _to = clients.Next(error);
        }

        Later(_sent is null ? ReadState : SendAgain);
    }

    private void RequirePlace(ProduceCommand command, ProduceOutcome outcome)
    {
        Check(clients.Cluster.Checks.Find(partition)!, countsKeys);
        if (command.ExpectedOffset is { } due && due != outcome.BaseOffset.Value)
        {
            throw new SimViolation("StepsAreInPlace", $"{partition}: a step for {due} was acknowledged at {outcome.BaseOffset}");
        }
    }
}
