using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// A Kafka client of the classic protocol. It joins, assigns partitions when it is the group leader, and consumes one topic.
/// </summary>
internal sealed class ClassicClient(IGroups groups, string group, string clientId, string topic = "t")
{
    public ClassicIdentity Identity { get; private set; } = new("", null);

    public int Generation { get; private set; } = -1;

    /// <summary>The name of its assignor.</summary>
    public string Protocol { get; init; } = "range";

    /// <summary>What it sends members with their partitions, when it leads the group.</summary>
    public byte[]? UserData { get; init; }

    /// <summary>The assigned partitions, in order.</summary>
    public int[] Holds { get; private set; } = [];

    /// <summary>Sends later requests to another node.</summary>
    public void ConnectTo(IGroups elsewhere) => groups = elsewhere;

    /// <summary>Joins as a client of version 4 or newer does, and fetches its assignment. Returns the last error code.</summary>
    public async Task<KafkaError> Join(int partitions)
    {
        ClassicJoinResponse joined;
        do
        {
            joined = await groups.Classic.Join(JoinRequest(), CancellationToken.None);
            Identity = Identity with { MemberId = joined.MemberId };
        }
        while (joined.Error == KafkaError.MemberIdRequired);
        if (joined.Error != KafkaError.None)
        {
            return joined.Error;
        }

        Generation = joined.Generation;
        (string, byte[])[] shares =
            [.. joined.Members.Select((m, i) => (m.Member.MemberId, Share(i, joined.Members.Count, partitions)))];
        ClassicSyncResponse synced = await groups.Classic.Sync(
            new ClassicSync(group, Identity, Generation, joined.ProtocolType, joined.Protocol, shares), CancellationToken.None);
        Holds = synced.Error != KafkaError.None ? [] :
            [.. ConsumerProtocol.AssignmentOf(synced.Assignment)!.AssignedPartitions.SelectMany(t => t.Partitions).Order()];
        return synced.Error;
    }

    public Task<KafkaError> Beat() => groups.Classic.Heartbeat(group, Identity, Generation, CancellationToken.None).AsTask();

    public async Task<KafkaError> Leave() => (await groups.Classic.Leave(group, [Identity], CancellationToken.None)).Members[0];

    public async Task<KafkaError> Commit(int partition, long offset, int? generation = null)
    {
        OffsetToStore[] offsets = [new OffsetToStore(new TopicPartition(topic, partition), offset, -1, "")];
        (KafkaError error, KafkaError[] each) = await groups.Classic.Commit(
            new ClassicCommit(group, Identity, generation ?? Generation, offsets), CancellationToken.None);
        return error == KafkaError.None ? each[0] : error;
    }

    private ClassicJoin JoinRequest() => new(
        group, Identity, clientId, "/127.0.0.1", 6_000, 20_000, "consumer", [new ClassicProtocol(Protocol, ClassicScript.Wants(topic))])
    {
        RequiresMemberId = true,
    };

    private byte[] Share(int member, int of, int partitions) => Versioned.Write(
        new ConsumerProtocolAssignment
        {
            AssignedPartitions =
            [
                new ConsumerProtocolAssignment.TopicPartition
                {
                    Topic = topic,
                    Partitions = [.. Enumerable.Range(0, partitions).Where(p => p % of == member)],
                },
            ],
            UserData = UserData,
        },
        version: 1);
}
