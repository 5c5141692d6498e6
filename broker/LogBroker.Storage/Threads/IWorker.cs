namespace LogBroker.Storage;

/// <summary>Does work that a disk can block. A worker is stalled while it has work and finishes none. Any thread may read it.</summary>
public interface IWorker
{
    /// <summary>True while work is queued or running.</summary>
    bool HasWork { get; }

    /// <summary>Rises with every finished step of work.</summary>
    long StepsDone { get; }
}
