namespace LogBroker.Client;

/// <summary>The position of a job's record.</summary>
public readonly record struct JobOffset(string Topic, int Partition, long Offset);

/// <summary>The result of cancelling one job.</summary>
public readonly record struct CancelResult(string Topic, int Partition, long Offset, CancelStatus Status);

/// <summary>What a cancellation has found. The numeric values are those of the gRPC API.</summary>
public enum CancelStatus
{
    /// <summary>A value that this version of the client does not know.</summary>
    Unspecified = 0,

    /// <summary>By this call or an earlier one. No worker gets the job, unless a reset, a restore or a forced switch revives it.</summary>
    Cancelled = 1,

    /// <summary>A worker holds the job, so nothing changed. If its attempt fails, the job is retried.</summary>
    Held = 2,

    /// <summary>The queue had finished the job, so nothing changed.</summary>
    Finished = 3,

    /// <summary>The offset is at or after the end of the partition.</summary>
    NotFound = 4,
}
