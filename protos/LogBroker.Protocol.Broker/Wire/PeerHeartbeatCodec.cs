using System.Buffers;

namespace LogBroker.Protocol;

/// <summary>A <c>Heartbeat</c> between nodes; fields as in peer.proto. Nothing is checked but that it parses.</summary>
/// <remarks>EchoBoot and EchoSequence echo the receiver's last heartbeat.</remarks>
public readonly record struct PeerHeartbeat(
    long Sequence, Guid EchoBoot, long EchoSequence, ulong LeadershipsDigest, int LeadershipsCount, bool IsLeaving)
{
    /// <summary>The sender's data directory id.</summary>
    public Guid Disk { get; init; }

    /// <summary>The generation of that data directory.</summary>
    public long DiskGeneration { get; init; }

    /// <summary>The receiver's data directory id, as known to the sender.</summary>
    public Guid EchoDisk { get; init; }

    /// <summary>The generation of the receiver's data directory, as stored by the sender.</summary>
    public long EchoDiskGeneration { get; init; }

    /// <summary>True when the receiver's data directory is stale.</summary>
    public bool IsEchoDiskStale { get; init; }

    /// <summary>A digest over the replicas that are not in sync.</summary>
    public ulong LaggingDigest { get; init; }

    /// <summary>The sender's write health: 0 healthy, 1 recovering, 2 slow, 3 sick.</summary>
    public int Condition { get; init; }

    /// <summary>The clock of the sender's machine, in milliseconds since 1970-01-01.</summary>
    public long ClockMs { get; init; }

    /// <summary>The time that the sender has from a majority of the nodes, or 0.</summary>
    public long AgreedClockMs { get; init; }

    /// <summary>True while a preStop hook delays the sender's stop.</summary>
    public bool IsWaitingToStop { get; init; }

    /// <summary>The time by which the sender deletes, or 0.</summary>
    public long DeletionClockMs { get; init; }
}

/// <summary>A manual codec for <c>Heartbeat</c> frames: the same bytes as the generated one. Pure and thread-safe.</summary>
public static class PeerHeartbeatCodec
{
    private const int SequenceField = 1;
    private const int EchoBootIdField = 2;
    private const int EchoSequenceField = 3;
    private const int LeadershipsDigestField = 4;
    private const int LeadershipsCountField = 5;
    private const int LeavingField = 6;
    private const int DiskIdField = 7;
    private const int DiskGenerationField = 8;
    private const int EchoDiskIdField = 9;
    private const int EchoDiskGenerationField = 10;
    private const int EchoDiskStaleField = 11;
    private const int LaggingDigestField = 12;
    private const int ConditionField = 13;
    private const int ClockField = 14;
    private const int AgreedClockField = 15;
    private const int WaitingToStopField = 16;
    private const int DeletionClockField = 17;
    private const int FlagBytes = 2;

    /// <summary>From field 16 on, a tag takes two bytes.</summary>
    private const int LongTagExtraBytes = 1;

    /// <summary>Bytes of the whole frame.</summary>
    public static int SizeOf(in PeerHeartbeat heartbeat) => PeerFrameCodec.SizeOf(BodyBytes(heartbeat));

    /// <summary>Writes the whole frame into exactly <see cref="SizeOf"/> bytes.</summary>
    public static void Write(in PeerHeartbeat heartbeat, Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.Length((int)PeerFrameKind.Heartbeat, BodyBytes(heartbeat));
        writer.Field(SequenceField, heartbeat.Sequence);
        writer.Field(EchoBootIdField, heartbeat.EchoBoot);
        writer.Field(EchoSequenceField, heartbeat.EchoSequence);
        writer.Field(LeadershipsDigestField, (long)heartbeat.LeadershipsDigest);
        writer.Field(LeadershipsCountField, heartbeat.LeadershipsCount);
        writer.Field(LeavingField, heartbeat.IsLeaving ? 1 : 0);
        writer.Field(DiskIdField, heartbeat.Disk);
        writer.Field(DiskGenerationField, heartbeat.DiskGeneration);
        writer.Field(EchoDiskIdField, heartbeat.EchoDisk);
        writer.Field(EchoDiskGenerationField, heartbeat.EchoDiskGeneration);
        writer.Field(EchoDiskStaleField, heartbeat.IsEchoDiskStale ? 1 : 0);
        writer.Field(LaggingDigestField, (long)heartbeat.LaggingDigest);
        writer.Field(ConditionField, heartbeat.Condition);
        writer.Field(ClockField, heartbeat.ClockMs);
        writer.Field(AgreedClockField, heartbeat.AgreedClockMs);
        writer.Field(WaitingToStopField, heartbeat.IsWaitingToStop ? 1 : 0);
        writer.Field(DeletionClockField, heartbeat.DeletionClockMs);
        Invariant.Require(writer.Written == destination.Length);
    }

