using System.Buffers;

namespace LogBroker.Protocol;

/// <summary>A peer <c>FetchAnswer</c> (see peer.proto) without its entries. Not validated: the outcome may be undefined.</summary>
/// <remarks>Echoed: the position of the request. Round: the number of a leadership check. Readmit: restores voting rights.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PeerFetchAnswer(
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

    /// <summary>
    /// For a log reset, the target epoch's voter sets as <see cref="VoterLists.WriteTo"/> writes them; may be empty.
    /// </summary>
    public ReadOnlyMemory<byte> TargetLists { get; init; }

    /// <summary>The <see cref="PeerFetch.Repetition"/> that showed the follower to lack nothing, or 0.</summary>
    public long ConfirmedRepetition { get; init; }

    /// <summary>A time by which all entries had been appended, in milliseconds since 1970-01-01; 0 if not reported.</summary>
    public long AppendedByMs { get; init; }
}

/// <summary>
/// A manual codec for <c>FetchAnswer</c> frames, byte-identical to the generated one. Log entries ("items" in peer.proto) are copied once,
/// from the slice to the transport, and parsed without copying. A flag after them reports whether they could all be read, which is known
/// only after the copy. Pure and thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PeerFetchAnswerCodec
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
    private const int ConfirmedRepetitionField = 20;
    private const int AppendedByMsField = 21;
    private const uint BytesWire = WireFormat.LengthDelimited;

    /// <summary>Bytes of a true flag with a tag of two bytes.</summary>
    private const int FlagBytes = 3;

    /// <summary>Bytes of the whole frame.</summary>
    public static int SizeOf(in PeerFetchAnswer answer, int itemsBytes) => PeerFrameCodec.SizeOf(BodyBytes(answer, itemsBytes));

    /// <summary>Bytes that <see cref="WriteTail"/> writes after the entries; 0 without entries.</summary>
    public static int TailBytes(int itemsBytes) => itemsBytes == 0 ? 0 : FlagBytes;

    /// <summary>Bytes that <see cref="WriteLists"/> writes at the end of the frame; 0 if none of its fields is set.</summary>
    public static int ListsBytes(in PeerFetchAnswer answer) =>
        (answer.TargetLists.IsEmpty ? 0 : WireFormat.MessageSize(answer.TargetLists.Length) + 1)
        + (answer.ConfirmedRepetition == 0 ? 0 : WireFormat.FieldSize(answer.ConfirmedRepetition) + 1)
        + (answer.AppendedByMs == 0 ? 0 : WireFormat.FieldSize(answer.AppendedByMs) + 1);

    /// <summary>Bytes that <see cref="WriteHead"/> writes before the entries.</summary>
    public static int HeadBytes(in PeerFetchAnswer answer, int itemsBytes) =>
        SizeOf(answer, itemsBytes) - itemsBytes - TailBytes(itemsBytes) - ListsBytes(answer);

    /// <summary>
    /// Writes the fields before the entries into exactly <see cref="HeadBytes"/> bytes; <paramref name="itemsBytes"/> bytes, the tail and
    /// the voter sets must follow.
    /// </summary>
    public static void WriteHead(in PeerFetchAnswer answer, int itemsBytes, Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.Length((int)PeerFrameKind.FetchAnswer, BodyBytes(answer, itemsBytes));
        writer.Field(TopicIdField, answer.Partition.Topic.Value);
        writer.Field(PartitionField, answer.Partition.Index);
        writer.Field(DirectoryIdField, answer.Directory.Value);
        writer.Field(EpochField, answer.Epoch.Value);
        writer.Field(OutcomeField, (int)answer.Outcome);
        writer.Field(EchoedEpochField, answer.Echoed.Epoch.Value);
        writer.Field(EchoedOffsetField, answer.Echoed.Offset.Value);
        writer.Field(RequesterDirectoryIdField, answer.RequesterDirectory.Value);
        writer.Field(TargetEpochField, answer.Target.Epoch.Value);
        writer.Field(TargetOffsetField, answer.Target.Offset.Value);
        writer.Field(RoundField, answer.Round);
        writer.Field(HighWatermarkField, answer.HighWatermark.Value);
        writer.Field(LogStartField, answer.LogStart.Value);
        writer.Field(LeaderField, answer.Leader.Value);
        writer.Field(AppendedMsField, answer.AppendedMs);
        writer.Field(ReadmitField, answer.Readmit ? 1 : 0);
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

        // Written directly, because a false flag must be encoded too.
        Invariant.Require(destination.Length == FlagBytes);
        destination[0] = ((ItemsIntactField << 3) & 0x7F) | 0x80;
        destination[1] = (ItemsIntactField << 3) >> 7;
        destination[2] = isIntact ? (byte)1 : (byte)0;
    }

    /// <summary>Writes the fields that follow the entries and their flag into exactly <see cref="ListsBytes"/> bytes.</summary>
    public static void WriteLists(in PeerFetchAnswer answer, Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        if (!answer.TargetLists.IsEmpty)
        {
            writer.Length(TargetListsField, answer.TargetLists.Length);
            answer.TargetLists.Span.CopyTo(writer.Reserve(answer.TargetLists.Length));
        }

        writer.Field(ConfirmedRepetitionField, answer.ConfirmedRepetition);
        writer.Field(AppendedByMsField, answer.AppendedByMs);
    }

    /// <summary>Parses a frame's body; false when it is malformed. The entries are a slice of the input and share its lifetime.</summary>
    public static bool TryParse(
        in ReadOnlySequence<byte> body, out PeerFetchAnswer answer, out ReadOnlySequence<byte> items, out bool isIntact)
    {
        var fields = default(Fields);
        items = default;
        var reader = new WireReader(body);
        bool isValid = true;
        while (isValid && !reader.IsAtEnd)
        {
            isValid = reader.TryReadTag(out uint tag)
                && (tag == ((ItemsField << 3) | BytesWire) ? reader.TryReadBytes(out items) : fields.TryRead(tag, ref reader));
        }

        answer = fields.ToAnswer();
        isIntact = fields.IsIntact;
        return isValid;
    }

    private static int BodyBytes(in PeerFetchAnswer answer, int itemsBytes) =>
        PeerIds.Size(answer.Partition.Topic.Value)
        + WireFormat.FieldSize(answer.Partition.Index)
        + PeerIds.Size(answer.Directory.Value)
        + WireFormat.FieldSize(answer.Epoch.Value)
        + WireFormat.FieldSize((int)answer.Outcome)
        + WireFormat.FieldSize(answer.Echoed.Epoch.Value)
        + WireFormat.FieldSize(answer.Echoed.Offset.Value)
        + PeerIds.Size(answer.RequesterDirectory.Value)
        + WireFormat.FieldSize(answer.Target.Epoch.Value)
        + WireFormat.FieldSize(answer.Target.Offset.Value)
        + WireFormat.FieldSize(answer.Round)
        + WireFormat.FieldSize(answer.HighWatermark.Value)
        + WireFormat.FieldSize(answer.LogStart.Value)
        + WireFormat.FieldSize(answer.Leader.Value)
        + WireFormat.FieldSize(answer.AppendedMs)
        + (answer.Readmit ? FlagBytes : 0)
        + (itemsBytes == 0 ? 0 : WireFormat.MessageSize(itemsBytes) + 1)
        + TailBytes(itemsBytes)
        + ListsBytes(answer);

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
        private long _confirmedRepetition;
        private long _appendedByMs;
        private ReadOnlySequence<byte> _targetLists;

        public readonly PeerFetchAnswer ToAnswer() => new(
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
            ConfirmedRepetition = _confirmedRepetition,
            AppendedByMs = _appendedByMs,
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
            ConfirmedRepetitionField << 3 => reader.TryReadInt64(out _confirmedRepetition),
            AppendedByMsField << 3 => reader.TryReadInt64(out _appendedByMs),
            _ => reader.TrySkip(tag),
        };
    }
}
