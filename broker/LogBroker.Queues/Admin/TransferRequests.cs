using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>Exports and imports the state of a queue on its partition's leader (Q31 in docs/internals/queues.md). Any thread.</summary>
internal sealed class TransferRequests(QueueNode node)
{
    /// <summary>Responds after a commit, which proves that no other leader has a newer state.</summary>
    public static void Export(PartitionReplica replica, QueuePeerRequest request, Action<QueuePeerResponse> respond) =>
        ReplicaQueues.PostRequest(replica, request.Queue, respond, partition =>
        {
            var response = new QueuePeerResponse();
            partition.Submit(
                machine =>
                {
                    response.Exported = StateExport.PartOf(machine.State, partition.Coordinator.Writer, request.ExportFrom);
                    return true;
                },
                failure => respond(failure is null ? response : QueueCalls.ResponseOf(failure)));
        });

    public void Import(PartitionReplica replica, QueuePeerRequest request, Action<QueuePeerResponse> respond)
    {
        QueueStatePart part = request.Import;
        replica.Context.Env.Threads.Start(async () =>
        {
            bool needsFeature = part.Cancelled.Count > 0 || part.Entries.Any(entry => entry.ExpiresMs != 0);
            BrokerError? error = replica.Topic.Config.IsMirror
                ? null
                : new BrokerError(ErrorCode.NotAMirror, $"topic {replica.Topic.Name} is not a mirror, so its queues take no other state");
            if ((error ?? (needsFeature ? await node.Feature.Use() : null)) is { } refusal)
            {
                respond(QueueCalls.ResponseOf(refusal));
                return;
            }

            ReplicaQueues.PostRequest(
                replica, request.Queue, respond, partition => Add(partition, part, failure => respond(QueueCalls.ResponseOf(failure))));
        });
    }

    private static BrokerError? Refusal(QueuePartition partition, string? problem) => problem is null
        ? null
        : QueueErrors.About(ErrorCode.InvalidArgument, partition.Key.Queue, $"refuses a state of {partition.Replica.Name}: {problem}");

    private void Add(QueuePartition partition, QueueStatePart part, Action<BrokerError?> done)
    {
        PartitionReplica replica = partition.Replica;
        StateImport import = part.From != 0 && partition.Import is { } begun ? begun : new StateImport(part, node.Settings);
        string? problem = import.Add(part, replica.Log.Bounds.HighWatermark.Value);
        partition.Import = problem is null && part.Next != 0 ? import : null;
        if (problem is not null || part.Next != 0)
        {
            done(Refusal(partition, problem));
            return;
        }

        // It has no timeout, because a request that times out is dropped halfway.
        partition.Submit(
            machine => import.TryApply(machine, offset => replica.Log.Epochs.At(new Offset(offset - 1))),
            failure => done(failure is null ? Refusal(partition, import.Problem) : failure with { Code = ErrorCode.OutcomeUnknown }),
            timesOut: false);
    }
}
