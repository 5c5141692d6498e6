using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;
using Wire = LogBroker.Protocol.V1;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Transactions. Only translates between messages and broker calls.</summary>
public sealed class TransactionsService(IBroker broker, LocalNodeInfo facts)
{
    private const int TimeoutMsDefault = 60_000;
    private const int PageBytes = 1024 * 1024;

    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        table.Unary(Wire.TransactionMethods.FindCoordinator, FindCoordinator);
        table.Unary(Wire.TransactionMethods.Init, Init);
        table.Unary(Wire.TransactionMethods.End, End);
        table.Unary(Wire.TransactionMethods.List, List);
        table.Unary(Wire.TransactionMethods.Describe, Describe);
        table.Unary(Wire.TransactionMethods.Abort, Abort);
    }

    /// <summary>The transaction that a commit of offsets names, or null.</summary>
    internal static TransactionalWrite? WriteOf(Wire.TransactionalProducer? producer) => producer is null ? null : new TransactionalWrite(
        new ProducerId(producer.ProducerId), EpochOf(producer), new TransactionalSender(producer.TransactionalId, AddsPartitions: true));

    /// <summary>An epoch out of range becomes one that no producer has.</summary>
    private static short EpochOf(Wire.TransactionalProducer producer) => (short)Math.Clamp(producer.ProducerEpoch, -1, short.MaxValue);

    private static Wire.TransactionalProducer ProducerOf(string id, ProducerIdentity identity) =>
        new() { TransactionalId = id, ProducerId = identity.Id.Value, ProducerEpoch = identity.Epoch };

    private static Wire.TransactionalProducer Respond(string id, Result<ProducerIdentity> identity, ServerCallContext context) =>
        identity.IsOk ? ProducerOf(id, identity.Value) : context.Refuse<Wire.TransactionalProducer>(identity.Error);

    private static Wire.TransactionInfo Respond(Result<TransactionDescription> found, ServerCallContext context) =>
        found.IsOk ? InfoOf(found.Value, context.Caller) : context.Refuse<Wire.TransactionInfo>(found.Error);

    private static Wire.TransactionInfo InfoOf(TransactionDescription transaction, Caller caller) => new()
    {
        Producer = ProducerOf(transaction.Id, transaction.Producer),
        State = (Wire.TransactionState)transaction.Phase,
        TimeoutMs = transaction.TimeoutMs,
        StartMs = transaction.StartMs,
        Partitions =
        {
            transaction.Partitions.Where(p => caller.MayList(p.Topic))
                .Select(p => new Wire.TransactionInfo.Types.Partition { Topic = p.Topic, Partition_ = p.Partition }),
        },
    };

    private async Task<Wire.FindCoordinatorResponse> FindCoordinator(
        Wire.FindTransactionCoordinatorRequest request, ServerCallContext context)
    {
        string id = request.TransactionalId;
        Result<CoordinatorLocation> location = request.OnlyExisting && broker.Transactions.IsUnused
            ? new BrokerError(
                ErrorCode.UnknownTransactionalId, $"transactional id {ShownValue.Of(id)} does not exist: the cluster has none")
            : await broker.Transactions.FindCoordinator(id, context.CancellationToken);
        return CoordinatorMessages.ResponseOf(location, broker, facts, context);
    }

    private async Task<Wire.TransactionalProducer> Init(Wire.InitTransactionsRequest request, ServerCallContext context)
    {
        var init = new TransactionInit(
            request.TransactionalId, request.TimeoutMs == 0 ? TimeoutMsDefault : request.TimeoutMs, Current: null)
        {
            BumpsEpochs = true,
        };
        return Respond(init.Id, await broker.Transactions.Init(init, context.CancellationToken), context);
    }

    private async Task<Wire.TransactionalProducer> End(Wire.EndTransactionRequest request, ServerCallContext context)
    {
        Wire.TransactionalProducer producer = request.Producer ?? new();
        var caller = new TransactionCaller(
            producer.TransactionalId, new ProducerIdentity(new ProducerId(producer.ProducerId), EpochOf(producer)));
        var end = new TransactionEnd(request.Commit, BumpsEpoch: true);
        return Respond(caller.Id, await broker.Transactions.End(caller, end, context.CancellationToken), context);
    }

    private async Task<Wire.ListTransactionsResponse> List(Wire.ListTransactionsRequest request, ServerCallContext context)
    {
        Result<TransactionListing> all = await broker.Transactions.List(context.CancellationToken);
        if (!all.IsOk)
        {
            return context.Refuse<Wire.ListTransactionsResponse>(all.Error);
        }

        var response = new Wire.ListTransactionsResponse { ListedPartitions = { all.Value.Partitions } };
        if (all.Value.PartitionCount is { } partitionCount)
        {
            response.PartitionCount = partitionCount;
        }

        int bytes = 0;
        foreach (TransactionDescription transaction in all.Value.Transactions.Where(t =>
            string.CompareOrdinal(t.Id, request.PageToken) > 0
            && (!request.OnlyOpen || t.Phase is TransactionPhase.Ongoing or TransactionPhase.PrepareCommit or TransactionPhase.PrepareAbort)
            && context.Caller.MayDescribeTransactionalId(t.Id)))
        {
            response.Transactions.Add(InfoOf(transaction, context.Caller));
            if ((bytes += response.Transactions[^1].CalculateSize()) >= PageBytes)
            {
                response.NextPageToken = transaction.Id;
                break;
            }
        }

        return response;
    }

    private async Task<Wire.TransactionInfo> Describe(Wire.DescribeTransactionRequest request, ServerCallContext context) =>
        Respond(await broker.Transactions.Describe(request.TransactionalId, context.CancellationToken), context);

    private async Task<Wire.TransactionInfo> Abort(Wire.AbortTransactionRequest request, ServerCallContext context)
    {
        Result<TransactionDescription> aborted = await broker.Transactions.Abort(request.TransactionalId, context.CancellationToken);
        context.Caller.AuditChange($"abort the transaction of transactional id {request.TransactionalId}", aborted.Error);
        return Respond(aborted, context);
    }
}
