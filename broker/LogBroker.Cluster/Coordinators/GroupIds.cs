namespace LogBroker.Cluster;

/// <summary>Maps a group to its partition of <c>__consumer_offsets</c>. Pure.</summary>
internal static class GroupIds
{
    /// <summary>As in Kafka: the absolute value of Java's String.hashCode (0 for int.MinValue), modulo the partition count.</summary>
    public static int PartitionOf(string group, int partitions)
    {
        int hash = 0;
        foreach (char c in group)
        {
            hash = unchecked((31 * hash) + c);
        }

        return (hash == int.MinValue ? 0 : Math.Abs(hash)) % partitions;
    }
}
