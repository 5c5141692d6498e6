namespace LogBroker.Hosting;

/// <summary>Progress of log recovery at broker startup.</summary>
/// <param name="PartitionsOpened">Partitions recovered so far.</param>
/// <param name="Partitions">Partitions to recover.</param>
/// <param name="BytesScanned">Bytes of log read and checked so far, in the recovered partitions.</param>
public readonly record struct RecoveryProgress(int PartitionsOpened, int Partitions, long BytesScanned)
{
    /// <summary>Sum of the fractions read so far of the partitions that are still being recovered.</summary>
    public double PartsRead { get; init; }

    /// <summary>0 to 100; a partition in recovery counts by the fraction that has been read.</summary>
    public int Percent => Partitions == 0 ? 0 : (int)Math.Clamp(100 * (PartitionsOpened + PartsRead) / Partitions, 0, 100);
}
