namespace LogBroker.Client;

/// <summary>Chooses the same partitions as sarama by default: <c>abs((int)fnv1a(key) % partitions)</c>.</summary>
public sealed class Fnv1aPartitioner : IPartitioner
{
    private const uint OffsetBasis = 2_166_136_261;
    private const uint Prime = 16_777_619;

    private Fnv1aPartitioner()
    {
    }

    /// <summary>The singleton instance.</summary>
    public static Fnv1aPartitioner Instance { get; } = new();

    /// <inheritdoc/>
    public int Choose(ReadOnlySpan<byte> key, int partitions)
    {
        uint hash = OffsetBasis;
        foreach (byte next in key)
        {
            hash = unchecked((hash ^ next) * Prime);
        }

        return Math.Abs(unchecked((int)hash) % partitions);
    }
}
