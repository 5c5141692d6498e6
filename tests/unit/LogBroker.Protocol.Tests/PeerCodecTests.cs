using System.Buffers;
using FsCheck;
using FsCheck.Fluent;
using Google.Protobuf;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Protocol.Tests;

/// <summary>The hand-written codecs for peer frames match the generated ones: they write the same bytes and read the same fields.</summary>
public sealed class PeerCodecTests
{
    private const int Runs = 500;

    private static readonly Gen<Guid> Ids =
        Gen.Frequency((1, Gen.Constant(Guid.Empty)), (5, Gen.Choose(0, int.MaxValue).Select(seed => IdOf(seed))));

    private static readonly Gen<PartitionId> Partitions =
        from topic in Ids
        from index in Samples.Ints
        select new PartitionId(new TopicId(topic), index);

    private static readonly Gen<LogPosition> Positions =
        from epoch in Samples.Ints
        from offset in Samples.Longs
        select new LogPosition(new Epoch(epoch), new Offset(offset));

    private static readonly Gen<bool> Flags = Gen.Elements(false, true);

    private static readonly Gen<PeerFetch> Fetches =
        from partition in Partitions
        from directory in Ids
        from epoch in Samples.Ints
        from appended in Positions
        from durable in Positions
        from watermark in Samples.Longs
        from round in Samples.Longs
        from readmitted in Flags
        from wants in Flags
        from start in Samples.Longs
        from madeFor in Samples.Longs
        from patient in Flags
        from repetition in Samples.Longs
        select new PeerFetch(
            partition, new DirectoryId(directory), new Epoch(epoch), appended, durable, new Offset(watermark), round, readmitted, wants,
            new Offset(start))
        {
            ReassignmentId = madeFor,
            AcceptsDeferredWatermark = patient,
            Repetition = repetition,
        };

    private static readonly Gen<PeerFetchResponse> FetchResponses =
        from partition in Partitions
        from directory in Ids
        from epoch in Samples.Ints
        from outcome in Samples.Ints
        from echoed in Positions
        from requester in Ids
        from target in Positions
        from round in Samples.Longs
        from watermark in Samples.Longs
        from start in Samples.Longs
        from leader in Samples.Ints
        from readmit in Flags
        from appended in Samples.Longs
        from lists in Samples.Bytes
        from confirmed in Samples.Longs
        from appendedBy in Samples.Longs
        select new PeerFetchResponse(
            partition, new DirectoryId(directory), new Epoch(epoch), (Wire.FetchResponse.Types.Outcome)outcome, echoed,
            new DirectoryId(requester), target, round, new Offset(watermark), new Offset(start), new NodeId(leader), readmit)
        {
            AppendedMs = appended,
            TargetVoters = lists,
            ConfirmedRepetition = confirmed,
            AppendedByMs = appendedBy,
        };

    private static readonly Gen<PeerHeartbeat> Heartbeats =
        from sequence in Samples.Longs
        from boot in Ids
        from echo in Samples.Longs
        from digest in Samples.Longs
        from count in Samples.Ints
        from leaving in Flags
        from disk in Ids
        from age in Samples.Longs
        from noted in Ids
        from notedAge in Samples.Longs
        from old in Flags
        from lagging in Samples.Longs
        from waiting in Flags
        select new PeerHeartbeat(sequence, boot, echo, unchecked((ulong)digest), count, leaving)
        {
            Disk = disk,
            DiskGeneration = age,
            EchoDisk = noted,
            EchoDiskGeneration = notedAge,
            IsEchoDiskStale = old,
            LaggingDigest = unchecked((ulong)lagging),
            ClockMs = lagging,
            AgreedClockMs = lagging / 2,
            DeletionClockMs = lagging / 3,
            Condition = (int)(lagging & 3),
            IsWaitingToStop = waiting,
        };

