using System.Buffers;

namespace LogBroker.Protocol;

/// <summary>A peer <c>FetchAnswer</c> (see peer.proto) without its entries. Not validated: the outcome may be undefined.</summary>
public readonly record struct PeerFetchResult(
    PartitionId Partition,
    DirectoryId Directory,
    Epoch Epoch,
    Peer.V1.FetchAnswer.Types.Outcome Outcome,
    LogPosition Echoed,
    DirectoryId RequesterDirectory,
    LogPosition Target,
    long Round,
    Offset HighWatermark,
    Offset LogStart,
    NodeId Leader,
    bool Readmit)
{
    /// <summary>When the first entry was appended, in milliseconds since 1970-01-01; 0 if not reported.</summary>
    public long AppendedMs { get; init; }

    /// <summary>The lists of the target's epoch as <see cref="VoterLists.WriteTo"/> writes them; empty when it has none.</summary>
    public ReadOnlyMemory<byte> TargetLists { get; init; }
}

/// <summary>
/// A manual codec for <c>FetchAnswer</c> frames, byte-identical to the generated one. Entries are copied once, from the slice to the
/// transport, and parsed without copying. The intact flag follows them, because it is known only after the copy. Pure and thread-safe.
/// </summary>
public static class PeerFetchResultCodec
{
    private const int TopicIdField = 1;
    private const int PartitionField = 2;
    private const int DirectoryIdField = 3;
    private const int EpochField = 4;
    private const int OutcomeField = 5;
    private const int EchoedEpochField = 6;
    private const int EchoedOffsetField = 7;
    private const int RequesterDirectoryIdField = 8;
    private const int TargetEpochField = 9;
    private const int TargetOffsetField = 10;
    private const int RoundField = 11;
    private const int HighWatermarkField = 12;
    private const int LogStartField = 13;
    private const int LeaderField = 14;
    private const int AppendedMsField = 15;
    private const int ReadmitField = 16;
    private const int ItemsField = 17;
    private const int ItemsIntactField = 18;
    private const int TargetListsField = 19;
    private const uint BytesWire = WireFormat.LengthDelimited;

    /// <summary>Bytes of a true flag with a tag of two bytes.</summary>
    private const int FlagBytes = 3;

    /// <summary>Bytes of the whole frame.</summary>
    public static int SizeOf(in PeerFetchResult response, int itemsBytes) => PeerFrameCodec.SizeOf(BodyBytes(response, itemsBytes));

    /// <summary>Bytes that <see cref="WriteTail"/> writes after the entries; 0 without entries.</summary>
    public static int TailBytes(int itemsBytes) => itemsBytes == 0 ? 0 : FlagBytes;

    /// <summary>Bytes that <see cref="WriteLists"/> writes at the end of the frame; 0 without lists.</summary>
    public static int ListsBytes(in PeerFetchResult response) =>
        response.TargetLists.IsEmpty ? 0 : WireFormat.MessageSize(response.TargetLists.Length) + 1;

    /// <summary>Bytes that <see cref="WriteHead"/> writes before the entries.</summary>
    public static int HeadBytes(in PeerFetchResult response, int itemsBytes) =>
        SizeOf(response, itemsBytes) - itemsBytes - TailBytes(itemsBytes) - ListsBytes(response);

    /// <summary>
    /// Writes the fields before the entries into exactly <see cref="HeadBytes"/> bytes; <paramref name="itemsBytes"/> bytes, the tail and
    /// the voter sets must follow.
    /// </summary>
    public static void WriteHead(in PeerFetchResult response, int itemsBytes, Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.Length((int)PeerFrameKind.FetchAnswer, BodyBytes(response, itemsBytes));
        writer.Field(TopicIdField, response.Partition.Topic.Value);
        writer.Field(PartitionField, response.Partition.Index);
        writer.Field(DirectoryIdField, response.Directory.Value);
        writer.Field(EpochField, response.Epoch.Value);
        writer.Field(OutcomeField, (int)response.Outcome);
        writer.Field(EchoedEpochField, response.Echoed.Epoch.Value);
        writer.Field(EchoedOffsetField, response.Echoed.Offset.Value);
        writer.Field(RequesterDirectoryIdField, response.RequesterDirectory.Value);
        writer.Field(TargetEpochField, response.Target.Epoch.Value);
        writer.Field(TargetOffsetField, response.Target.Offset.Value);
        writer.Field(RoundField, response.Round);
        writer.Field(HighWatermarkField, response.HighWatermark.Value);
        writer.Field(LogStartField, response.LogStart.Value);
        writer.Field(LeaderField, response.Leader.Value);
        writer.Field(AppendedMsField, response.AppendedMs);
        writer.Field(ReadmitField, response.Readmit ? 1 : 0);
        if (itemsBytes != 0)
        {
            writer.Length(ItemsField, itemsBytes);
        }

        Invariant.Require(writer.Written == destination.Length);
    }

    /// <summary>Writes the fields after the entries into exactly <see cref="TailBytes"/> bytes; nothing without entries.</summary>
    public static void WriteTail(bool isIntact, Span<byte> destination)
    {
        if (destination.IsEmpty)
        {
            return;
        }

        // Written by hand: a false flag has to stand there too.
        Invariant.Require(destination.Length == FlagBytes);
        destination[0] = ((ItemsIntactField << 3) & 0x7F) | 0x80;
        destination[1] = (ItemsIntactField << 3) >> 7;
        destination[2] = isIntact ? (byte)1 : (byte)0;
    }

