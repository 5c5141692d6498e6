namespace LogBroker.TestKit;

/// <summary>
/// The final contents of one replica, from the log start to the high watermark, read after the cluster converged. Every replica is read
/// because nothing else reveals a split brain.
/// </summary>
/// <param name="Node">The replica's node.</param>
/// <param name="Partition">The partition.</param>
/// <param name="LogStart">Its log start.</param>
/// <param name="HighWatermark">Its high watermark.</param>
/// <param name="BytesHash">A hash over the bytes of the batches between the two; 0 when it was not taken.</param>
/// <param name="Records">The records in the order in which they came; their partition is this one.</param>
public sealed record ReplicaRead(
    int Node, int Partition, long LogStart, long HighWatermark, ulong BytesHash, IReadOnlyList<PlacedRecord> Records);