    [Fact]
    public void Fetches_are_written_and_read_as_the_generated_codec_does() =>
        Samples.Holds(Fetches, fetch =>
        {
            var bytes = new byte[PeerFetchCodec.SizeOf(fetch)];
            PeerFetchCodec.Write(fetch, bytes);
            return bytes.SequenceEqual(new Wire.PeerFrame { Fetch = Generated(fetch) }.ToByteArray())
                && PeerFrameCodec.TryOpen(Split(bytes), out PeerFrameKind kind, out ReadOnlySequence<byte> body)
                && kind == PeerFrameKind.Fetch
                && PeerFetchCodec.TryParse(body, out PeerFetch read)
                && read == fetch;
        }).Check(Runs);

    [Fact]
    public void Fetch_responses_are_written_and_read_as_the_generated_codec_does() =>
        Samples.Holds(FetchResponses.SelectMany(a => Samples.Bytes.Select(b => (Answer: a, Items: b))), sample =>
        {
            (PeerFetchResponse response, byte[] items) = sample;
            bool isIntact = items.Length % 2 == 0;
            byte[] bytes = Written(response, items, isIntact);
            return bytes.SequenceEqual(new Wire.PeerFrame { FetchResponse = Generated(response, items, isIntact) }.ToByteArray())
                && PeerFrameCodec.TryOpen(Split(bytes), out PeerFrameKind kind, out ReadOnlySequence<byte> body)
                && kind == PeerFrameKind.FetchResponse
                && PeerFetchResponseCodec.TryParse(
                    body, out PeerFetchResponse read, out ReadOnlySequence<byte> readEntries, out bool readIntact)
                && read with { TargetVoters = response.TargetVoters } == response
                && read.TargetVoters.Span.SequenceEqual(response.TargetVoters.Span)
                && readEntries.ToArray().SequenceEqual(items)
                && readIntact == (isIntact && items.Length > 0);
        }).Check(Runs);

    [Fact]
    public void Heartbeats_are_written_and_read_as_the_generated_codec_does() =>
        Samples.Holds(Heartbeats, heartbeat =>
        {
            var bytes = new byte[PeerHeartbeatCodec.SizeOf(heartbeat)];
            PeerHeartbeatCodec.Write(heartbeat, bytes);
            return bytes.SequenceEqual(new Wire.PeerFrame { Heartbeat = Generated(heartbeat) }.ToByteArray())
                && PeerFrameCodec.TryOpen(Split(bytes), out PeerFrameKind kind, out ReadOnlySequence<byte> body)
                && kind == PeerFrameKind.Heartbeat
                && PeerHeartbeatCodec.TryParse(body, out PeerHeartbeat read)
                && read == heartbeat;
        }).Check(Runs);

    [Fact]
    public void Members_of_any_fields_are_read_as_the_generated_codec_does() =>
        Samples.Holds(Samples.Fields, Agrees).Check(4 * Runs);

    [Fact]
    [Guarantee("Overload does not stop a broker")]
    public void Random_and_mutated_bytes_never_throw()
    {
        var random = new Random(23);
        byte[][] seeds =
        [
            .. Fetches.Sample(20).Select(f => Generated(f).ToByteArray()),
            .. FetchResponses.Sample(20).Select(a => Generated(a, [1, 2, 3], true).ToByteArray()),
            .. Heartbeats.Sample(20).Select(h => Generated(h).ToByteArray()),
        ];
        for (int i = 0; i < 8_000; i++)
        {
            byte[] bytes = Mutations.Of(seeds[random.Next(seeds.Length)], random);
            Assert.True(Agrees(bytes));
            PeerFrameCodec.TryOpen(Split(bytes), out _, out _);
        }
    }

