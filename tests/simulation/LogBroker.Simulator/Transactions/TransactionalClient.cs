using System.Globalization;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

internal enum TransactionProtocol
{
    /// <summary>Kafka's old protocol: partitions are added first, and the epoch stays.</summary>
    Version1,

    /// <summary>KIP-890: writes add their partitions, and each transaction has its own epoch.</summary>
    Version2,

    /// <summary>Version 2, which the coordinator knows from the first request on.</summary>
    Sdk,
}

/// <summary>
/// The requests of one transactional producer. Each is repeated until it has a final response. Tasks complete, and their continuations run,
/// in the scheduler's steps. Not thread-safe.
/// </summary>
internal sealed class TransactionalClient(Clients clients, string id, TransactionProtocol protocol, int timeoutMs)
{
    private static readonly BrokerError NoResponse = new(ErrorCode.OutcomeUnknown, "no response");

    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private readonly Dictionary<(ProducerIdentity, TopicPartition), int> _sequences = [];
    private readonly Dictionary<object, NodeId> _nodes = [];

    public ProducerIdentity Identity { get; set; }

    /// <summary>The number of its connection to the coordinator.</summary>
    public long Connection { get; private set; } = TransactionCaller.NextConnection();

    /// <summary>The fraction of requests that also arrive late.</summary>
    public double LateRequests { get; init; }

    /// <summary>True if an offset commit of this epoch had no response. In version 1 it could still join the next transaction.</summary>
    public bool MayHaveLateOffsets { get; private set; }

    /// <summary>The last error after which it tried again, for failure messages.</summary>
    public BrokerError? LastError { get; private set; }

    public TransactionCaller Caller => new(id, Identity) { Connection = IsOld ? Connection : null };

    private bool IsOld => protocol == TransactionProtocol.Version1;

    private TransactionalSender Sender => new(id, AddsPartitions: !IsOld);

    public void Reconnect() => Connection = TransactionCaller.NextConnection();

    public Task Sleep(double ms) => clients.Sleep(ms);

    /// <summary>Begins a new epoch: as a new producer, or as the same one after an error (KIP-360).</summary>
    public async Task<BrokerError?> Init(bool isSameProducer = false)
    {
        var init = new TransactionInit(id, timeoutMs, isSameProducer ? Identity : null)
        {
            BumpsEpochs = protocol == TransactionProtocol.Sdk,
        };
        MayHaveLateOffsets = false;
        return Take(await CallCoordinator((transactions, _) => transactions.Init(init, default), mayBeLate: isSameProducer));
    }

    public async Task<BrokerError?> End(bool commits) =>
        Take(await CallCoordinator((transactions, caller) => transactions.End(caller, new TransactionEnd(commits, !IsOld), default)));

    /// <summary>Aborts as an operator does.</summary>
    public async Task<BrokerError?> Abort() => (await CallCoordinator((transactions, _) => transactions.Abort(id, default))).Error;

    public Task<Result<TransactionDescription>> Describe() => CallCoordinator((transactions, _) => transactions.Describe(id, default));

    /// <summary>Adds a partition where the protocol needs it.</summary>
    public async Task<BrokerError?> Add(TopicPartition partition) => !IsOld ? null : (await CallCoordinator(async (transactions, caller) =>
        FindId(partition) is { } known ? Done(await transactions.Add(caller, [known], default)) : NoResponse)).Error;

    public async Task<BrokerError?> AddGroup(string group) => !IsOld ? null
        : (await CallCoordinator(async (transactions, caller) => Done(await transactions.AddGroup(caller, group, default)))).Error;

    /// <summary>Returns the first sequence number of the partition's next batch.</summary>
    public int TakeSequence(TopicPartition partition, int records)
    {
        int first = _sequences.GetValueOrDefault((Identity, partition));
        _sequences[(Identity, partition)] = first + records;
        return first;
    }

    public async Task<BrokerError?> Write(TopicPartition partition, byte[] batch) => (await WriteAt(partition, batch)).Error;

    /// <summary>Writes a batch, and returns its offset.</summary>
    public Task<Result<Offset>> WriteAt(TopicPartition partition, byte[] batch) =>
        Repeat(partition, (link, node) => WriteOnce(link, node, partition, batch), error => Task.FromResult(clients.Next(error)));

    public Task<Result<Offset>> WriteOnce(ClientLink link, NodeId node, TopicPartition partition, byte[] batch)
    {
        var done = new TaskCompletionSource<Result<Offset>>();
        var command = new ProduceCommand(partition, 0, RequiredAcks.Quorum, Clients.ProduceTimeoutMs, Epoch.None)
        {
            Transactional = Sender,
        };
        clients.Produce(link, node, command, batch, (end, outcome) =>
            done.SetResult(end != CallEnd.Responded ? NoResponse : outcome.Error is { } error ? error : outcome.BaseOffset));
        return done.Task;
    }

