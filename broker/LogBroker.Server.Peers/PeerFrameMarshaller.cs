using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Server.Listeners;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Server.Peers;

/// <summary>
/// Serializes and parses peer frames. The leader copies log entries from the log slice into the fetch response, and a follower appends
/// them from the array that received them. Malformed bytes only ever cause a <see cref="PeerViolation"/>. The frame kinds are named
/// after the messages in protos/logbroker/peer/v1/peer.proto, which describes them. Thread-safe.
/// </summary>
internal sealed class PeerFrameMarshaller : Marshaller<PeerFrame>
{
    /// <summary>Called when a message's log entries cannot be read. The frame is then flagged, and the receiver drops it.</summary>
    public Action<PartitionMessage, Exception>? EntriesUnreadable { get; init; }

    /// <summary>Counts the buffers of large log entries until they are returned.</summary>
    public ReceiveBudget Received { get; init; } = new(long.MaxValue);

    public override bool TakesBody => true;

    /// <summary>Most frames have no log entries, and need no buffer.</summary>
    public override int TakenBytesMin => 8 * 1024;

    /// <summary>Unlike .NET's shared pool, this one keeps only as many idle bytes as the node's memory allows.</summary>
    public override ArrayPool<byte> ResponseBuffers => PinnedBufferPool.Shared;

    public override int GetSize(PeerFrame frame) => frame.Kind switch
    {
        PeerFrameKind.Fetch => PeerFetchCodec.SizeOf(FetchOf(frame)),
        PeerFrameKind.FetchResponse => PeerFetchResponseCodec.SizeOf(ResponseOf(frame), frame.EntryBytes),
        PeerFrameKind.Heartbeat => PeerHeartbeatCodec.SizeOf(HeartbeatOf(frame)),
        _ => PeerFrameCodec.SizeOf(frame.Kind, frame.Body!.CalculateSize()),
    };

    public override void Serialize(PeerFrame frame, IBufferWriter<byte> output)
    {
        if (frame.EntryBytes == 0)
        {
            WriteWithoutEntries(frame, output);
            return;
        }

        var message = (PartitionMessage)frame.Message!;
        WriteResponseHead(frame, output);
        SliceWriting.Write(message.Entries!, output);
        WriteResponseTail(frame, isIntact: true, output);
    }

    public override ValueTask SerializeAsync(PeerFrame frame, PipeWriter output, CancellationToken cancellationToken)
    {
        if (frame.EntryBytes > 0)
        {
            return WriteWithEntriesAsync(frame, output, cancellationToken);
        }

        WriteWithoutEntries(frame, output);
        return ValueTask.CompletedTask;
    }

    public override PeerFrame Deserialize(in ReadOnlySequence<byte> body) => Read(body, owner: null);

    public override PeerFrame DeserializeTaken(byte[] pooled, int start, int length)
    {
        Action<int>? onReturned = null;
        if (length > ClusterSettings.SmallEntriesBytesMax)
        {
            Received.Add(pooled.Length);
            onReturned = Received.Return;
        }

        SharedBuffer owner = SharedBuffer.Adopt(pooled, onReturned);
        try
        {
            return Read(new ReadOnlySequence<byte>(pooled, start, length), owner);
        }
        finally
        {
            owner.Release();
        }
    }

    public override void Release(PeerFrame frame) => frame.Release();