    [Fact]
    public void A_frame_has_exactly_one_known_member()
    {
        byte[] one = new Wire.PeerFrame { LeadershipsRequest = new Wire.LeadershipsRequest() }.ToByteArray();
        Assert.True(PeerFrameCodec.TryOpen(new ReadOnlySequence<byte>(one), out PeerFrameKind kind, out _));
        Assert.Equal(PeerFrameKind.LeadershipsRequest, kind);
        int unknown = (((int)Enum.GetValues<PeerFrameKind>().Max() + 1) << 3) | 2;
        byte[][] bad = [[], [.. one, .. one], [.. one, 0], [(byte)(unknown | 0x80), (byte)(unknown >> 7), 0], [8, 1], one[..1]];
        Assert.All(bad, bytes => Assert.False(PeerFrameCodec.TryOpen(new ReadOnlySequence<byte>(bytes), out _, out _)));
        Assert.Equal(
            Enum.GetValues<PeerFrameKind>().Select(k => (int)k), Enum.GetValues<Wire.PeerFrame.FrameOneofCase>().Select(k => (int)k));
    }

    private static byte[] Written(in PeerFetchResponse response, byte[] items, bool isIntact)
    {
        var bytes = new byte[PeerFetchResponseCodec.SizeOf(response, items.Length)];
        int headBytes = PeerFetchResponseCodec.HeadBytes(response, items.Length);
        PeerFetchResponseCodec.WriteHead(response, items.Length, bytes.AsSpan(0, headBytes));
        items.CopyTo(bytes, headBytes);
        PeerFetchResponseCodec.WriteTail(isIntact, bytes.AsSpan(headBytes + items.Length, PeerFetchResponseCodec.TailBytes(items.Length)));
        PeerFetchResponseCodec.WriteEnd(response, bytes.AsSpan(bytes.Length - PeerFetchResponseCodec.EndBytes(response)));
        return bytes;
    }

    /// <summary>
    /// Input that both parsers accept gives the same fields. Ours refuses ids of a wrong size, and is less strict elsewhere.
    /// </summary>
    private static bool Agrees(byte[] bytes)
    {
        bool isFetch = PeerFetchCodec.TryParse(Split(bytes), out PeerFetch fetch);
        bool isResponse = PeerFetchResponseCodec.TryParse(
            Split(bytes), out PeerFetchResponse response, out ReadOnlySequence<byte> items, out bool isIntact);
        bool isHeartbeat = PeerHeartbeatCodec.TryParse(Split(bytes), out PeerHeartbeat heartbeat);
        return Same(isFetch, Parsed(Wire.Fetch.Parser, bytes), f => Equals(Normal(f), Generated(fetch)))
            && Same(isResponse, Parsed(Wire.FetchResponse.Parser, bytes), a =>
            {
                Wire.FetchResponse ours = Generated(response, items.ToArray(), isIntact);
                ours.ClearEntriesIntact();
                bool isSameFlag = isIntact == a.EntriesIntact;
                a.ClearEntriesIntact();
                return isSameFlag && Equals(Normal(a), ours);
            })
            && Same(isHeartbeat, Parsed(Wire.Heartbeat.Parser, bytes), h => Equals(Normal(h), Generated(heartbeat)));
    }

    private static bool Same<T>(bool isOurs, T? generated, Func<T, bool> isSame)
        where T : class => !isOurs || generated is null || isSame(generated);

    private static T? Parsed<T>(MessageParser<T> parser, byte[] bytes)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.WithDiscardUnknownFields(true).ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static Wire.Fetch Normal(Wire.Fetch f)
    {
        f.TopicId = Normal(f.TopicId);
        f.DirectoryId = Normal(f.DirectoryId);
        return f;
    }

    private static Wire.FetchResponse Normal(Wire.FetchResponse a)
    {
        a.TopicId = Normal(a.TopicId);
        a.DirectoryId = Normal(a.DirectoryId);
        a.RequesterDirectoryId = Normal(a.RequesterDirectoryId);
        return a;
    }

    private static Wire.Heartbeat Normal(Wire.Heartbeat h)
    {
        h.EchoBootId = Normal(h.EchoBootId);
        h.DiskId = Normal(h.DiskId);
        h.EchoDiskId = Normal(h.EchoDiskId);
        return h;
    }

    /// <summary>Sixteen zeros are an absent id.</summary>
    private static ByteString Normal(ByteString id) => id.All(b => b == 0) ? ByteString.Empty : id;

