using System.Buffers;

namespace LogBroker.Protocol;

/// <summary>A peer <c>FetchResponse</c> (see peer.proto) without its entries. Not validated: the outcome may be undefined.</summary>
/// <remarks><c>Echoed</c> is the position of the request.</remarks>
public readonly record struct PeerFetchResponse(
    PartitionId Partition,
    DirectoryId Directory,
    Epoch Epoch,
    Peer.V1.FetchResponse.Types.Outcome Outcome,
    LogPosition Echoed,
    DirectoryId RequesterDirectory,
    LogPosition Target,
    long LeadershipCheck,
    Offset HighWatermark,
    Offset LogStart,
    NodeId Leader,
    bool GrantsVotingRights)
{
    /// <summary>When the first entry was appended, in milliseconds since 1970-01-01; 0 if not reported.</summary>
    public long AppendedMs { get; init; }

    /// <summary>
    /// For a log reset, the target epoch's voter sets as <see cref="VoterSets.WriteTo"/> writes them; may be empty.
    /// </summary>
    public ReadOnlyMemory<byte> TargetVoters { get; init; }

    /// <summary>The <see cref="PeerFetch.Repetition"/> that showed the follower to lack nothing, or 0.</summary>
    public long ConfirmedRepetition { get; init; }

    /// <summary>A time by which all entries had been appended, in milliseconds since 1970-01-01; 0 if not reported.</summary>
    public long AppendedByMs { get; init; }
}