    private static PeerFrame Read(in ReadOnlySequence<byte> body, SharedBuffer? owner)
    {
        if (!PeerFrameCodec.TryOpen(body, out var kind, out var member))
        {
            throw PeerViolation.Create($"{body.Length} bytes that are not a frame, or a frame of an unknown kind");
        }

        return kind switch
        {
            PeerFrameKind.Fetch => new PeerFrame(kind, ReadFetch(member), null),
            PeerFrameKind.FetchResponse => new PeerFrame(kind, ReadResponse(member, owner), null),
            PeerFrameKind.Heartbeat => new PeerFrame(kind, ReadHeartbeat(member), null),
            PeerFrameKind.Hello => new PeerFrame(kind, null, Parse(Wire.Hello.Parser, member)),
            PeerFrameKind.Challenge => new PeerFrame(kind, null, Parse(Wire.Challenge.Parser, member)),
            PeerFrameKind.Proof => new PeerFrame(kind, null, Parse(Wire.Proof.Parser, member)),
            PeerFrameKind.HandshakeData => new PeerFrame(kind, null, Parse(Wire.HandshakeData.Parser, member)),
            PeerFrameKind.Accepted => new PeerFrame(kind, null, Parse(Wire.Accepted.Parser, member)),
            PeerFrameKind.ClusterJoined => new PeerFrame(kind, null, Parse(Wire.ClusterJoined.Parser, member)),
            PeerFrameKind.Replica => Translate(kind, Parse(Wire.Replica.Parser, member)),
            PeerFrameKind.Leaderships => Translate(kind, Parse(Wire.Leaderships.Parser, member)),
            PeerFrameKind.LeadershipsRequest => Translate(kind, Parse(Wire.LeadershipsRequest.Parser, member)),
            PeerFrameKind.BootstrapRequest => Translate(kind, Parse(Wire.BootstrapRequest.Parser, member)),
            PeerFrameKind.BootstrapResponse => Translate(kind, Parse(Wire.BootstrapResponse.Parser, member)),
            PeerFrameKind.OffsetsTopicRequest => Translate(kind, Parse(Wire.OffsetsTopicRequest.Parser, member)),
            PeerFrameKind.PartitionOffsetsResponse => Translate(kind, Parse(Wire.PartitionOffsetsResponse.Parser, member)),
            PeerFrameKind.FeatureRequest => Translate(kind, Parse(Wire.FeatureRequest.Parser, member)),
            PeerFrameKind.ForwardedResponse => Translate(kind, Parse(Wire.ForwardedResponse.Parser, member)),
            PeerFrameKind.ClusterOffered => Translate(kind, Parse(Wire.ClusterOffered.Parser, member)),
            PeerFrameKind.MemberList => Translate(kind, Parse(Wire.MemberList.Parser, member)),
            PeerFrameKind.VotersReport => Translate(kind, Parse(Wire.VotersReport.Parser, member)),
            PeerFrameKind.LoadsRequest => Translate(kind, Parse(Wire.LoadsRequest.Parser, member)),
            PeerFrameKind.LoadsResponse => Translate(kind, Parse(Wire.LoadsResponse.Parser, member)),
            PeerFrameKind.RecoveryReport => Translate(kind, Parse(Wire.RecoveryReport.Parser, member)),
            PeerFrameKind.RecoveryDecision => Translate(kind, Parse(Wire.RecoveryDecision.Parser, member)),
            PeerFrameKind.Transaction => Translate(kind, Parse(Wire.TransactionFrame.Parser, member)),
            PeerFrameKind.TransactionsTopic => Translate(kind, Parse(Wire.TransactionsTopicFrame.Parser, member)),
            PeerFrameKind.Compaction => Translate(kind, Parse(Wire.CompactionFrame.Parser, member)),
            PeerFrameKind.Queue => Translate(kind, Parse(Wire.QueueFrame.Parser, member)),
            PeerFrameKind.MetadataApplied => Translate(kind, Parse(Wire.MetadataAppliedFrame.Parser, member)),
            PeerFrameKind.ReplicaStates => Translate(kind, Parse(Wire.ReplicaStatesFrame.Parser, member)),
            PeerFrameKind.CopiesRequest => Translate(kind, Parse(Wire.CopiesRequest.Parser, member)),
            PeerFrameKind.CopiesResponse => Translate(kind, Parse(Wire.CopiesResponse.Parser, member)),
            PeerFrameKind.MetadataEnd => Translate(kind, Parse(Wire.MetadataEndFrame.Parser, member)),
            PeerFrameKind.Registry => Translate(kind, Parse(Wire.RegistryFrame.Parser, member)),
            PeerFrameKind.Archive => Translate(kind, Parse(Wire.PartitionsArchived.Parser, member)),
            _ => Translate(kind, Parse(Wire.Registration.Parser, member)),
        };
    }

