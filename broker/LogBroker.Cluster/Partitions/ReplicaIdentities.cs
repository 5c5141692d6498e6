using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Writes the identities of replicas that are not open: before one is made for a wish (R37), and before one is deleted (R39). Owns
/// nothing; callers never name one partition at the same time. Failure policy: a failed write ends the process.
/// </summary>
internal sealed class ReplicaIdentities(ReplicaEnvironment env, DataDirectory directory)
{
    /// <summary>The identity of this node's replica, as it is stored or as the forming says.</summary>
    public ReplicaIdentity Of(PartitionInfo partition) =>
        ReplicaIdentityStore.Load(env.Logs.State, partition.Id, env.Node, env.Disk, partition.Topic.VotersOf(partition.Index));

    /// <summary>True when the directory of the partition is there.</summary>
    public bool HasFiles(PartitionInfo partition) =>
        env.Logs.Disk.DirectoryExists(directory.PathOf(partition.Topic.Name, partition.Topic.Id, partition.Index));

    /// <summary>The identity of a replica that has promised nothing, and has no vote.</summary>
    public ReplicaIdentity Anew(long madeFor) => new(new DirectoryId(env.Settings.NewId()), IsReadmitted: false, madeFor);

    /// <summary>
    /// Stores the change numbers that these replicas are wanted for, synced. One that is new here has no vote, whatever the forming says.
    /// </summary>
    /// <exception cref="DiskException">The disk is full or busy; nothing was stored.</exception>
    public void MakeForWishes(IEnumerable<PartitionInfo> partitions)
    {
        var batch = new StateBatch();
        foreach (PartitionInfo partition in partitions)
        {
            long change = HostingRule.WantedFor(partition, env.Node);
            if (change != VoterLists.NoChange && Of(partition) is var identity && identity.MadeFor < change && !HasOnlyFiles(partition))
            {
                bool isNew = !partition.Nodes.Contains(env.Node) && ReplicaIdentityStore.Find(env.Logs.State, partition.Id) is null;
                ReplicaIdentityStore.Put(batch, partition.Id, isNew ? Anew(change) : identity with { MadeFor = change });
            }
        }

        if (batch.Count > 0)
        {
            RaiseFormat();
            env.StoreState(batch, "identity of new replicas");
        }
    }

    /// <summary>
    /// Takes the votes of replicas that are about to be deleted, synced. Their change numbers stay: after a crash the same outcome deletes
    /// what is left.
    /// </summary>
    public void GiveUp(IEnumerable<PartitionInfo> partitions)
    {
        var batch = new StateBatch();
        foreach (PartitionInfo partition in partitions)
        {
            ReplicaIdentityStore.Put(batch, partition.Id, Anew(Of(partition).MadeFor));
        }

        env.StoreState(batch, "identity of replicas that have moved away");
    }

    /// <summary>To be called before an identity with a change number is stored (R44).</summary>
    /// <exception cref="DiskException">The disk is full or busy.</exception>
    public void RaiseFormat()
    {
        try
        {
            directory.RaiseFormat();
        }
        catch (DiskFailedException e)
        {
            env.Logs.Fatal.Fail("format version of the data directory", e);
            throw;
        }
    }

    /// <summary>
    /// True after a lost state store. A stored identity would hide that from an only voter, who must take its vote back (R40); so such a
    /// replica gets its change number once it is open.
    /// </summary>
    private bool HasOnlyFiles(PartitionInfo partition) => ReplicaIdentityStore.Find(env.Logs.State, partition.Id) is null
        && HardStateStore.Load(env.Logs.State, partition.Id) is null
        && HasFiles(partition);
}
