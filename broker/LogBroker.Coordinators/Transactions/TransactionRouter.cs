using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Routes transaction messages to the leaders of their partitions, and delivers those that arrive. Stateless; thread-safe.
/// </summary>
public sealed class TransactionRouter(LocalNode self, PeerRouter peers, ClusterView cluster) : ITransactionRouter
{
    public void Send(TransactionMessage message)
    {
        NodeId leader = ReceiverOf(message)?.Leader ?? NodeId.None;
        if (leader != NodeId.None)
        {
            Send(leader, message);
        }
    }

    public void Send(NodeId to, TransactionMessage message)
    {
        if (to == self.Id)
        {
            Receive(to, message);
        }
        else
        {
            peers.Send(to, message);
        }
    }

    public void Receive(NodeId from, TransactionMessage message)
    {
        if (ReceiverOf(message)?.Replica is { IsStopped: false } replica)
        {
            ITransactionParticipant? receiver =
                PartitionTransactions.Of(replica) ?? replica.Hooks.Find<CoordinatorRuntime>()?.Coordinator as ITransactionParticipant;
            replica.Post(() => receiver?.Receive(from, message));
        }
    }

    private HostedPartition? ReceiverOf(TransactionMessage message) => message.IsForCoordinator
        ? cluster.Hosted.Find(TransactionsTopic.Name)?.Partitions.ElementAtOrDefault(TransactionsTopic.PartitionOf(message.Producer))
        : cluster.Hosted.Find(message.Partition);
}
