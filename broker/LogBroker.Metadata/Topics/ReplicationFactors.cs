namespace LogBroker.Metadata;

/// <summary>Chooses the number of replicas of new topics. An even number survives no more failures than one replica less. Pure.</summary>
public static class ReplicationFactors
{
    /// <summary>The replication factor of internal topics, if the cluster has enough nodes.</summary>
    public const int Internal = 3;

    /// <summary>The replication factor of a topic that specifies none.</summary>
    public static int Default(int nodes) => nodes >= 3 ? 3 : 1;

    /// <summary>Raises an even number by one if there is a node for it: a user who asks for 2 wants to survive a failure.</summary>
    internal static int RaiseToOdd(int requested, int nodes) => requested % 2 == 0 && requested < nodes ? requested + 1 : requested;
}