    /// <summary>Parses a frame's body; false when the bytes are malformed.</summary>
    public static bool TryParse(in ReadOnlySequence<byte> body, out PeerHeartbeat heartbeat)
    {
        long sequence = 0;
        Guid echoBoot = Guid.Empty;
        long echoSequence = 0;
        ulong ledDigest = 0;
        int ledCount = 0;
        bool isLeaving = false;
        Guid directoryId = Guid.Empty;
        long directoryGeneration = 0;
        Guid receiverDirectoryId = Guid.Empty;
        long receiverGeneration = 0;
        bool isReceiverStale = false;
        ulong laggingDigest = 0;
        int condition = 0;
        long clockMs = 0;
        long agreedClockMs = 0;
        bool isWaitingToStop = false;
        long deletionClockMs = 0;
        var reader = new WireReader(body);
        bool isValid = true;
        while (isValid && !reader.IsAtEnd)
        {
            isValid = reader.TryReadTag(out uint tag) && tag switch
            {
                SequenceField << 3 => reader.TryReadInt64(out sequence),
                (EchoBootIdField << 3) | WireFormat.LengthDelimited => reader.TryReadId(out echoBoot),
                EchoSequenceField << 3 => reader.TryReadInt64(out echoSequence),
                LeadershipsDigestField << 3 => reader.TryReadVarint(out ledDigest),
                LeadershipsCountField << 3 => reader.TryReadInt32(out ledCount),
                LeavingField << 3 => reader.TryReadBool(out isLeaving),
                (DiskIdField << 3) | WireFormat.LengthDelimited => reader.TryReadId(out directoryId),
                DiskGenerationField << 3 => reader.TryReadInt64(out directoryGeneration),
                (EchoDiskIdField << 3) | WireFormat.LengthDelimited => reader.TryReadId(out receiverDirectoryId),
                EchoDiskGenerationField << 3 => reader.TryReadInt64(out receiverGeneration),
                EchoDiskStaleField << 3 => reader.TryReadBool(out isReceiverStale),
                LaggingDigestField << 3 => reader.TryReadVarint(out laggingDigest),
                ConditionField << 3 => reader.TryReadInt32(out condition),
                ClockField << 3 => reader.TryReadInt64(out clockMs),
                AgreedClockField << 3 => reader.TryReadInt64(out agreedClockMs),
                WaitingToStopField << 3 => reader.TryReadBool(out isWaitingToStop),
                DeletionClockField << 3 => reader.TryReadInt64(out deletionClockMs),
                _ => reader.TrySkip(tag),
            };
        }

        heartbeat = new PeerHeartbeat(sequence, echoBoot, echoSequence, ledDigest, ledCount, isLeaving)
        {
            Disk = directoryId,
            DiskGeneration = directoryGeneration,
            EchoDisk = receiverDirectoryId,
            EchoDiskGeneration = receiverGeneration,
            IsEchoDiskStale = isReceiverStale,
            LaggingDigest = laggingDigest,
            Condition = condition,
            ClockMs = clockMs,
            AgreedClockMs = agreedClockMs,
            IsWaitingToStop = isWaitingToStop,
            DeletionClockMs = deletionClockMs,
        };
        return isValid;
    }

    private static int BodyBytes(in PeerHeartbeat heartbeat) =>
        WireFormat.FieldSize(heartbeat.Sequence)
        + PeerIds.Size(heartbeat.EchoBoot)
        + WireFormat.FieldSize(heartbeat.EchoSequence)
        + WireFormat.FieldSize(heartbeat.LeadershipsDigest)
        + WireFormat.FieldSize(heartbeat.LeadershipsCount)
        + (heartbeat.IsLeaving ? FlagBytes : 0)
        + PeerIds.Size(heartbeat.Disk)
        + WireFormat.FieldSize(heartbeat.DiskGeneration)
        + PeerIds.Size(heartbeat.EchoDisk)
        + WireFormat.FieldSize(heartbeat.EchoDiskGeneration)
        + (heartbeat.IsEchoDiskStale ? FlagBytes : 0)
        + WireFormat.FieldSize(heartbeat.LaggingDigest)
        + WireFormat.FieldSize(heartbeat.Condition)
        + WireFormat.FieldSize(heartbeat.ClockMs)
        + WireFormat.FieldSize(heartbeat.AgreedClockMs)
        + (heartbeat.IsWaitingToStop ? FlagBytes + LongTagExtraBytes : 0)
        + (heartbeat.DeletionClockMs != 0 ? WireFormat.FieldSize(heartbeat.DeletionClockMs) + LongTagExtraBytes : 0);
}
