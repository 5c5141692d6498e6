using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Writes a closed replica's identity (directory id, voting rights and reassignment id) before the replica is created for a reassignment
/// (R37) or deleted (R39). R-numbers are rules in docs/internals/replication.md. Stateless; never called concurrently for the same
/// partition. Failure policy: a failed write terminates the process.
/// </summary>
internal sealed class ReplicaIdentities(LocalNode self, LogEnvironment logs, DataDirectory directory)
{
    /// <summary>The identity of this node's replica: the stored one, or else the one from the partition's initial voters.</summary>
    public ReplicaIdentity Of(PartitionInfo partition) =>
        ReplicaIdentityStore.Load(logs.State, partition.Id, self.Id, self.ReplicaDirectory, partition.Topic.VotersOf(partition.Index));

    public bool HasFiles(PartitionInfo partition) =>
        logs.Disk.DirectoryExists(directory.PathOf(partition.Topic.Name, partition.Topic.Id, partition.Index));

    /// <summary>
    /// Returns an identity with a new directory id, which is bound by no earlier vote or acknowledgement and has no voting rights.
    /// </summary>
    public ReplicaIdentity NewIdentity(long madeFor) => new(new DirectoryId(self.Settings.NewId()), HasVotingRights: false, madeFor);

    /// <summary>Durably stores these replicas' reassignment ids. A new replica may not vote, even if it was an initial voter.</summary>
    public void CreateForTargets(IEnumerable<PartitionInfo> partitions)
    {
        var batch = new StateBatch();
        foreach (PartitionInfo partition in partitions)
        {
            long moveId = HostingRule.RequiredMoveId(partition, self.Id);
            if (moveId == VoterSets.NoReassignment)
            {
                continue;
            }

            ReplicaIdentity identity = Of(partition);
            if (identity.ReassignmentId < moveId && !HasOnlyFiles(partition) && !MustReplace(partition, voterSets: null))
            {
                bool isNew = !partition.Nodes.Contains(self.Id) && ReplicaIdentityStore.Find(logs.State, partition.Id) is null;
                ReplicaIdentityStore.Put(batch, partition.Id, isNew ? NewIdentity(moveId) : identity with { ReassignmentId = moveId });
            }
        }

        if (batch.Count > 0)
        {
            logs.StoreState(batch, "identity of new replicas");
        }
    }

    /// <summary>
    /// Durably revokes the voting rights of replicas whose logs are about to be shortened or deleted. Their reassignment ids stay, so
    /// that after a crash the same assignment deletes the remains.
    /// </summary>
    public void RevokeVotes(IEnumerable<PartitionInfo> partitions)
    {
        var batch = new StateBatch();
        foreach (PartitionInfo partition in partitions)
        {
            ReplicaIdentityStore.Put(batch, partition.Id, NewIdentity(Of(partition).ReassignmentId));
        }

        logs.StoreState(batch, "identity of replicas that give up their voting rights");
    }

    /// <summary>
    /// Applies <see cref="HostingRule.MustReplace"/> to the files here. Those whose identity was lost stay: a later move may have created
    /// them, and they take no compacted batch (C7).
    /// </summary>
    public bool MustReplace(PartitionInfo partition, VoterSets? voterSets)
    {
        ReplicaIdentity identity = Of(partition);
        return HostingRule.MustReplace(partition, self.Id, identity, voterSets)
            && (identity.HasVotingRights || ReplicaIdentityStore.Find(logs.State, partition.Id) is not null)
            && HasFiles(partition);
    }

    /// <summary>
    /// True if the state store was lost. A stored identity would hide that from a sole voter, which must restore its own voting rights
    /// (R40), so such a replica gets its reassignment id after it is opened.
    /// </summary>
    private bool HasOnlyFiles(PartitionInfo partition) => ReplicaIdentityStore.Find(logs.State, partition.Id) is null
        && HardStateStore.Load(logs.State, partition.Id) is null
        && HasFiles(partition);
}