    private static void WriteWithoutEntries(PeerFrame frame, IBufferWriter<byte> output)
    {
        switch (frame.Kind)
        {
            case PeerFrameKind.Fetch:
                var fetch = FetchOf(frame);
                int fetchBytes = PeerFetchCodec.SizeOf(fetch);
                PeerFetchCodec.Write(fetch, output.GetSpan(fetchBytes)[..fetchBytes]);
                output.Advance(fetchBytes);
                break;
            case PeerFrameKind.FetchResponse:
                WriteResponseHead(frame, output);
                WriteResponseEnd(frame, output);
                break;
            case PeerFrameKind.Heartbeat:
                var heartbeat = HeartbeatOf(frame);
                int heartbeatBytes = PeerHeartbeatCodec.SizeOf(heartbeat);
                PeerHeartbeatCodec.Write(heartbeat, output.GetSpan(heartbeatBytes)[..heartbeatBytes]);
                output.Advance(heartbeatBytes);
                break;
            default:
                int bodyBytes = frame.Body!.CalculateSize();
                int headBytes = PeerFrameCodec.HeadBytes(frame.Kind, bodyBytes);
                PeerFrameCodec.WriteHead(frame.Kind, bodyBytes, output.GetSpan(headBytes)[..headBytes]);
                output.Advance(headBytes);
                frame.Body!.WriteTo(output);
                break;
        }
    }

    /// <summary>
    /// Writes a fetch response with log entries. The frame's size is sent before the entries are read, so if the read fails, the rest is
    /// padded with zeros and the frame's tail marks it as damaged. A bad sector then costs one response, not the connection that all
    /// partitions share.
    /// </summary>
    private async ValueTask WriteWithEntriesAsync(PeerFrame frame, PipeWriter output, CancellationToken cancellationToken)
    {
        var message = (PartitionMessage)frame.Message!;
        WriteResponseHead(frame, output);
        bool isIntact = true;
        for (int at = 0; at < message.Entries!.Length;)
        {
            await SliceWriting.FlushIfFullAsync(output, cancellationToken);
            try
            {
                at += isIntact ? SliceWriting.WriteChunk(message.Entries, at, output) : WriteZeros(message.Entries.Length - at, output);
            }
            catch (IOException e)
            {
                isIntact = false;
                EntriesUnreadable?.Invoke(message, e);
            }
        }

        WriteResponseTail(frame, isIntact, output);
    }

    private static int WriteZeros(int bytes, IBufferWriter<byte> output)
    {
        int count = Math.Min(SliceWriting.ChunkBytesMax, bytes);
        output.GetSpan(count)[..count].Clear();
        output.Advance(count);
        return count;
    }

    private static void WriteResponseHead(PeerFrame frame, IBufferWriter<byte> output)
    {
        var response = ResponseOf(frame);
        int bytes = PeerFetchResponseCodec.HeadBytes(response, frame.EntryBytes);
        PeerFetchResponseCodec.WriteHead(response, frame.EntryBytes, output.GetSpan(bytes)[..bytes]);
        output.Advance(bytes);
    }

    private static void WriteResponseTail(PeerFrame frame, bool isIntact, IBufferWriter<byte> output)
    {
        int bytes = PeerFetchResponseCodec.TailBytes(frame.EntryBytes);
        PeerFetchResponseCodec.WriteTail(isIntact, output.GetSpan(bytes)[..bytes]);
        output.Advance(bytes);
        WriteResponseEnd(frame, output);
    }

    private static void WriteResponseEnd(PeerFrame frame, IBufferWriter<byte> output)
    {
        var message = (PartitionMessage)frame.Message!;
        var result = (FetchResult)message.Message;
        if (result.TargetVoters is not null || result.ConfirmedRepetition != 0 || message.AppendedByMs != 0)
        {
            var response = ResponseOf(frame);
            int bytes = PeerFetchResponseCodec.EndBytes(response);
            PeerFetchResponseCodec.WriteEnd(response, output.GetSpan(bytes)[..bytes]);
            output.Advance(bytes);
        }
    }

