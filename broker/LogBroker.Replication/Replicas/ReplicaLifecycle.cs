namespace LogBroker.Replication;

/// <summary>The lifecycle stages of a replica.</summary>
internal enum ReplicaLifecycle
{
    /// <summary>Accepts batches.</summary>
    Running,

    /// <summary>Rejects new batches and completes the pending ones.</summary>
    Stopping,

    /// <summary>Has released its log.</summary>
    Stopped,
}
