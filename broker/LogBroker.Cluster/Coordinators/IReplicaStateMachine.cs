namespace LogBroker.Cluster;

/// <summary>
/// A state machine built on a partition's records that follows its leadership. The partition's poll calls it, so it needs no lock or
/// thread, and it runs deterministically when partitions are polled manually.
/// </summary>
internal interface IReplicaStateMachine
{
    /// <summary>
    /// Checks the replica's leader state and does pending work. Called in every poll, after posted commands and before appends, so that the
    /// same poll writes what it submits.
    /// </summary>
    void Work();
}
