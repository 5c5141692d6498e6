using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;

namespace LogBroker.Protocol;

/// <summary>
/// The voter sets of a leader epoch (R31 in docs/internals/replication.md): one set, or old and new in a joint configuration. Each lists
/// the preferred leader first. Immutable; equal by content. On disk, big-endian:
/// <code>u8 version = 1 | i64 reassignment id | u8 count, i32 node ids | u8 count, i32 node ids of the new set</code>
/// </summary>
/// <param name="Voters">The voter set; the old one during a change.</param>
/// <param name="Next">The new voter set; empty unless the configuration is joint.</param>
/// <param name="ReassignmentId">Id (metadata log offset) of the last reassignment, or <see cref="NoReassignment"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VoterSets(IReadOnlyList<NodeId> Voters, IReadOnlyList<NodeId> Next, long ReassignmentId)
{
    /// <summary>The maximum number of nodes in one voter set.</summary>
    public const int NodesMax = 63;

    /// <summary>The reassignment id of voters that were never changed.</summary>
    public const long NoReassignment = -1;

    /// <summary>Size on disk of the largest voter sets, in bytes.</summary>
    public const int BytesMax = FixedBytes + (2 * NodesMax * NodeBytes);

    private const byte Version = 1;
    private const int FixedBytes = 1 + 8 + 1 + 1;
    private const int NodeBytes = 4;

    /// <summary>Size on disk in bytes.</summary>
    public int Length => FixedBytes + ((Voters.Count + Next.Count) * NodeBytes);

    /// <summary>True in a joint configuration: every quorum needs a majority of each set (R32).</summary>
    public bool IsJoint => Next.Count > 0;

    /// <summary>The nodes of both sets, each once, the old set first.</summary>
    public IEnumerable<NodeId> All => Voters.Union(Next);

    /// <summary>Creates a single voter set.</summary>
    public static VoterSets Of(IReadOnlyList<NodeId> voters, long reassignmentId = NoReassignment) => new(voters, [], reassignmentId);

    /// <summary>True when a node is in either set.</summary>
    public bool Contains(NodeId node) => Voters.Contains(node) || Next.Contains(node);

    /// <summary>Writes the voter sets into the first <see cref="Length"/> bytes of <paramref name="destination"/>.</summary>
    public void WriteTo(Span<byte> destination)
    {
        Invariant.Require(IsValid());
        destination[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(destination[1..], ReassignmentId);
        Span<byte> rest = destination[(1 + 8)..];
        WriteSet(ref rest, Voters);
        WriteSet(ref rest, Next);
    }

    /// <summary>
    /// Reads the voter sets that these bytes begin with. False for another version, an empty first set, a node twice in one set, and bytes
    /// that end too soon.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out VoterSets? voterSets)
    {
        voterSets = null;
        if (bytes.Length < FixedBytes || bytes[0] != Version)
        {
            return false;
        }

        ReadOnlySpan<byte> rest = bytes[(1 + 8)..];
        if (ReadSet(ref rest) is not { } voters || ReadSet(ref rest) is not { } next)
        {
            return false;
        }

        var read = new VoterSets(voters, next, BinaryPrimitives.ReadInt64BigEndian(bytes[1..]));
        voterSets = read.IsValid() ? read : null;
        return voterSets is not null;
    }

    /// <summary>Reads bytes that are exactly one encoded value, or empty, which gives null. False for anything else.</summary>
    public static bool TryReadOptional(ReadOnlySpan<byte> bytes, out VoterSets? voterSets)
    {
        voterSets = null;
        return bytes.IsEmpty || (TryRead(bytes, out voterSets) && voterSets.Length == bytes.Length);
    }

    /// <inheritdoc/>
    public bool Equals(VoterSets? other) =>
        other is not null && ReassignmentId == other.ReassignmentId && Voters.SequenceEqual(other.Voters) && Next.SequenceEqual(other.Next);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(ReassignmentId, Voters.Count, Next.Count);

    /// <summary>Such as <c>{1,2,3}</c> or <c>{1,2,3>4,5,6}</c>.</summary>
    public override string ToString() => $"{{{string.Join(',', Voters)}{(IsJoint ? ">" : "")}{string.Join(',', Next)}}}";

    /// <summary>True when voter sets can have this size on disk.</summary>
    internal static bool IsLength(long bytes) => bytes is > FixedBytes and <= BytesMax && (bytes - FixedBytes) % NodeBytes == 0;

    private bool IsValid() => ReassignmentId >= NoReassignment && Voters.Count > 0 && IsValidSet(Voters) && IsValidSet(Next);

    private static bool IsValidSet(IReadOnlyList<NodeId> nodes) =>
        nodes.Count <= NodesMax && nodes.All(n => n.Value > 0) && nodes.Distinct().Count() == nodes.Count;

    private static void WriteSet(ref Span<byte> rest, IReadOnlyList<NodeId> nodes)
    {
        rest[0] = (byte)nodes.Count;
        for (int i = 0; i < nodes.Count; i++)
        {
            BinaryPrimitives.WriteInt32BigEndian(rest[(1 + (i * NodeBytes))..], nodes[i].Value);
        }

        rest = rest[(1 + (nodes.Count * NodeBytes))..];
    }

    private static NodeId[]? ReadSet(ref ReadOnlySpan<byte> rest)
    {
        if (rest.IsEmpty || rest.Length < 1 + (rest[0] * NodeBytes))
        {
            return null;
        }

        var nodes = new NodeId[rest[0]];
        for (int i = 0; i < nodes.Length; i++)
        {
            nodes[i] = new NodeId(BinaryPrimitives.ReadInt32BigEndian(rest[(1 + (i * NodeBytes))..]));
        }

        rest = rest[(1 + (nodes.Length * NodeBytes))..];
        return nodes;
    }
}