/// <summary>
/// A manual codec for <c>FetchResponse</c> frames, byte-identical to the generated one. Log entries are copied once,
/// from the slice to the transport, and parsed without copying. A flag after them reports whether they could all be read, which is known
/// only after the copy. Pure and thread-safe.
/// </summary>
public static class PeerFetchResponseCodec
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
    private const int LeadershipCheckField = 11;
    private const int HighWatermarkField = 12;
    private const int LogStartField = 13;
    private const int LeaderField = 14;
    private const int AppendedMsField = 15;
    private const int GrantsVotingRightsField = 16;
    private const int EntriesField = 17;
    private const int EntriesIntactField = 18;
    private const int TargetVotersField = 19;
    private const int ConfirmedRepetitionField = 20;
    private const int AppendedByMsField = 21;
    private const uint BytesWire = WireFormat.LengthDelimited;

    /// <summary>Bytes of a true flag with a tag of two bytes.</summary>
    private const int FlagBytes = 3;

    /// <summary>Bytes of the whole frame.</summary>
    public static int SizeOf(in PeerFetchResponse answer, int entriesBytes) => PeerFrameCodec.SizeOf(BodyBytes(answer, entriesBytes));

    /// <summary>Bytes that <see cref="WriteTail"/> writes after the entries; 0 without entries.</summary>
    public static int TailBytes(int entriesBytes) => entriesBytes == 0 ? 0 : FlagBytes;

    /// <summary>Bytes that <see cref="WriteEnd"/> writes at the end of the frame; 0 if none of its fields is set.</summary>
    public static int EndBytes(in PeerFetchResponse answer) =>
        (answer.TargetVoters.IsEmpty ? 0 : WireFormat.MessageSize(answer.TargetVoters.Length) + 1)
        + (answer.ConfirmedRepetition == 0 ? 0 : WireFormat.FieldSize(answer.ConfirmedRepetition) + 1)
        + (answer.AppendedByMs == 0 ? 0 : WireFormat.FieldSize(answer.AppendedByMs) + 1);

    /// <summary>Bytes that <see cref="WriteHead"/> writes before the entries.</summary>
    public static int HeadBytes(in PeerFetchResponse answer, int entriesBytes) =>
        SizeOf(answer, entriesBytes) - entriesBytes - TailBytes(entriesBytes) - EndBytes(answer);

    /// <summary>
    /// Writes the fields before the entries into exactly <see cref="HeadBytes"/> bytes; <paramref name="entriesBytes"/> bytes, the tail and
    /// the voter sets must follow.
    /// </summary>
    public static void WriteHead(in PeerFetchResponse answer, int entriesBytes, Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.Length((int)PeerFrameKind.FetchResponse, BodyBytes(answer, entriesBytes));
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
        writer.Field(LeadershipCheckField, answer.LeadershipCheck);
        writer.Field(HighWatermarkField, answer.HighWatermark.Value);
        writer.Field(LogStartField, answer.LogStart.Value);
        writer.Field(LeaderField, answer.Leader.Value);
        writer.Field(AppendedMsField, answer.AppendedMs);
        writer.Field(GrantsVotingRightsField, answer.GrantsVotingRights ? 1 : 0);
        if (entriesBytes != 0)
        {
            writer.Length(EntriesField, entriesBytes);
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
        destination[0] = ((EntriesIntactField << 3) & 0x7F) | 0x80;
        destination[1] = (EntriesIntactField << 3) >> 7;
        destination[2] = isIntact ? (byte)1 : (byte)0;
    }

    /// <summary>Writes the fields that follow the entries and their flag into exactly <see cref="EndBytes"/> bytes.</summary>
    public static void WriteEnd(in PeerFetchResponse answer, Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        if (!answer.TargetVoters.IsEmpty)
        {
            writer.Length(TargetVotersField, answer.TargetVoters.Length);
            answer.TargetVoters.Span.CopyTo(writer.Reserve(answer.TargetVoters.Length));
        }

        writer.Field(ConfirmedRepetitionField, answer.ConfirmedRepetition);
        writer.Field(AppendedByMsField, answer.AppendedByMs);
    }

    /// <summary>Parses a frame's body; false when it is malformed. The entries are a slice of the input and share its lifetime.</summary>
    public static bool TryParse(
        in ReadOnlySequence<byte> body, out PeerFetchResponse answer, out ReadOnlySequence<byte> entries, out bool isIntact)
    {
        var fields = default(Fields);
        entries = default;
        var reader = new WireReader(body);
        bool isValid = true;
        while (isValid && !reader.IsAtEnd)
        {
            isValid = reader.TryReadTag(out uint tag)
                && (tag == ((EntriesField << 3) | BytesWire) ? reader.TryReadBytes(out entries) : fields.TryRead(tag, ref reader));
        }

        answer = fields.ToResponse();
        isIntact = fields.IsIntact;
        return isValid;
    }

    private static int BodyBytes(in PeerFetchResponse answer, int entriesBytes) =>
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
        + WireFormat.FieldSize(answer.LeadershipCheck)
        + WireFormat.FieldSize(answer.HighWatermark.Value)
        + WireFormat.FieldSize(answer.LogStart.Value)
        + WireFormat.FieldSize(answer.Leader.Value)
        + WireFormat.FieldSize(answer.AppendedMs)
        + (answer.GrantsVotingRights ? FlagBytes : 0)
        + (entriesBytes == 0 ? 0 : WireFormat.MessageSize(entriesBytes) + 1)
        + TailBytes(entriesBytes)
        + EndBytes(answer);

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
        private long _leadershipCheck;
        private long _highWatermark;
        private long _logStart;
        private int _leader;
        private bool _grantsVotingRights;
        private long _appendedMs;
        private long _confirmedRepetition;
        private long _appendedByMs;
        private ReadOnlySequence<byte> _targetVoters;

        public readonly PeerFetchResponse ToResponse() => new(
            new PartitionId(new TopicId(_topic), _partition),
            new DirectoryId(_directory),
            new Epoch(_epoch),
            (Peer.V1.FetchResponse.Types.Outcome)_outcome,
            new LogPosition(new Epoch(_echoedEpoch), new Offset(_echoedOffset)),
            new DirectoryId(_requesterDirectory),
            new LogPosition(new Epoch(_targetEpoch), new Offset(_targetOffset)),
            _leadershipCheck,
            new Offset(_highWatermark),
            new Offset(_logStart),
            new NodeId(_leader),
            _grantsVotingRights)
        {
            AppendedMs = _appendedMs,
            ConfirmedRepetition = _confirmedRepetition,
            AppendedByMs = _appendedByMs,
            TargetVoters = _targetVoters.IsEmpty ? default(ReadOnlyMemory<byte>) : _targetVoters.ToArray(),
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
            LeadershipCheckField << 3 => reader.TryReadInt64(out _leadershipCheck),
            HighWatermarkField << 3 => reader.TryReadInt64(out _highWatermark),
            LogStartField << 3 => reader.TryReadInt64(out _logStart),
            LeaderField << 3 => reader.TryReadInt32(out _leader),
            AppendedMsField << 3 => reader.TryReadInt64(out _appendedMs),
            GrantsVotingRightsField << 3 => reader.TryReadBool(out _grantsVotingRights),
            EntriesIntactField << 3 => reader.TryReadBool(out IsIntact),
            (TargetVotersField << 3) | BytesWire => reader.TryReadBytes(out _targetVoters),
            ConfirmedRepetitionField << 3 => reader.TryReadInt64(out _confirmedRepetition),
            AppendedByMsField << 3 => reader.TryReadInt64(out _appendedByMs),
            _ => reader.TrySkip(tag),
        };
    }
}
