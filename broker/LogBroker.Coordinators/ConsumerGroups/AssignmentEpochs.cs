using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// The member epochs in which a member got the partitions that it owns (KIP-1251). It lists only those from before the member's present
/// epoch. Immutable, compared by content.
/// </summary>
public sealed class AssignmentEpochs : IEquatable<AssignmentEpochs>
{
    private readonly Dictionary<PartitionId, int> _earlier;

    private AssignmentEpochs(Dictionary<PartitionId, int> earlier) => _earlier = earlier;

    /// <summary>The member got all its partitions in its present epoch.</summary>
    public static AssignmentEpochs None { get; } = new([]);

    /// <summary>Keeps the epochs that differ from the member's.</summary>
    public static AssignmentEpochs Of(IEnumerable<(PartitionId Partition, int Epoch)> epochs, int memberEpoch) =>
        new(epochs.Where(pair => pair.Epoch != memberEpoch).DistinctBy(pair => pair.Partition).ToDictionary());

    /// <summary>The epoch of a partition; null for the member's present one.</summary>
    public int? Find(PartitionId partition) => _earlier.TryGetValue(partition, out int epoch) ? epoch : null;

    public bool Equals(AssignmentEpochs? other) => ReferenceEquals(this, other)
        || (other?._earlier.Count == _earlier.Count && _earlier.All(pair => other.Find(pair.Key) == pair.Value));

    public override bool Equals(object? obj) => Equals(obj as AssignmentEpochs);

    public override int GetHashCode() => _earlier.Count;
}
