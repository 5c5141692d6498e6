using System.Runtime.ExceptionServices;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Copies numbered inputs to random partitions, one batch each, and commits the next input as a group's offset in the same transaction. It
/// aborts, freezes and is replaced at the rates of its <see cref="TransactionMix"/>. Not thread-safe.
/// </summary>
internal sealed class TransactionalCopier(
    Clients clients, TransactionChecks checks, string id, TransactionProtocol protocol, IReadOnlyList<TopicPartition> partitions,
    Func<int, ProducerIdentity?, int, byte[]> newBatch)
{
    private readonly TransactionMix _mix = clients.Swarm.Transactions!;
    private readonly SimRandom _random = clients.Random;
    private TransactionalClient _newest = null!;
    private int _producers;
    private bool _isEnding;

    /// <summary>True once its last producer has stopped, which may have left a transaction open.</summary>
    public bool HasStopped => _isEnding && _producers == 0;

    /// <summary>True once the group's final offset is known.</summary>
    public bool IsDone { get; private set; }

    public string Condition => $"{id} has {_producers} producers, whose last error is {_newest.LastError}";

    public void Begin()
    {
        _newest = new TransactionalClient(clients, id, protocol, _mix.TimeoutMs) { LateRequests = _mix.LateRequests };
        _ = Run(_newest);
    }

    /// <summary>Commits one more transaction. Half of the copiers then begin another, and abandon it.</summary>
    public void End() => _isEnding = true;

    private async Task Run(TransactionalClient client)
    {
        try
        {
            _producers++;
            await Copy(client);
            if (--_producers == 0)
            {
                checks.OnFinalOffset(id, await client.FetchOffset(id, partitions[0]));
                while (await client.Describe() is { Value.Phase: >= TransactionPhase.Ongoing and <= TransactionPhase.PrepareAbort })
                {
                    await client.Sleep(200);
                }

                IsDone = true;
            }
        }
        catch (Exception e)
        {
            clients.Cluster.Scheduler.After(0, () => ExceptionDispatchInfo.Throw(e));
        }
    }

    private async Task Copy(TransactionalClient client)
    {
        for (bool isSameProducer = false; isSameProducer || client == _newest;)
        {
            Action requireSettled = checks.BeforeInit(id);
            isSameProducer = IsOk(await client.Init(isSameProducer));
            if (!isSameProducer)
            {
                continue;
            }

            requireSettled();
            long next = await client.FetchOffset(id, partitions[0]);
            while (await Transact(client, next, abandons: false) is { } after)
            {
                if (_isEnding && after > next)
                {
                    _ = _random.Chance(0.5) ? await Transact(client, after, abandons: true) : null;
                    return;
                }

                next = after;
            }
        }
    }

    /// <summary>Returns the next input, or null if the producer needs a new epoch.</summary>
    private async Task<long?> Transact(TransactionalClient client, long next, bool abandons)
    {
        SimTransaction transaction = checks.Begin(id, client.Identity, next);
        bool aborts = !_isEnding && _random.Chance(_mix.Aborts);
        for (int rounds = (int)_random.Between(1, 2); rounds > 0; rounds--)
        {
            await Misbehave(client);
            TopicPartition[] chosen = [.. new[] { _random.Pick(partitions), _random.Pick(partitions) }.Distinct()];
            foreach (TopicPartition partition in chosen)
            {
                if (!IsOk(await client.Add(partition)))
                {
                    return null;
                }
            }

            Task<bool[]> writes = Task.WhenAll(chosen.Select(partition => Write(client, transaction, partition)).ToArray());
            if (aborts && _random.Chance(0.3))
            {
                // It gives up its batches. In version 1 only a new epoch keeps them out of the next transaction.
                await client.Sleep(_random.UpTo(10));
                return protocol == TransactionProtocol.Version1 ? null : await End(client, transaction, commits: false);
            }

            if ((await writes).Contains(false))
            {
                return null;
            }
        }

        if (!IsOk(await client.AddGroup(id) ?? await client.CommitOffset(id, partitions[0], transaction.NextInput)) || abandons)
        {
            return null;
        }

        await Misbehave(client);
        return await End(client, transaction, !aborts);
    }

    private async Task<bool> Write(TransactionalClient client, SimTransaction transaction, TopicPartition partition)
    {
        int records = (int)_random.Between(1, 3);
        byte[] batch = newBatch(records, client.Identity, client.TakeSequence(partition, records));
        SimTransactionalBatch sent = transaction.Add(partition, SimLogModel.BodyOf(batch));
        bool isAcknowledged = IsOk(await client.Write(partition, batch));
        if (isAcknowledged)
        {
            checks.OnAcknowledged(transaction, sent);
        }

        return isAcknowledged;
    }

    private async Task<long?> End(TransactionalClient client, SimTransaction transaction, bool commits)
    {
        transaction.RequestedCommit = commits;
        bool isOk = IsOk(await client.End(commits));
        checks.OnEnded(transaction, isOk);
        return !isOk || client.MayHaveLateOffsets ? null : commits ? transaction.NextInput : transaction.FirstInput;
    }

    private async Task Misbehave(TransactionalClient client)
    {
        if (!_isEnding && client == _newest && _random.Chance(_mix.Replacements))
        {
            if (_random.Chance(0.7))
            {
                Begin();
            }
            else
            {
                _ = new TransactionalClient(clients, id, protocol, _mix.TimeoutMs).Abort();
            }
        }

        await client.Sleep(
            !_isEnding && _random.Chance(_mix.Freezes) ? _random.UpTo(2 * _mix.TimeoutMs) : _random.Next(2) * _random.UpTo(20));
    }

    /// <summary>False if the transaction is over. Any other final error means that the broker has lost state.</summary>
    private bool IsOk(BrokerError? error)
    {
        if (error?.Code is not (null or ErrorCode.ProducerFenced or ErrorCode.InvalidTransactionState))
        {
            clients.Cluster.Scheduler.After(0, () => throw new SimViolation("ProducersGoOn", $"{id} got {error}"));
        }

        return error is null;
    }
}
