using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Offset commits, offset fetches and group lists on the Kafka listener, in the versions in which they differ.</summary>
[Collection(GroupListenerDefinition.Name)]
public sealed class GroupOffsetTests(GroupListener listener)
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(8)]
    [InlineData(9)]
    public async Task A_non_member_can_commit_to_an_empty_group(short version)
    {
        string group = await listener.GroupAsync();
        string topic = await listener.TopicAsync(2);
        await using KafkaConnection kafka = await listener.ConnectAsync();
        Assert.Equal(KafkaError.None, await CommitAsync(kafka, group, topic, 5, version));
        Assert.Equal(5, await CommittedAsync(kafka, group, topic));
        Assert.Equal(KafkaError.UnknownTopicOrPartition, await CommitAsync(kafka, group, "nowhere", 5, version));
        string tooLong = new('x', 4_097);
        Assert.Equal(KafkaError.OffsetMetadataTooLarge, await CommitAsync(kafka, group, topic, 5, version, metadata: tooLong));
        Assert.Equal(
            version < 9 ? KafkaError.IllegalGeneration : KafkaError.GroupIdNotFound,
            await CommitAsync(kafka, group + "-other", topic, 5, version, member: "stranger", generation: 3));
        await using ClassicClient member = await listener.MemberAsync(group);
        await member.JoinAsync();
        Assert.Equal(KafkaError.RebalanceInProgress, await CommitAsync(kafka, group, topic, 6, version, member.Id, member.Generation));
        await member.SyncAsync((member, [1]));
        Assert.Equal(KafkaError.UnknownMemberId, await CommitAsync(kafka, group, topic, 6, version));
        Assert.Equal(KafkaError.None, await CommitAsync(kafka, group, topic, 6, version, member.Id, member.Generation));
        Assert.Equal(KafkaError.IllegalGeneration, await CommitAsync(kafka, group, topic, 7, version, member.Id, member.Generation + 1));
        Assert.Equal(KafkaError.UnknownMemberId, await CommitAsync(kafka, group, topic, 7, version, "stranger", member.Generation));
        Assert.Equal(6, await CommittedAsync(kafka, group, topic));
    }

    /// <summary>kafkajs commits -2 or -1 when retention has passed its offset, and never read again while that was refused.</summary>
    [Theory]
    [InlineData(-2, 0)]
    [InlineData(-1, 3)]
    public async Task Earliest_and_latest_can_be_committed_and_mean_the_same_to_the_sdk_and_to_lag(long logical, long meant)
    {
        string group = await listener.GroupAsync();
        string topic = await listener.TopicAsync();
        await using LogBrokerClient client = listener.CreateClient();
        await using Producer<string, string> producer = client.CreateProducer<string, string>(topic);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => producer.ProduceAsync("key", "old").AsTask()));
        await using KafkaConnection kafka = await listener.ConnectAsync();
        Assert.Equal(KafkaError.None, await CommitAsync(kafka, group, topic, logical, 2));
        Assert.Equal(logical, await CommittedAsync(kafka, group, topic));

        Assert.Equal(meant, Assert.Single(await client.Groups.GetCommittedAsync(group)).Offset);
        Assert.Equal(3 - meant, (await client.Groups.GetLagAsync(group)).Records);
        using var http = new HttpClient();
        string series = $"logbroker_consumer_group_lag_max{{group=\"{group}\"}} {3 - meant}\n";
        await Wait.UntilAsync(async () => (await http.GetStringAsync(listener.Metrics)).Contains(series, StringComparison.Ordinal));

        await using Consumer consumer = client.CreateConsumer(
            new ConsumerOptions { GroupId = group, Topics = [topic], AutoOffsetReset = AutoOffsetReset.None });
        Task<long> first = consumer.ConsumeAsync().Select(record => record.Offset).FirstAsync().AsTask();
        await Wait.UntilAsync(() => Task.FromResult(first.IsCompleted || consumer.Assignment is [{ Position: >= 0 }]));
        await producer.ProduceAsync("key", "new");
        Assert.Equal(meant, await first);
    }

    /// <summary>Java's consumer got offset 0 as the end of epoch 0, and read all records again.</summary>
    [Theory]
    [InlineData(0, -1)]
    [InlineData(1, 1)]
    public async Task A_leader_epoch_of_zero_is_unknown(int committed, int fetched)
    {
        string group = await listener.GroupAsync();
        object[] partition = [1, await listener.TopicAsync(), 1, 0];
        await using KafkaConnection kafka = await listener.ConnectAsync();
        await kafka.ExpectAsync(KafkaApi.OffsetCommit, 6, [group, -1, "", partition, 80L, committed, ""], [0, partition, (short)0]);
        await kafka.ExpectAsync(KafkaApi.OffsetFetch, 5, [group, partition], [0, partition, 80L, fetched, "", (short)0, (short)0]);
    }

    [Fact]
    public async Task Topics_are_identified_by_id_from_version_10_on()
    {
        string group = await listener.GroupAsync();
        string topic = await listener.TopicAsync(2);
        Guid id = await listener.TopicIdAsync(topic);
        await using KafkaConnection kafka = await listener.ConnectAsync();
        var commit = new OffsetCommitRequest
        {
            GroupId = group,
            Topics = [CommitOf("", id, 5), CommitOf("", Guid.NewGuid(), 6)],
        };
        OffsetCommitResponse committed = await kafka.RequestAsync<OffsetCommitResponse>(commit, version: 10);
        Assert.Equal(
            [KafkaError.None, KafkaError.UnknownTopicId], committed.Topics.Select(t => (KafkaError)t.Partitions.Single().ErrorCode));
        OffsetFetchRequest.OffsetFetchRequestTopics[] requested =
        [
            new() { TopicId = Guid.NewGuid(), PartitionIndexes = [0] },
            new() { TopicId = id, PartitionIndexes = [1, 0] },
        ];
        var fetch = new OffsetFetchRequest
        {
            Groups = [new() { GroupId = group, Topics = requested }, new() { GroupId = group }, new() { GroupId = group + "-other" }],
            RequireStable = true,
        };
        OffsetFetchResponse fetched = await kafka.RequestAsync<OffsetFetchResponse>(fetch, version: 10);
        Assert.Equal(KafkaError.UnknownTopicId, (KafkaError)fetched.Groups[0].Topics[0].Partitions.Single().ErrorCode);
        Assert.Equal([(1, -1L), (0, 5L)], fetched.Groups[0].Topics[1].Partitions.Select(p => (p.PartitionIndex, p.CommittedOffset)));
        OffsetFetchResponse.OffsetFetchResponseTopics all = Assert.Single(fetched.Groups[1].Topics);
        Assert.Equal((id, 5L), (all.TopicId, all.Partitions.Single().CommittedOffset));
        Assert.Empty(fetched.Groups[2].Topics);
    }

    [Fact]
    public async Task Offsets_of_subscribed_topics_cannot_be_deleted()
    {
        string group = await listener.GroupAsync();
        string topic = await listener.TopicAsync();
        await using KafkaConnection kafka = await listener.ConnectAsync();
        Assert.Equal((KafkaError.GroupIdNotFound, KafkaError.None), await DeleteAsync(kafka, group, topic));
        await CommitAsync(kafka, group, topic, 5, version: 8);
        await using (var member = new NewClient(await listener.ConnectAsync(), group, topic))
        {
            await member.JoinAsync();
            Assert.Equal((KafkaError.None, KafkaError.GroupSubscribedToTopic), await DeleteAsync(kafka, group, topic));
            Assert.Equal((KafkaError.None, KafkaError.UnknownTopicOrPartition), await DeleteAsync(kafka, group, "nowhere"));
            await member.LeaveAsync();
        }

        Assert.Equal((KafkaError.None, KafkaError.None), await DeleteAsync(kafka, group, topic));
        Assert.Equal(-1, await CommittedAsync(kafka, group, topic));
    }

    [Fact]
    public async Task Groups_are_listed_described_and_deleted()
    {
        (string classic, string alone) = (await listener.GroupAsync(), await listener.GroupAsync());
        string topic = await listener.TopicAsync();
        await using KafkaConnection kafka = await listener.ConnectAsync();
        await CommitAsync(kafka, alone, topic, 5, version: 8);
        await using ClassicClient member = await listener.MemberAsync(classic);
        await member.JoinAsync();
        await member.SyncAsync((member, [4]));
        var stable = new ListGroupsRequest { StatesFilter = ["stable"] };
        ListGroupsResponse listed = await kafka.RequestAsync<ListGroupsResponse>(stable, version: 5);
        ListGroupsResponse.ListedGroup one = Assert.Single(listed.Groups, g => g.GroupId == classic);
        Assert.Equal(("consumer", "Stable", "classic"), (one.ProtocolType, one.GroupState, one.GroupType));
        Assert.DoesNotContain(listed.Groups, g => g.GroupId == alone);
        Assert.Empty((await kafka.RequestAsync<ListGroupsResponse>(new ListGroupsRequest { StatesFilter = ["Odd"] }, version: 5)).Groups);
        Assert.Empty((await kafka.RequestAsync<ListGroupsResponse>(new ListGroupsRequest { TypesFilter = ["share"] }, version: 5)).Groups);

        var describe = new DescribeGroupsRequest { Groups = [classic, alone, "nobody"], IncludeAuthorizedOperations = true };
        DescribeGroupsResponse old = await kafka.RequestAsync<DescribeGroupsResponse>(describe, version: 5);
        Assert.Equal(["Stable", "Empty", "Dead"], old.Groups.Select(g => g.GroupState));
        Assert.All(old.Groups, g => Assert.Equal((0, 3_400), (g.ErrorCode, g.AuthorizedOperations)));
        Assert.Equal(("range", member.Id), (old.Groups[0].ProtocolData, old.Groups[0].Members.Single().MemberId));
        Assert.Equal<byte>([4], old.Groups[0].Members.Single().MemberAssignment);
        Assert.Equal(ClassicClient.MetadataOf("range"), old.Groups[0].Members.Single().MemberMetadata);
        DescribeGroupsResponse described = await kafka.RequestAsync<DescribeGroupsResponse>(describe, version: 6);
        Assert.Equal(KafkaError.GroupIdNotFound, (KafkaError)described.Groups[2].ErrorCode);

        var delete = new DeleteGroupsRequest { GroupsNames = [classic, alone, "nobody"] };
        DeleteGroupsResponse deleted = await kafka.RequestAsync<DeleteGroupsResponse>(delete, version: 2);
        Assert.Equal(
            [KafkaError.NonEmptyGroup, KafkaError.None, KafkaError.GroupIdNotFound],
            deleted.Results.Select(r => (KafkaError)r.ErrorCode));
    }

    private static OffsetCommitRequest.OffsetCommitRequestTopic CommitOf(string topic, Guid id, long offset, string? metadata = null)
    {
        OffsetCommitRequest.OffsetCommitRequestPartition partition = new() { CommittedOffset = offset, CommittedMetadata = metadata };
        return new() { Name = topic, TopicId = id, Partitions = [partition] };
    }

    private static async Task<KafkaError> CommitAsync(
        KafkaConnection kafka, string group, string topic, long offset, short version, string member = "", int generation = -1,
        string? metadata = null)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            MemberId = member,
            GenerationIdOrMemberEpoch = generation,
            Topics = [CommitOf(topic, default, offset, metadata)],
        };
        OffsetCommitResponse response = await kafka.RequestAsync<OffsetCommitResponse>(request, version);
        return (KafkaError)response.Topics.Single().Partitions.Single().ErrorCode;
    }

    private static async Task<long> CommittedAsync(KafkaConnection kafka, string group, string topic)
    {
        var request = new OffsetFetchRequest { GroupId = group, Topics = [new() { Name = topic, PartitionIndexes = [0] }] };
        OffsetFetchResponse response = await kafka.RequestAsync<OffsetFetchResponse>(request, version: 5);
        Assert.Equal(0, response.ErrorCode);
        return response.Topics.Single().Partitions.Single().CommittedOffset;
    }

    private static async Task<(KafkaError Group, KafkaError Partition)> DeleteAsync(KafkaConnection kafka, string group, string topic)
    {
        var request = new OffsetDeleteRequest { GroupId = group, Topics = [new() { Name = topic, Partitions = [new()] }] };
        OffsetDeleteResponse response = await kafka.RequestAsync<OffsetDeleteResponse>(request, version: 0);
        return ((KafkaError)response.ErrorCode, (KafkaError)(response.Topics.FirstOrDefault()?.Partitions[0].ErrorCode ?? 0));
    }
}
