using System.Buffers;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// A member of Kafka's classic protocol that a test drives. It has its own connection, because a pending join blocks later requests.
/// </summary>
internal sealed class ClassicClient(KafkaConnection kafka, string group) : IAsyncDisposable
{
    public string Id { get; set; } = "";

    public string? InstanceId { get; init; }

    public int Generation { get; set; } = -1;

    public string ProtocolType { get; init; } = "consumer";

    /// <summary>The protocols that it supports, in order of preference.</summary>
    public string[] Protocols { get; init; } = ["range"];

    public int SessionTimeoutMs { get; init; } = 10_000;

    /// <summary>Its subscription, for assignment by the broker. Null if only other members read its metadata.</summary>
    public string? Topic { get; init; }

    /// <summary>Sends one JoinGroup request, and updates the member from the response.</summary>
    public async Task<JoinGroupResponse> SendJoinAsync(short version = 9)
    {
        var request = new JoinGroupRequest
        {
            GroupId = group,
            SessionTimeoutMs = SessionTimeoutMs,
            RebalanceTimeoutMs = 30_000,
            MemberId = Id,
            GroupInstanceId = InstanceId,
            ProtocolType = ProtocolType,
            Protocols = [.. Protocols.Select(p => new JoinGroupRequest.JoinGroupRequestProtocol { Name = p, Metadata = JoinMetadata(p) })],
        };
        JoinGroupResponse joined = await kafka.RequestAsync<JoinGroupResponse>(request, version);
        Id = joined.MemberId.Length > 0 ? joined.MemberId : Id;
        Generation = joined.GenerationId;
        return joined;
    }

    /// <summary>Joins as real clients do: gets a member id first, and then joins with it.</summary>
    public async Task<JoinGroupResponse> JoinAsync()
    {
        JoinGroupResponse joined = await SendJoinAsync();
        return (KafkaError)joined.ErrorCode == KafkaError.MemberIdRequired ? await SendJoinAsync() : joined;
    }

    public async Task<SyncGroupResponse> SyncAsync(params (ClassicClient Member, byte[] Assignment)[] all)
    {
        var request = new SyncGroupRequest
        {
            GroupId = group,
            GenerationId = Generation,
            MemberId = Id,
            GroupInstanceId = InstanceId,
            ProtocolType = ProtocolType,
            ProtocolName = Protocols[0],
            Assignments = [.. all.Select(a => new SyncGroupRequest.SyncGroupRequestAssignment
            {
                MemberId = a.Member.Id,
                Assignment = a.Assignment,
            })],
        };
        return await kafka.RequestAsync<SyncGroupResponse>(request, version: 5);
    }

    /// <summary>The partitions of its topic that the broker assigned to it.</summary>
    public async Task<int[]> PartitionsAsync()
    {
        var reader = new KafkaReader(new ReadOnlySequence<byte>((await SyncAsync()).Assignment));
        short version = reader.Int16();
        return [.. ConsumerProtocolAssignment.Read(ref reader, version).AssignedPartitions.SelectMany(t => t.Partitions)];
    }

    public async Task<KafkaError> BeatAsync()
    {
        var request = new HeartbeatRequest { GroupId = group, GenerationId = Generation, MemberId = Id, GroupInstanceId = InstanceId };
        return (KafkaError)(await kafka.RequestAsync<HeartbeatResponse>(request, version: 4)).ErrorCode;
    }

    /// <summary>Heartbeats until the group rebalances.</summary>
    public Task UntilRebalanceAsync() => Wait.UntilAsync(async () => await BeatAsync() == KafkaError.RebalanceInProgress);

    public async Task<KafkaError> LeaveAsync()
    {
        var request = new LeaveGroupRequest
        {
            GroupId = group,
            Members = [new LeaveGroupRequest.MemberIdentity { MemberId = Id, GroupInstanceId = InstanceId }],
        };
        LeaveGroupResponse left = await kafka.RequestAsync<LeaveGroupResponse>(request, version: 5);
        return (KafkaError)(left.ErrorCode != 0 ? left.ErrorCode : left.Members.Single().ErrorCode);
    }

    /// <summary>The member's metadata for a protocol: just the protocol's name, because these tests do not parse it.</summary>
    public static byte[] MetadataOf(string protocol) => System.Text.Encoding.UTF8.GetBytes(protocol);

    public ValueTask DisposeAsync() => kafka.DisposeAsync();

    private byte[] JoinMetadata(string protocol)
    {
        if (Topic is null)
        {
            return MetadataOf(protocol);
        }

        const short Version = 1;
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        writer.Int16(Version);
        new ConsumerProtocolSubscription { Topics = [Topic] }.Write(ref writer, Version);
        return bytes.WrittenSpan.ToArray();
    }
}