    private static Wire.Fetch Generated(PeerFetch f) => new()
    {
        TopicId = Bytes(f.Partition.Topic.Value),
        Partition = f.Partition.Index,
        DirectoryId = Bytes(f.Directory.Value),
        Epoch = f.Epoch.Value,
        AppendedEpoch = f.Appended.Epoch.Value,
        AppendedOffset = f.Appended.Offset.Value,
        DurableEpoch = f.Durable.Epoch.Value,
        DurableOffset = f.Durable.Offset.Value,
        HighWatermark = f.HighWatermark.Value,
        SeenLeadershipCheck = f.SeenLeadershipCheck,
        HasVotingRights = f.HasVotingRights,
        WantsEntries = f.WantsEntries,
        LogStart = f.LogStart.Value,
        ReassignmentId = unchecked(f.ReassignmentId + 1),
        AcceptsDeferredWatermark = f.AcceptsDeferredWatermark,
        Repetition = f.Repetition,
    };

    private static Wire.FetchResponse Generated(PeerFetchResponse a, byte[] items, bool isIntact)
    {
        var response = new Wire.FetchResponse
        {
            TopicId = Bytes(a.Partition.Topic.Value),
            Partition = a.Partition.Index,
            DirectoryId = Bytes(a.Directory.Value),
            Epoch = a.Epoch.Value,
            Outcome = a.Outcome,
            EchoedEpoch = a.Echoed.Epoch.Value,
            EchoedOffset = a.Echoed.Offset.Value,
            RequesterDirectoryId = Bytes(a.RequesterDirectory.Value),
            TargetEpoch = a.Target.Epoch.Value,
            TargetOffset = a.Target.Offset.Value,
            LeadershipCheck = a.LeadershipCheck,
            HighWatermark = a.HighWatermark.Value,
            LogStart = a.LogStart.Value,
            Leader = a.Leader.Value,
            AppendedMs = a.AppendedMs,
            GrantsVotingRights = a.GrantsVotingRights,
            Entries = ByteString.CopyFrom(items),
            TargetVoters = ByteString.CopyFrom(a.TargetVoters.Span),
            ConfirmedRepetition = a.ConfirmedRepetition,
            AppendedByMs = a.AppendedByMs,
        };
        if (items.Length > 0)
        {
            response.EntriesIntact = isIntact;
        }

        return response;
    }

    private static Wire.Heartbeat Generated(PeerHeartbeat h) => new()
    {
        Sequence = h.Sequence,
        EchoBootId = Bytes(h.EchoBoot),
        EchoSequence = h.EchoSequence,
        LeadershipsDigest = h.LeadershipsDigest,
        LeadershipsCount = h.LeadershipsCount,
        Leaving = h.IsLeaving,
        DiskId = Bytes(h.Disk),
        DiskGeneration = h.DiskGeneration,
        EchoDiskId = Bytes(h.EchoDisk),
        EchoDiskGeneration = h.EchoDiskGeneration,
        EchoDiskStale = h.IsEchoDiskStale,
        LaggingDigest = h.LaggingDigest,
        ClockMs = h.ClockMs,
        AgreedClockMs = h.AgreedClockMs,
        DeletionClockMs = h.DeletionClockMs,
        Condition = h.Condition,
        WaitingToStop = h.IsWaitingToStop,
    };

    private static ByteString Bytes(Guid id) => id == Guid.Empty ? ByteString.Empty : ByteString.CopyFrom(id.ToByteArray(bigEndian: true));

    private static Guid IdOf(int seed)
    {
        var bytes = new byte[16];
        new Random(seed).NextBytes(bytes);
        return new Guid(bytes);
    }

    private static ReadOnlySequence<byte> Split(byte[] bytes) =>
        Sequences.Split(bytes, [.. Enumerable.Range(1, Math.Max(0, (bytes.Length - 1) / 7)).Select(i => i * 7)]);
}
