using System.Buffers;
using System.Text;

namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>A member of a group of the classic protocol, on a connection of its own.</summary>
internal sealed class ClassicMember(Scenario scenario, string group, string connection, string topic)
{
    private const int SessionMs = 30_000;

    /// <summary>Its id; empty before it has one.</summary>
    public string Id { get; set; } = "";

    public int Generation { get; set; } = -1;

    /// <summary>The instance id of a static member, or null.</summary>
    public string? InstanceId { get; init; }

    public string Protocol { get; init; } = "range";

    public string ProtocolType { get; init; } = "consumer";

    public int SessionTimeoutMs { get; init; } = SessionMs;

    /// <summary>What a consumer sends when it joins.</summary>
    private byte[] Subscription => Bytes(new ConsumerProtocolSubscription { Topics = [topic] });

    /// <summary>Joins the group. If the broker first assigns a member id, joins again with that id, as clients do.</summary>
    public async Task<JoinGroupResponse> JoinAsync(string what)
    {
        var response = await JoinOnceAsync(what);
        if ((KafkaError)response.ErrorCode == KafkaError.MemberIdRequired)
        {
            Id = response.MemberId;
            response = await JoinOnceAsync($"{what}, with its id");
        }

        if (response.ErrorCode == 0)
        {
            (Id, Generation) = (response.MemberId, response.GenerationId);
        }

        return response;
    }

    /// <summary>Sends one JoinGroup request.</summary>
    public Task<JoinGroupResponse> JoinOnceAsync(string what) => scenario.CallAsync<JoinGroupResponse>(
        what,
        new JoinGroupRequest
        {
            GroupId = group,
            MemberId = Id,
            GroupInstanceId = InstanceId,
            SessionTimeoutMs = SessionTimeoutMs,
            RebalanceTimeoutMs = SessionMs,
            ProtocolType = ProtocolType,
            Protocols = Protocol.Length == 0 ? [] : [new() { Name = Protocol, Metadata = Subscription }],
            Reason = "",
        },
        on: connection);

    /// <summary>Sends SyncGroup. The group's leader includes the assignments of all members.</summary>
    public Task<SyncGroupResponse> SyncAsync(string what, params (ClassicMember Member, string Assignment)[] assignments) =>
        SyncAsync(what, assignments.Select(a => (a.Member, Encoding.UTF8.GetBytes(a.Assignment))));

    /// <summary>Sends SyncGroup as the only member, with an assignment that a broker can read.</summary>
    public Task<SyncGroupResponse> TakeAsync(string what, int[] partitions, byte[]? userData = null)
    {
        var assignment = new ConsumerProtocolAssignment
        {
            AssignedPartitions = [new() { Topic = topic, Partitions = partitions }],
            UserData = userData,
        };
        return SyncAsync(what, [(this, Bytes(assignment))]);
    }

    private Task<SyncGroupResponse> SyncAsync(string what, IEnumerable<(ClassicMember Member, byte[] Assignment)> assignments) =>
        scenario.CallAsync<SyncGroupResponse>(
            what,
            new SyncGroupRequest
            {
                GroupId = group,
                MemberId = Id,
                GroupInstanceId = InstanceId,
                GenerationId = Generation,
                ProtocolType = ProtocolType,
                ProtocolName = Protocol,
                Assignments =
                [
                    .. assignments.Select(a => new SyncGroupRequest.SyncGroupRequestAssignment
                    {
                        MemberId = a.Member.Id,
                        Assignment = a.Assignment,
                    }),
                ],
            },
            on: connection);

    /// <summary>Sends a heartbeat. If an error is expected, repeats it until the error arrives.</summary>
    public Task<HeartbeatResponse> BeatAsync(string what, KafkaError error = KafkaError.None) => scenario.PollAsync<HeartbeatResponse>(
        what,
        new HeartbeatRequest { GroupId = group, MemberId = Id, GroupInstanceId = InstanceId, GenerationId = Generation },
        response => error == KafkaError.None || (KafkaError)response.ErrorCode == error,
        on: connection);

    public Task<LeaveGroupResponse> LeaveAsync(string what) => scenario.CallAsync<LeaveGroupResponse>(
        what,
        new LeaveGroupRequest { GroupId = group, MemberId = Id, Members = [new() { MemberId = Id, GroupInstanceId = InstanceId }] },
        on: connection);

    private static byte[] Bytes(IKafkaMessage message)
    {
        const short Version = 1;
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        writer.Int16(Version);
        message.Write(ref writer, Version);
        return bytes.WrittenSpan.ToArray();
    }
}
