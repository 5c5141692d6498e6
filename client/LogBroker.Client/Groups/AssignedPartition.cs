namespace LogBroker.Client;

/// <summary>A snapshot of a partition that is assigned to a consumer.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="Position">The next offset that the consumer returns; -1 while it is not known yet.</param>
/// <param name="Committed">The committed offset, which is the next one to read; -1 for none.</param>
/// <param name="HighWatermark">The high watermark in the latest fetch response; -1 before the first response.</param>
/// <param name="IsPaused">True between <see cref="Consumer.Pause"/> and <see cref="Consumer.Resume"/>.</param>
public readonly record struct AssignedPartition(
    string Topic, int Partition, long Position, long Committed, long HighWatermark, bool IsPaused);
