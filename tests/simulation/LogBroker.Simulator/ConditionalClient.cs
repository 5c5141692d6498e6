using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Compares and sets, with idempotent retries: on the partition of counters it reads one and writes it one higher under the condition that
/// nobody did meanwhile; on the partition of steps it writes a record that says at which offset it must stand. A condition that held is
/// acknowledged, however often the batch was sent; one that did not leaves nothing. One thread.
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

    /// <summary>Conditions that did not.</summary>
    public long Refused { get; private set; }

    /// <summary>True when it knows what came of everything that it sent.</summary>
    public bool IsDone => _sent is null;

    public string Condition => $"{partition}: a conditional append was not answered by node {_to}";

    public void Begin() => AskForIdentity();

    /// <summary>Begins nothing new.</summary>
    public void End() => _isOver = true;

    /// <summary>Holds what is committed against what conditions promise: each counter counts up, each step stands where it says.</summary>
    public static void Check(SimPartition partition, bool countsKeys)
    {
        if (countsKeys && partition.Losses > 0)
        {
            return; // whoever had read what was lost may have found another record at the same offset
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

    private void AskForIdentity()
    {
        if (_isOver)
        {
            return;
        }

        clients.Ask(_link, _to, b => b.InitProducer(null, CancellationToken.None), (end, answer) =>
        {
            bool isOk = end == CallEnd.Answered && answer.IsOk;
            _identity = isOk ? answer.Value : _identity;
            _to = isOk ? _to : clients.Next(end == CallEnd.Answered ? answer.Error : null);
            Later(isOk ? Look : AskForIdentity);
        });
    }

    private void Look()
    {
        if (_isOver)
        {
            return;
        }

        if (countsKeys)
        {
            LookAtCounter();
        }
        else
        {
            LookAtEnd();
        }
    }

    private void LookAtCounter()
    {
        byte[] key = [(byte)'c', (byte)clients.Random.Next(Counters)];
        var ask = new TableGet(partition, [key]) { Linearizable = clients.Random.Next(4) > 0 };
        clients.Ask(_link, _to, b => b.GetTable(ask, CancellationToken.None), (end, answer) =>
        {
            if (end != CallEnd.Answered || !answer.IsOk)
            {
                _to = clients.Next(end == CallEnd.Answered ? answer.Error : null);
                Later(Look);
                return;
            }

            TableRecord record = answer.Value.Entries[0];
            long count = record.IsFound ? BinaryPrimitives.ReadInt64LittleEndian(record.Value.Span) : 0;
            Send(key, count + 1, isTombstone: false, c => c with { ExpectedKeyVersion = record.Offset });
        });
    }

    private void LookAtEnd()
    {
        var query = new LogQuery(LogQueryKind.BeforeEnd, 0);
        clients.Ask(_link, _to, b => b.FindOffset(partition, query, CancellationToken.None), (end, answer) =>
        {
            if (end != CallEnd.Answered || !answer.IsOk)
            {
                _to = clients.Next(end == CallEnd.Answered ? answer.Error : null);
                Later(Look);
                return;
            }

            long at = answer.Value.Offset.Value;
            byte[] key = [(byte)'s', (byte)clients.Random.Next(StepKeys)];
            Send(key, at, clients.Random.Next(6) == 0, c => c with { ExpectedOffset = at });
        });
    }

    private void Send(byte[] key, long says, bool isTombstone, Func<ProduceCommand, ProduceCommand> under)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        var value = new byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(value, says);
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
        BrokerError? error = end == CallEnd.Answered ? outcome.Error : null;
        if (end == CallEnd.Answered && error is null)
        {
            RequirePlace(command, outcome);
            Held++;
            _nextSequence++;
            _sent = null;
        }
        else if (error?.Code is ErrorCode.OffsetMismatch or ErrorCode.KeyVersionMismatch)
        {
            clients.Cluster.Checks.Find(partition)!.Refuse(SimShadow.BodyOf(batch));
            Refused++;
            _sent = null;
        }
        else
        {
            if (IdempotentProducer.HasLostItsPlace(error) && clients.Cluster.Checks.Find(partition)!.MayHaveLost)
            {
                (_sent, _nextSequence) = (null, 0);
                Later(AskForIdentity);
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

        Later(_sent is null ? Look : SendAgain);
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