    private static PeerFrame Translate(PeerFrameKind kind, IMessage body) => new(kind, PeerTranslation.ToMessage(body), null);

    private static T Parse<T>(MessageParser<T> parser, in ReadOnlySequence<byte> body)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseFrom(body);
        }
        catch (InvalidProtocolBufferException)
        {
            throw PeerViolation.Create($"{body.Length} bytes that are not a valid {typeof(T).Name}");
        }
    }

    private static PeerFetch FetchOf(PeerFrame frame)
    {
        var message = (PartitionMessage)frame.Message!;
        var fetch = (FetchRequest)message.Message;
        return new PeerFetch(
            message.Partition, message.Directory, fetch.Epoch, fetch.Appended, fetch.Durable, fetch.HighWatermark,
            fetch.SeenLeadershipCheck,
            fetch.HasVotingRights, fetch.WantsEntries, fetch.LogStart)
        {
            ReassignmentId = fetch.ReassignmentId,
            AcceptsDeferredWatermark = fetch.AcceptsDeferredWatermark,
            Repetition = fetch.Repetition,
        };
    }

    private static PeerFetchResponse ResponseOf(PeerFrame frame)
    {
        var message = (PartitionMessage)frame.Message!;
        var result = (FetchResult)message.Message;
        return new PeerFetchResponse(
            message.Partition, message.Directory, result.Epoch, (Wire.FetchResponse.Types.Outcome)result.Outcome, result.RequestedPosition,
            result.RequesterDirectory, result.Target, result.LeadershipCheck, result.HighWatermark, result.LogStart, result.Leader,
            result.GrantsVotingRights)
        {
            AppendedMs = message.AppendedMs,
            AppendedByMs = message.AppendedByMs,
            TargetVoters = BytesOf(result.TargetVoters),
            ConfirmedRepetition = result.ConfirmedRepetition,
        };
    }

    private static byte[]? BytesOf(VoterSets? voters)
    {
        if (voters is null)
        {
            return null;
        }

        var bytes = new byte[voters.Length];
        voters.WriteTo(bytes);
        return bytes;
    }

    private static PeerHeartbeat HeartbeatOf(PeerFrame frame)
    {
        var heartbeat = (Heartbeat)frame.Message!;
        return new PeerHeartbeat(
            heartbeat.Sequence, heartbeat.EchoBoot.Value, heartbeat.EchoSequence, heartbeat.LeadershipsDigest, heartbeat.LeadershipsCount,
            heartbeat.IsLeaving)
        {
            Disk = heartbeat.Disk.Directory.Value,
            DiskGeneration = heartbeat.Disk.Generation,
            EchoDisk = heartbeat.EchoDisk.Disk.Directory.Value,
            EchoDiskGeneration = heartbeat.EchoDisk.Disk.Generation,
            IsEchoDiskStale = heartbeat.EchoDisk.IsStale,
            Condition = (int)heartbeat.Condition,
            ClockMs = heartbeat.Clocks.OwnMs,
            AgreedClockMs = heartbeat.Clocks.AgreedMs,
            DeletionClockMs = heartbeat.Clocks.DeletionMs,
            IsWaitingToStop = heartbeat.IsWaitingToStop,
            LaggingDigest = heartbeat.LaggingDigest,
        };
    }

    private static PartitionMessage ReadFetch(in ReadOnlySequence<byte> body)
    {
        if (!PeerFetchCodec.TryParse(body, out var fetch))
        {
            throw PeerViolation.Create($"{body.Length} bytes that are not a valid Fetch");
        }

        return new PartitionMessage(PeerChecks.Partition(fetch.Partition), fetch.Directory, new FetchRequest(
            PeerChecks.Epoch(fetch.Epoch.Value),
            PeerChecks.Position(fetch.Appended),
            PeerChecks.Position(fetch.Durable),
            PeerChecks.Offset(fetch.HighWatermark),
            PeerChecks.NonNegative(fetch.SeenLeadershipCheck, "seen_leadership_check"),
            fetch.HasVotingRights,
            fetch.WantsEntries,
            PeerChecks.Offset(fetch.LogStart))
        {
            ReassignmentId = PeerChecks.ReassignmentId(fetch.ReassignmentId),
            AcceptsDeferredWatermark = fetch.AcceptsDeferredWatermark,
            Repetition = PeerChecks.NonNegative(fetch.Repetition, "repetition"),
        });
    }

    private static PartitionMessage? ReadResponse(in ReadOnlySequence<byte> body, SharedBuffer? owner)
    {
        if (!PeerFetchResponseCodec.TryParse(body, out var response, out var entries, out bool isIntact))
        {
            throw PeerViolation.Create($"{body.Length} bytes that are not a valid FetchResponse");
        }

        bool mayHaveEntries = (FetchOutcome)response.Outcome is FetchOutcome.Entries or FetchOutcome.Reset;
        if (!Enum.IsDefined((FetchOutcome)response.Outcome) || (!entries.IsEmpty && !mayHaveEntries))
        {
            throw PeerViolation.Create($"a FetchResponse of outcome {response.Outcome} with {entries.Length} bytes of log entries");
        }

        if (!VoterSets.TryReadOptional(response.TargetVoters.Span, out var voters))
        {
            throw PeerViolation.Create($"target_voters of {response.TargetVoters.Length} bytes that are not valid voter sets");
        }

        var message = new PartitionMessage(PeerChecks.Partition(response.Partition), response.Directory, new FetchResult(
            PeerChecks.Epoch(response.Epoch.Value),
            (FetchOutcome)response.Outcome,
            PeerChecks.Position(response.Echoed),
            response.RequesterDirectory,
            PeerChecks.Position(response.Target),
            PeerChecks.NonNegative(response.LeadershipCheck, "leadership_check"),
            PeerChecks.Offset(response.HighWatermark),
            PeerChecks.Offset(response.LogStart),
            response.GrantsVotingRights,
            PeerChecks.Node(response.Leader.Value))
        {
            TargetVoters = voters,
            ConfirmedRepetition = response.ConfirmedRepetition,
        });
        if (entries.IsEmpty)
        {
            return message;
        }

        if (!isIntact)
        {
            return null;
        }

        return message with
        {
            Received = owner?.BatchOf(entries) ?? BatchBuffer.CopyOf(entries),
            AppendedMs = Math.Max(0, response.AppendedMs),
            AppendedByMs = Math.Max(0, response.AppendedByMs),
        };
    }

    private static Heartbeat ReadHeartbeat(in ReadOnlySequence<byte> body)
    {
        if (!PeerHeartbeatCodec.TryParse(body, out var heartbeat))
        {
            throw PeerViolation.Create($"{body.Length} bytes that are not a valid Heartbeat");
        }

        return new Heartbeat(
            PeerChecks.NonNegative(heartbeat.Sequence, "sequence"),
            new BootId(heartbeat.EchoBoot),
            PeerChecks.NonNegative(heartbeat.EchoSequence, "echo_sequence"),
            heartbeat.LeadershipsDigest,
            (int)PeerChecks.NonNegative(heartbeat.LeadershipsCount, "leaderships_count"),
            heartbeat.IsLeaving)
        {
            Disk = new DiskGeneration(new DirectoryId(heartbeat.Disk), PeerChecks.NonNegative(heartbeat.DiskGeneration, "disk_generation")),
            EchoDisk = new StoredGeneration(
                new DiskGeneration(
                    new DirectoryId(heartbeat.EchoDisk), PeerChecks.NonNegative(heartbeat.EchoDiskGeneration, "echo_disk_generation")),
                heartbeat.IsEchoDiskStale),
            Condition = (NodeCondition)Math.Clamp(heartbeat.Condition, 0, (int)NodeCondition.Unhealthy),
            Clocks = new ClockReport(heartbeat.ClockMs, heartbeat.AgreedClockMs, heartbeat.DeletionClockMs),
            IsWaitingToStop = heartbeat.IsWaitingToStop,
            LaggingDigest = heartbeat.LaggingDigest,
        };
    }
}
