namespace LogBroker.Replication;

/// <summary>
/// The two loops for a share of the partitions. A replica that is appending much is polled on the second one, so that the others do not
/// wait while megabytes are copied. Its <see cref="ReplicaScheduler"/> lets only one thread poll at a time. Thread-safe.
/// </summary>
internal sealed class LoopPair(PartitionLoop small, PartitionLoop bulk, InlinePolls inlinePolls) : IPartitionScheduler
{
    public IEnumerable<PartitionLoop> Loops => [small, bulk];

    public void Schedule(ReplicaScheduler replica) => (replica.IsBulk ? bulk : small).Schedule(replica);

    public bool TryPollHere(ReplicaScheduler replica) => inlinePolls.TryPoll(replica);
}