    /// <summary>Commits a number as the metadata of offset 0, because an offset must not pass its partition's end.</summary>
    public async Task<BrokerError?> CommitOffset(string group, TopicPartition partition, long offset)
    {
        var commit = new OffsetCommit(group, "", -1, [new OffsetToStore(partition, 0, -1, $"{offset}")])
        {
            Transaction = new TransactionalWrite(Identity.Id, Identity.Epoch, Sender),
        };
        async Task<Result<bool>> Once(ClientLink link, NodeId node)
        {
            Result<BrokerError?[]> stored = await Request(link, node, broker => broker.Groups.Commit(commit, default));
            MayHaveLateOffsets |= IsOld && stored.Error == NoResponse;
            return Done(stored.IsOk ? stored.Value[0] : stored.Error);
        }

        return (await Repeat((group, 0), Once, _ => Find(broker => broker.Groups.FindCoordinator(group, default)), mayBeLate: !IsOld))
            .Error;
    }

    /// <summary>The group's offset once it is stable; 0 without one.</summary>
    public async Task<long> FetchOffset(string group, TopicPartition partition)
    {
        Result<StoredOffset[]> stored = await Repeat(
            (group, 0),
            (link, node) => Request(link, node, broker => broker.Groups.FetchCommitted(group, [partition], default)),
            _ => Find(broker => broker.Groups.FindCoordinator(group, default)));
        return stored.Value[0].IsCommitted ? long.Parse(stored.Value[0].Metadata, CultureInfo.InvariantCulture) : 0;
    }

    private static Result<bool> Done(BrokerError? error) => error is null ? true : error;

    /// <summary>The model of the log knows only the topics that it checks.</summary>
    private PartitionId? FindId(TopicPartition partition) => clients.Cluster.Checks.Find(partition)?.Id
        ?? (clients.Cluster.Newest?.Topics.Find(partition.Topic) is { } topic ? new PartitionId(topic.Id, partition.Partition) : null);

    private BrokerError? Take(Result<ProducerIdentity> next)
    {
        Identity = next.IsOk ? next.Value : Identity;
        return next.Error;
    }

    /// <summary>Every attempt has a connection of its own, unless the one before it had a final response.</summary>
    private Task<Result<T>> CallCoordinator<T>(Func<ITransactions, TransactionCaller, ValueTask<Result<T>>> request, bool mayBeLate = true)
    {
        TransactionCaller caller = Caller;
        Task<Result<T>> Once(ClientLink link, NodeId node)
        {
            TransactionCaller sent = link == _link ? caller with { Connection = Caller.Connection } : caller;
            return Request(link, node, broker => request(broker.Transactions, sent));
        }

        return Repeat(id, Once, _ => Find(broker => broker.Transactions.FindCoordinator(id, default)), mayBeLate);
    }

    private async Task<Result<T>> Repeat<T>(
        object receiver, Func<ClientLink, NodeId, Task<Result<T>>> once, Func<BrokerError, Task<NodeId>> next, bool mayBeLate = true)
    {
        NodeId node = _nodes.TryGetValue(receiver, out NodeId known) ? known : clients.Any();
        if (mayBeLate && !clients.IsHealed && clients.Random.Chance(LateRequests))
        {
            NodeId old = node;
            long delay = SimScheduler.Ms(clients.Random.UpTo(clients.Random.Pick([20, 150, 400, 2_000])));
            clients.Cluster.Scheduler.After(delay, () => _ = once(new ClientLink(clients.Cluster.Nodes.Count), old));
            Reconnect();
        }

        while (true)
        {
            Result<T> result = await once(_link, _nodes[receiver] = node);
            if (result.Error is not { } error || !MayPass(error))
            {
                return result;
            }

            LastError = error;
            await Sleep(clients.Random.Between(1, 60));
            node = await next(error);
            Reconnect();
        }
    }

    private static bool MayPass(BrokerError error) => ErrorCatalogue.Get(error.Code).IsRetriable
        || error.Code is ErrorCode.OutcomeUnknown or ErrorCode.PartitionQuarantined or ErrorCode.UnknownTopicOrPartition;

    private async Task<NodeId> Find(Func<Broker, ValueTask<Result<CoordinatorLocation>>> find) =>
        await Request(_link, clients.Any(), find) is { IsOk: true } found ? found.Value.Node : clients.Any();

    private Task<Result<T>> Request<T>(ClientLink link, NodeId node, Func<Broker, ValueTask<Result<T>>> request)
    {
        var done = new TaskCompletionSource<Result<T>>();
        clients.Request(link, node, request, (end, response) => done.SetResult(end == CallEnd.Responded ? response : NoResponse));
        return done.Task;
    }
}
