using LogBroker.Kafka;
using LogBroker.Replication;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Kafka clients create, grow and delete topics. Each topic in a request succeeds or fails independently.</summary>
public sealed class TopicChangeTests : IAsyncLifetime
{
    private AdminListener _listener = null!;

    public async ValueTask InitializeAsync() => _listener = await AdminListener.OpenAsync();

    public ValueTask DisposeAsync() => _listener.DisposeAsync();

    /// <summary>Wolverine 5 did not start a second time.</summary>
    [Fact]
    public async Task Errors_that_frameworks_match_by_text_have_Kafkas_wording()
    {
        await CreateAsync(7, Topic("orders", 1));
        Assert.Equal("Topic 'orders' already exists.", Assert.Single(await CreateAsync(7, Topic("orders", 1))).ErrorMessage);
        DeleteTopicsResponse deleted = await _listener.RequestAsync<DeleteTopicsResponse>(
            KafkaApi.DeleteTopics, 5, new DeleteTopicsRequest { TopicNames = ["nowhere"] });
        Assert.EndsWith("This server does not host this topic-partition.", deleted.Responses[0].ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_created_topic_is_described_in_every_version()
    {
        for (short version = 2; version <= 7; version++)
        {
            CreateTopicsResponse.CreatableTopicResult created = Assert.Single(
                await CreateAsync(version, Topic($"t{version}", 2, config: ("retention.ms", "5000"))));
            Assert.Equal(($"t{version}", 0, null), (created.Name, created.ErrorCode, created.ErrorMessage));
            TopicInfo topic = _listener.Broker.Topics.Find($"t{version}")!;
            Assert.Equal((2, "5000"), (topic.PartitionCount, topic.Overrides["retention.ms"]));
            if (version >= 5)
            {
                Assert.Equal((2, 1), (created.NumPartitions, created.ReplicationFactor));
                CreateTopicsResponse.CreatableTopicConfigs retention = created.Configs!.Single(c => c.Name == "retention.ms");
                Assert.Equal(("5000", 1), (retention.Value, retention.ConfigSource));
                Assert.Equal(5, created.Configs!.Single(c => c.Name == "cleanup.policy").ConfigSource);
            }

            if (version >= 7)
            {
                Assert.Equal(topic.Id.Value, created.TopicId);
            }
        }
    }

    [Fact]
    public async Task Each_bad_topic_has_its_code_and_the_good_one_is_created()
    {
        await _listener.CreateAsync("exists");
        await _listener.CreateAsync("a.b");
        (string Case, int Code, CreateTopicsRequest.CreatableTopic Topic)[] rows =
        [
            ("good", 0, Topic("good")),
            ("exists", 36, Topic("exists")),
            ("bad name", 17, Topic("no name")),
            ("empty name", 17, Topic("")),
            ("the metadata", 42, Topic("__cluster_metadata")),
            ("equal but for dot and underscore", 17, Topic("a_b")),
            ("no partitions", 37, Topic("p0", 0)),
            ("less than the default", 37, Topic("p2", -2)),
            ("no replicas", 38, Topic("r0", 1, 0)),
            ("more replicas than brokers", 38, Topic("r3", 1, 3)),
            ("unknown key", 40, Topic("c1", config: ("retention.m", "1"))),
            ("bad value", 40, Topic("c2", config: ("retention.ms", "soon"))),
            ("no value", 40, Topic("c3", config: ("retention.ms", null))),
            ("twice in one request", 42, Topic("twice")),
            ("twice in one request", 42, Topic("twice")),
        ];
        CreateTopicsResponse.CreatableTopicResult[] results = await CreateAsync(7, [.. rows.Select(r => r.Topic)]);
        Assert.Equal(rows.Length - 1, results.Length);
        foreach ((string @case, int code, CreateTopicsRequest.CreatableTopic topic) in rows)
        {
            CreateTopicsResponse.CreatableTopicResult result = results.Single(r => r.Name == topic.Name);
            Assert.True(code == result.ErrorCode, $"{@case}: {result.ErrorCode} {result.ErrorMessage}");
            Assert.Equal(code == 0, result.ErrorMessage is null);
        }

        Assert.Equal(["a.b", "exists", "good"], TopicNames());
    }

    [Fact]
    public async Task A_repeated_request_finds_that_the_topic_exists()
    {
        Assert.Equal(0, (await CreateAsync(7, Topic("once")))[0].ErrorCode);
        Assert.Equal(36, (await CreateAsync(7, Topic("once")))[0].ErrorCode);
    }

    [Fact]
    public async Task Replicas_can_be_given_for_every_partition_and_are_checked()
    {
        (string Case, int Code, int Partitions, (int Partition, int[] Nodes)[] Given)[] rows =
        [
            ("good", 0, -1, [(1, [1]), (0, [1])]),
            ("a count as well", 42, 2, [(0, [1]), (1, [1])]),
            ("a gap", 39, -1, [(0, [1]), (2, [1])]),
            ("a partition twice", 39, -1, [(0, [1]), (0, [1])]),
            ("an unknown broker", 39, -1, [(0, [9])]),
        ];
        foreach ((string @case, int code, int partitions, (int Partition, int[] Nodes)[] given) in rows)
        {
            CreateTopicsRequest.CreatableTopic topic = Topic("assigned", partitions, -1);
            topic.Assignments = Array.ConvertAll(given, g => new CreateTopicsRequest.CreatableReplicaAssignment
            {
                PartitionIndex = g.Partition,
                BrokerIds = g.Nodes,
            });
            CreateTopicsResponse.CreatableTopicResult result = (await CreateAsync(7, validateOnly: true, topic))[0];
            Assert.True(code == result.ErrorCode, $"{@case}: {result.ErrorCode} {result.ErrorMessage}");
        }

        Assert.Empty(TopicNames()); // validate only
    }

    [Fact]
    public async Task The_partition_count_can_grow_but_not_shrink()
    {
        await _listener.CreateAsync("t", 2);
        (string Case, int Code, CreatePartitionsRequest.CreatePartitionsTopic Topic)[] rows =
        [
            ("as many as now", 37, Grown("t", 2)),
            ("fewer", 37, Grown("t", 1)),
            ("unknown topic", 3, Grown("nowhere", 3)),
            ("two assignments for one new partition", 39, Grown("t", 3, [1], [1])),
            ("an unknown broker", 39, Grown("t", 3, [9])),
            ("an assignment for each", 0, Grown("t", 3, [1])),
            ("more", 0, Grown("t", 5)),
        ];
        foreach ((string @case, int code, CreatePartitionsRequest.CreatePartitionsTopic topic) in rows)
        {
            CreatePartitionsResponse response = await _listener.RequestAsync<CreatePartitionsResponse>(
                KafkaApi.CreatePartitions, 3, new CreatePartitionsRequest { Topics = [topic] });
            Assert.True(code == response.Results[0].ErrorCode,
                $"{@case}: {response.Results[0].ErrorCode} {response.Results[0].ErrorMessage}");
        }

        Assert.Equal(5, _listener.Broker.Topics.Find("t")!.PartitionCount);
    }

    [Fact]
    public async Task Topics_are_deleted_by_name_and_by_id()
    {
        Guid byId = (await _listener.CreateAsync("by-id")).Id.Value;
        await _listener.CreateAsync("by-name");
        await _listener.CreateAsync("old");
        DeleteTopicsResponse response = await _listener.RequestAsync<DeleteTopicsResponse>(KafkaApi.DeleteTopics, 6, new DeleteTopicsRequest
        {
            Topics =
            [
                new DeleteTopicsRequest.DeleteTopicState { Name = "by-name" },
                new DeleteTopicsRequest.DeleteTopicState { TopicId = byId },
                new DeleteTopicsRequest.DeleteTopicState { Name = "nowhere" },
                new DeleteTopicsRequest.DeleteTopicState { TopicId = Guid.Parse("00000000-0000-0000-0000-0000000000ff") },
                new DeleteTopicsRequest.DeleteTopicState { Name = "old", TopicId = byId },
                new DeleteTopicsRequest.DeleteTopicState(),
                new DeleteTopicsRequest.DeleteTopicState { Name = "__cluster_metadata" },
            ],
        });
        Assert.Equal(
            [("by-name", 0), ("by-id", 0), ("nowhere", 3), (null, 100), ("old", 42), (null, 42), ("__cluster_metadata", 3)],
            response.Responses.Select(r => (r.Name, (int)r.ErrorCode)));
        Assert.Equal(["old"], TopicNames());
        response = await _listener.RequestAsync<DeleteTopicsResponse>(
            KafkaApi.DeleteTopics, 1, new DeleteTopicsRequest { TopicNames = ["old", "__consumer_offsets"] });
        Assert.Equal([0, 17], response.Responses.Select(r => (int)r.ErrorCode));
        Assert.Empty(TopicNames());
    }

    private static CreateTopicsRequest.CreatableTopic Topic(
        string name, int partitions = 1, short replicas = -1, params (string Key, string? Value)[] config) => new()
        {
            Name = name,
            NumPartitions = partitions,
            ReplicationFactor = replicas,
            Assignments = [],
            Configs = Array.ConvertAll(config, c => new CreateTopicsRequest.CreatableTopicConfig { Name = c.Key, Value = c.Value }),
        };

    private static CreatePartitionsRequest.CreatePartitionsTopic Grown(string name, int count, params int[][] replicas) => new()
    {
        Name = name,
        Count = count,
        Assignments = replicas.Length == 0
            ? null
            : Array.ConvertAll(replicas, r => new CreatePartitionsRequest.CreatePartitionsAssignment { BrokerIds = r }),
    };

    private Task<CreateTopicsResponse.CreatableTopicResult[]> CreateAsync(
        short version, params CreateTopicsRequest.CreatableTopic[] topics) => CreateAsync(version, validateOnly: false, topics);

    private async Task<CreateTopicsResponse.CreatableTopicResult[]> CreateAsync(
        short version, bool validateOnly, params CreateTopicsRequest.CreatableTopic[] topics) =>
        (await _listener.RequestAsync<CreateTopicsResponse>(
            KafkaApi.CreateTopics, version, new CreateTopicsRequest { Topics = topics, ValidateOnly = validateOnly })).Topics;

    private IEnumerable<string> TopicNames() => _listener.Broker.Topics.Topics.Where(t => !t.IsInternal).Select(t => t.Name);
}