    /// <summary>Writes the end of a frame that has lists, into exactly <see cref="ListsBytes"/> bytes.</summary>
    public static void WriteLists(in PeerFetchResult response, Span<byte> destination)
    {
        if (!response.TargetLists.IsEmpty)
        {
            var writer = new WireWriter(destination);
            writer.Length(TargetListsField, response.TargetLists.Length);
            response.TargetLists.Span.CopyTo(writer.Take(response.TargetLists.Length));
        }
    }

    /// <summary>Parses a frame's body; false when it is malformed. The entries are a slice of the input and share its lifetime.</summary>
    public static bool TryParse(
        in ReadOnlySequence<byte> body, out PeerFetchResult response, out ReadOnlySequence<byte> items, out bool isIntact)
    {
        var fields = default(Fields);
        items = default;
        var reader = new WireReader(body);
        bool isGood = true;
        while (isGood && !reader.IsAtEnd)
        {
            isGood = reader.TryReadTag(out uint tag)
                && (tag == ((ItemsField << 3) | BytesWire) ? reader.TryReadBytes(out items) : fields.TryRead(tag, ref reader));
        }

        response = fields.ToAnswer();
        isIntact = fields.IsIntact;
        return isGood;
    }

    private static int BodyBytes(in PeerFetchResult response, int itemsBytes) =>
        PeerIds.Size(response.Partition.Topic.Value)
        + WireFormat.FieldSize(response.Partition.Index)
        + PeerIds.Size(response.Directory.Value)
        + WireFormat.FieldSize(response.Epoch.Value)
        + WireFormat.FieldSize((int)response.Outcome)
        + WireFormat.FieldSize(response.Echoed.Epoch.Value)
        + WireFormat.FieldSize(response.Echoed.Offset.Value)
        + PeerIds.Size(response.RequesterDirectory.Value)
        + WireFormat.FieldSize(response.Target.Epoch.Value)
        + WireFormat.FieldSize(response.Target.Offset.Value)
        + WireFormat.FieldSize(response.Round)
        + WireFormat.FieldSize(response.HighWatermark.Value)
        + WireFormat.FieldSize(response.LogStart.Value)
        + WireFormat.FieldSize(response.Leader.Value)
        + WireFormat.FieldSize(response.AppendedMs)
        + (response.Readmit ? FlagBytes : 0)
        + (itemsBytes == 0 ? 0 : WireFormat.MessageSize(itemsBytes) + 1)
        + TailBytes(itemsBytes)
        + ListsBytes(response);

    private struct Fields
    {
        public bool IsIntact;
        private Guid _topic;
        private int _partition;
        private Guid _directory;
        private int _epoch;
        private int _outcome;
        private int _echoedEpoch;
        private long _echoedOffset;
        private Guid _requesterDirectory;
        private int _targetEpoch;
        private long _targetOffset;
        private long _round;
        private long _highWatermark;
        private long _logStart;
        private int _leader;
        private bool _readmit;
        private long _appendedMs;
        private ReadOnlySequence<byte> _targetLists;

        public readonly PeerFetchResult ToAnswer() => new(
            new PartitionId(new TopicId(_topic), _partition),
            new DirectoryId(_directory),
            new Epoch(_epoch),
            (Peer.V1.FetchAnswer.Types.Outcome)_outcome,
            new LogPosition(new Epoch(_echoedEpoch), new Offset(_echoedOffset)),
            new DirectoryId(_requesterDirectory),
            new LogPosition(new Epoch(_targetEpoch), new Offset(_targetOffset)),
            _round,
            new Offset(_highWatermark),
            new Offset(_logStart),
            new NodeId(_leader),
            _readmit)
        {
            AppendedMs = _appendedMs,
            TargetLists = _targetLists.IsEmpty ? default(ReadOnlyMemory<byte>) : _targetLists.ToArray(),
        };

        public bool TryRead(uint tag, ref WireReader reader) => tag switch
        {
            (TopicIdField << 3) | BytesWire => reader.TryReadId(out _topic),
            PartitionField << 3 => reader.TryReadInt32(out _partition),
            (DirectoryIdField << 3) | BytesWire => reader.TryReadId(out _directory),
            EpochField << 3 => reader.TryReadInt32(out _epoch),
            OutcomeField << 3 => reader.TryReadInt32(out _outcome),
            EchoedEpochField << 3 => reader.TryReadInt32(out _echoedEpoch),
            EchoedOffsetField << 3 => reader.TryReadInt64(out _echoedOffset),
            (RequesterDirectoryIdField << 3) | BytesWire => reader.TryReadId(out _requesterDirectory),
            TargetEpochField << 3 => reader.TryReadInt32(out _targetEpoch),
            TargetOffsetField << 3 => reader.TryReadInt64(out _targetOffset),
            RoundField << 3 => reader.TryReadInt64(out _round),
            HighWatermarkField << 3 => reader.TryReadInt64(out _highWatermark),
            LogStartField << 3 => reader.TryReadInt64(out _logStart),
            LeaderField << 3 => reader.TryReadInt32(out _leader),
            AppendedMsField << 3 => reader.TryReadInt64(out _appendedMs),
            ReadmitField << 3 => reader.TryReadBool(out _readmit),
            ItemsIntactField << 3 => reader.TryReadBool(out IsIntact),
            (TargetListsField << 3) | BytesWire => reader.TryReadBytes(out _targetLists),
            _ => reader.TrySkip(tag),
        };
    }
}
