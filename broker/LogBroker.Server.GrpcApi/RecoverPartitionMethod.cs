using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Hosting;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;

namespace LogBroker.Server.GrpcApi;

/// <summary>The method of logbroker.v1.Cluster that recovers an offline partition. Calls the broker, and audits that.</summary>
internal sealed class RecoverPartitionMethod(IBroker broker)
{
    public async Task<RecoverPartitionResponse> Handle(RecoverPartitionRequest request, ServerCallContext context)
    {
        var partition = new TopicPartition(request.Topic, request.Partition);
        var command = new RecoverPartitionCommand(partition, [.. request.LostNodeIds.Select(id => new NodeId(id))], request.ValidateOnly);
        Result<PartitionRecoveryPlan> plan = await broker.RecoverPartition(command, context.CancellationToken);
        if (!request.ValidateOnly && (!plan.IsOk || plan.Value.Source != NodeId.None))
        {
            string from = plan.IsOk ? $" from node {plan.Value.Source} at offset {plan.Value.End}" : "";
            from = plan.IsOk && plan.Value.Emptied is [var first, ..] ? $" without the damaged batches from offset {first.From} on" : from;
            context.Caller.AuditChange($"recovered partition {partition}{from}", plan.Error);
        }

        return plan.IsOk ? ToResponse(plan.Value) : context.Refuse<RecoverPartitionResponse>(plan.Error);
    }

    private static RecoverPartitionResponse ToResponse(PartitionRecoveryPlan plan) => new()
    {
        SourceNodeId = plan.Source.Value,
        StartOffset = plan.Start.Value,
        EndOffset = plan.End.Value,
        CommittedEndOffset = plan.CommittedEnd.Value,
        Complete = plan.IsComplete,
        MayBeArchived = plan.MayBeArchived,
        Replicas =
        {
            plan.Replicas.Select(replica => new RecoverPartitionResponse.Types.Replica
            {
                NodeId = replica.Node.Value,
                StartOffset = replica.Start.Value,
                EndOffset = replica.End.Value,
                CanVote = replica.CanVote,
                Damage = replica.Damage,
                DeletedBeforeOffset = replica.DeletedBefore.Value,
            }),
        },
        AbortedTransactions = { plan.AbortedTransactions.Select(ToMessage) },
        Emptied =
        {
            plan.Emptied.Select(lost => new RecoverPartitionResponse.Types.Offsets { FromOffset = lost.From, UntilOffset = lost.Until }),
        },
        EmptiedTransactions = { plan.EmptiedTransactions.Select(ToMessage) },
        Compacted = plan.IsCompacted,
        KeepsEnd = plan.KeepsEnd,
    };

    private static RecoverPartitionResponse.Types.Transaction ToMessage(OpenTransaction transaction) => new()
    {
        ProducerId = transaction.Producer.Value,
        ProducerEpoch = transaction.Epoch,
        FirstOffset = transaction.First.Value,
    };
}
