using System.Buffers;

namespace LogBroker.Protocol;

/// <summary>Which member of the oneof a <c>PeerFrame</c> has; the values are the field numbers.</summary>
public enum PeerFrameKind
{
    /// <summary>None, or one that this version does not know.</summary>
    None = 0,

    /// <summary>Identifies the dialing node.</summary>
    Hello = 1,

    /// <summary>Identifies the dialed node.</summary>
    Challenge = 2,

    /// <summary>The dialing node authenticates itself, in response to <see cref="Challenge"/>.</summary>
    Proof = 3,

    /// <summary>The end of the handshake.</summary>
    Accepted = 4,

    /// <summary>A replica's fetch request; see <see cref="PeerFetchCodec"/>.</summary>
    Fetch = 5,

    /// <summary>A fetch response; see <see cref="PeerFetchResponseCodec"/>.</summary>
    FetchResponse = 6,

    /// <summary>A heartbeat; see <see cref="PeerHeartbeatCodec"/>.</summary>
    Heartbeat = 7,

    /// <summary>An election message: a vote request or response, BeginEpoch or EndEpoch.</summary>
    Replica = 8,

    /// <summary>The partitions that a node leads.</summary>
    Leaderships = 9,

    /// <summary>Requests <see cref="Leaderships"/> or the offsets of partitions, or forwards a Kafka request.</summary>
    LeadershipsRequest = 10,

    /// <summary>Asks whether the receiver has no cluster yet, and so may bootstrap one.</summary>
    BootstrapRequest = 11,

    /// <summary>A bootstrap response.</summary>
    BootstrapResponse = 12,

    /// <summary>Announces a newly bootstrapped cluster.</summary>
    ClusterOffered = 13,

    /// <summary>A node registers with the controller.</summary>
    Registration = 14,

    /// <summary>The sender belongs to a cluster from now on.</summary>
    ClusterJoined = 15,

    /// <summary>Asks the controller for the topic of consumer groups.</summary>
    OffsetsTopicRequest = 16,

    /// <summary>The partition offsets that a group coordinator requested.</summary>
    PartitionOffsetsResponse = 17,

    /// <summary>Asks the controller to record that a feature is in use.</summary>
    FeatureRequest = 18,

    /// <summary>The response to a forwarded Kafka request.</summary>
    ForwardedResponse = 19,

    /// <summary>A node's view of its cluster, sent in the handshake.</summary>
    HandshakeData = 20,

    /// <summary>The current member list.</summary>
    MemberList = 21,

    /// <summary>A leader reports current assignments to the controller.</summary>
    VotersReport = 22,

    /// <summary>Requests partition sizes and reassignment progress.</summary>
    LoadsRequest = 23,

    /// <summary>The response to <see cref="LoadsRequest"/>.</summary>
    LoadsResponse = 24,

    /// <summary>After a majority of nodes is lost, a survivor reports its replicas' log positions and voter sets.</summary>
    RecoveryReport = 25,

    /// <summary>The plan with which the survivors continue.</summary>
    RecoveryDecision = 26,

    /// <summary>A message between a transaction coordinator and a partition's leader.</summary>
    Transaction = 27,

    /// <summary>Asks the controller for the topic of transactions.</summary>
    TransactionsTopic = 28,

    /// <summary>Asks a replica how far it has compacted, or responds to that.</summary>
    Compaction = 29,

    /// <summary>A request or response about work queues.</summary>
    Queue = 30,

    /// <summary>A request for the metadata log's high watermark, or its response.</summary>
    MetadataEnd = 31,

    /// <summary>A change of the schema registry, or its response.</summary>
    Registry = 32,

    /// <summary>A request to record that partitions are archived.</summary>
    Archive = 33,

    /// <summary>Asks a node how far it has applied the metadata log, or responds to that.</summary>
    MetadataApplied = 34,

    /// <summary>Requests the state of replicas, or responds to that.</summary>
    ReplicaStates = 35,

    /// <summary>Requests a copy of a damaged batch.</summary>
    CopiesRequest = 36,

    /// <summary>The response to <see cref="CopiesRequest"/>.</summary>
    CopiesResponse = 37,
}

/// <summary>
/// The envelope of all frames between nodes: the tag and the length of its only member, the same bytes as the generated codec writes.
/// Pure and thread-safe.
/// </summary>
public static class PeerFrameCodec
{
    /// <summary>The size of a frame with a body of this size and a field number of at most 15.</summary>
    public static int SizeOf(int bodyBytes) => WireFormat.MessageSize(bodyBytes);

    /// <summary>Bytes of a frame with any member.</summary>
    public static int SizeOf(PeerFrameKind kind, int bodyBytes) => HeadBytes(kind, bodyBytes) + bodyBytes;

    /// <summary>The size of the tag and length before a frame's body: field numbers above 15 have a tag of two bytes.</summary>
    public static int HeadBytes(PeerFrameKind kind, int bodyBytes) =>
        WireFormat.SizeOf((ulong)kind << 3) + WireFormat.SizeOf((ulong)bodyBytes);

    /// <summary>Writes exactly <see cref="HeadBytes"/> bytes; the member must follow.</summary>
    public static void WriteHead(PeerFrameKind kind, int bodyBytes, Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.Length((int)kind, bodyBytes);
        Invariant.Require(writer.Written == destination.Length);
    }

    /// <summary>
    /// Finds the only member of a frame. False when there is none, more than one, or one of an unknown kind: both ends speak the same
    /// version, so what is not expected is refused instead of skipped.
    /// </summary>
    public static bool TryOpen(in ReadOnlySequence<byte> frame, out PeerFrameKind kind, out ReadOnlySequence<byte> body)
    {
        body = default;
        kind = PeerFrameKind.None;
        var reader = new WireReader(frame);
        if (!reader.TryReadTag(out uint tag) || (tag & 7) != WireFormat.LengthDelimited)
        {
            return false;
        }

        uint field = tag >> 3;
        if (field is 0 or > (uint)PeerFrameKind.CopiesResponse)
        {
            return false;
        }

        kind = (PeerFrameKind)field;
        return reader.TryReadBytes(out body) && reader.IsAtEnd;
    }
}

/// <summary>Ids in the frames between nodes: 16 bytes, big-endian like a UUID's string form; an absent one is empty.</summary>
internal static class PeerIds
{
    public const int Bytes = 16;

    /// <summary>Size of the field, with a tag of one byte.</summary>
    public static int Size(Guid id) => id == Guid.Empty ? 0 : WireFormat.MessageSize(Bytes);

    public static void Field(ref this WireWriter writer, int field, Guid id)
    {
        if (id != Guid.Empty)
        {
            writer.Length(field, Bytes);
            id.TryWriteBytes(writer.Reserve(Bytes), bigEndian: true, out _);
        }
    }

    public static bool TryReadId(ref this WireReader reader, out Guid id)
    {
        id = Guid.Empty;
        if (!reader.TryReadBytes(out ReadOnlySequence<byte> bytes) || bytes.Length is not (0 or Bytes))
        {
            return false;
        }

        if (bytes.Length == Bytes)
        {
            Span<byte> copy = stackalloc byte[Bytes];
            bytes.CopyTo(copy);
            id = new Guid(copy, bigEndian: true);
        }

        return true;
    }
}
