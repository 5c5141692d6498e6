using LogBroker.Kafka;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Kafka clients read and change configuration.</summary>
public sealed class ConfigApiTests
{
    private const sbyte Topic = 2;
    private const sbyte Node = 4;

    [Fact]
    public async Task A_value_is_returned_with_its_source_and_its_synonyms()
    {
        await using AdminListener listener = await AdminListener.OpenAsync(("TopicDefaults:RetentionTime", "1h"));
        await listener.CreateAsync("t", config: [("retention.ms", "5000"), ("cleanup.policy", "compact")]);
        DescribeConfigsResponse.DescribeConfigsResult topic = await DescribeAsync(listener, Topic, "t");
        Assert.Equal(0, topic.ErrorCode);
        DescribeConfigsResponse.DescribeConfigsResourceResult retention = topic.Configs.Single(c => c.Name == "retention.ms");
        Assert.Equal(("5000", 1, 5, false), (retention.Value, retention.ConfigSource, retention.ConfigType, retention.ReadOnly));
        Assert.Equal(
            [("retention.ms", "5000", 1), ("log.retention.ms", "3600000", 4), ("log.retention.hours", "168", 5)],
            retention.Synonyms.Select(s => (s.Name, s.Value, (int)s.Source)));
        Assert.All(topic.Configs.Where(c => c.Name is "segment.ms" or "remote.storage.enable"), c => Assert.Empty(c.Synonyms));
        Assert.Equal("604800000", topic.Configs.Single(c => c.Name == "segment.ms").Value);
        Assert.Contains("deleted", retention.Documentation, StringComparison.Ordinal);
        Assert.Equal("compact", topic.Configs.Single(c => c.Name == "cleanup.policy").Value);
        DescribeConfigsResponse.DescribeConfigsResourceResult size = topic.Configs.Single(c => c.Name == "max.message.bytes");
        Assert.Equal((5, 3), (size.ConfigSource, size.ConfigType));
        Assert.Equal(["segment.ms"], (await DescribeAsync(listener, Topic, "t", "segment.ms")).Configs.Select(c => c.Name));
    }

    [Fact]
    public async Task A_node_describes_itself_and_no_other()
    {
        await using AdminListener listener = await AdminListener.OpenAsync(("Kafka:AutoCreateTopics", "false"));
        DescribeConfigsResponse.DescribeConfigsResult node = await DescribeAsync(listener, Node, "1");
        Assert.True(node.Configs.Single(c => c.Name == "auto.create.topics.enable").ReadOnly);
        Assert.False(node.Configs.Single(c => c.Name == "log.retention.ms").ReadOnly);
        Assert.Equal("false", node.Configs.Single(c => c.Name == "auto.create.topics.enable").Value);
        Assert.Equal("604800000", node.Configs.Single(c => c.Name == "log.retention.ms").Value);
        Assert.Contains(node.Configs, c => c.Name == "inter.broker.protocol.version");
        Assert.Contains(node.Configs, c => c.Name == "Storage:SegmentBytes");
        Assert.Equal(node.Configs.Length, node.Configs.Select(c => c.Name).Distinct().Count());
        Assert.Equal(42, (await DescribeAsync(listener, Node, "2")).ErrorCode);
        DescribeConfigsResponse.DescribeConfigsResult all = await DescribeAsync(listener, Node, "");
        Assert.Equal((0, 0), (all.ErrorCode, all.Configs.Length));
        Assert.Equal(3, (await DescribeAsync(listener, Topic, "nowhere")).ErrorCode);
        Assert.Equal(42, (await DescribeAsync(listener, 3, "t")).ErrorCode);
    }

    [Fact]
    public async Task Keys_are_set_deleted_and_edited_as_lists()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        await listener.CreateAsync("t", config: ("segment.ms", "5000"));
        (string Case, int Code, (string Key, sbyte Operation, string? Value)[] Changes)[] rows =
        [
            ("set and delete", 0, [("retention.ms", 0, "7000"), ("segment.ms", 1, null)]),
            ("append to a list", 0, [("cleanup.policy", 2, "compact")]),
            ("append to what is no list", 40, [("retention.ms", 2, "1")]),
            ("unknown key", 40, [("retention.m", 0, "1")]),
            ("delete an unknown key", 0, [("retention.m", 1, null)]),
            ("bad value", 40, [("retention.ms", 0, "soon")]),
            ("no value", 42, [("retention.ms", 0, null)]),
            ("twice", 42, [("retention.ms", 0, "1"), ("retention.ms", 1, null)]),
            ("unknown operation", 42, [("retention.ms", 9, "1")]),
            ("clear a throttle", 0, [("leader.replication.throttled.replicas", 1, null)]),
        ];
        foreach ((string @case, int code, (string, sbyte, string?)[] changes) in rows)
        {
            IncrementalAlterConfigsResponse.AlterConfigsResourceResponse response = await AlterAsync(listener, Topic, "t", changes);
            Assert.True(code == response.ErrorCode, $"{@case}: {response.ErrorCode} {response.ErrorMessage}");
        }

        Assert.Equal(
            [("cleanup.policy", "delete,compact"), ("retention.ms", "7000")],
            listener.Broker.Topics.Find("t")!.Overrides.OrderBy(o => o.Key).Select(o => (o.Key, o.Value)));
        Assert.Equal(0, (await AlterAsync(listener, Topic, "t", ("cleanup.policy", 3, "delete"))).ErrorCode);
        Assert.Equal("compact", listener.Broker.Topics.Find("t")!.Overrides["cleanup.policy"]);
        Assert.Equal(3, (await AlterAsync(listener, Topic, "nowhere", ("retention.ms", 0, "1"))).ErrorCode);
        var refused = await AlterAsync(listener, Node, "1", ("num.io.threads", 0, "1"));
        Assert.Equal(42, refused.ErrorCode);
        Assert.Matches("num.io.threads.*configuration.md.*logbrokerd reload", refused.ErrorMessage);
        Assert.Equal(0, (await AlterAsync(listener, Node, "1", ("leader.replication.throttled.rate", 1, null))).ErrorCode);
    }

    [Fact]
    public async Task A_default_is_set_for_the_default_broker_and_is_described_with_its_source()
    {
        await using AdminListener listener = await AdminListener.OpenAsync(("TopicDefaults:RetentionTime", "1h"));
        await listener.CreateAsync("t");
        (int Code, string Node, (string Key, sbyte Operation, string? Value)[] Changes)[] rows =
        [
            (0, "", [("log.retention.ms", 0, "-7"), ("message.max.bytes", 0, "5000"), ("offsets.retention.minutes", 0, "90")]),
            (0, "", [("log.cleanup.policy", 2, "compact"), ("message.max.bytes", 1, null)]),
            (42, "", [("log.roll.ms", 0, "5000"), ("log.retention.bytes", 0, "much")]),
            (42, "", [("log.roll.ms", 0, "5000"), ("log.roll.ms", 1, null)]),
            (42, "1", [("log.roll.ms", 0, "5000")]),
        ];
        foreach ((int code, string node, (string, sbyte, string?)[] changes) in rows)
        {
            var response = await AlterAsync(listener, Node, node, changes);
            Assert.True(code == response.ErrorCode, $"{changes[0]}: {response.ErrorCode} {response.ErrorMessage}");
        }

        var older = new AlterConfigsRequest.AlterConfigsResource { ResourceType = Node, ResourceName = "", Configs = [] };
        var replaced =
            await listener.RequestAsync<AlterConfigsResponse>(KafkaApi.AlterConfigs, 1, new AlterConfigsRequest { Resources = [older] });
        Assert.Equal(0, Assert.Single(replaced.Responses).ErrorCode);
        Assert.Equal(
            [("log.cleanup.policy", "delete,compact", 3), ("log.retention.ms", "-1", 3), ("offsets.retention.minutes", "90", 3)],
            (await DescribeAsync(listener, Node, "")).Configs.Select(c => (c.Name, c.Value, (int)c.ConfigSource)));
        Assert.Equal(
            [("-1", 3), ("3600000", 4), ("168", 5)],
            (await DescribeAsync(listener, Topic, "t", "retention.ms")).Configs[0].Synonyms.Select(s => (s.Value, (int)s.Source)));
        Assert.Empty(listener.Broker.Topics.Find("t")!.Overrides);
    }

    [Theory]
    [InlineData("log.roll.ms", "soon", "configuration log.roll.ms (segment.ms: \"soon\" is not")]
    [InlineData("log.retention.hours", "5", "set log.retention.ms for the default broker")]
    public async Task A_refused_default_is_named_by_its_broker_key(string key, string value, string words)
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        var refused = await AlterAsync(listener, Node, "", (key, 0, value));
        Assert.Equal(42, refused.ErrorCode);
        Assert.Contains(words, refused.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Default_compaction_lags_may_contradict_each_other_but_a_topics_own_may_not()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        var response = await AlterAsync(
            listener, Node, "", ("log.cleaner.min.compaction.lag.ms", 0, "1000"), ("log.cleaner.max.compaction.lag.ms", 0, "10"));
        Assert.Equal(0, response.ErrorCode);
        await listener.CreateAsync("t");
        Assert.Equal(0, (await AlterAsync(listener, Topic, "t", ("retention.ms", 0, "5000"))).ErrorCode);
        Assert.Equal(40, (await AlterAsync(listener, Topic, "t", ("max.compaction.lag.ms", 0, "20"))).ErrorCode);
    }

    [Fact]
    public async Task The_older_api_replaces_the_whole_configuration()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        await listener.CreateAsync("t", config: [("segment.ms", "5000"), ("retention.ms", "7000")]);
        AlterConfigsResponse response = await listener.RequestAsync<AlterConfigsResponse>(KafkaApi.AlterConfigs, 1, new AlterConfigsRequest
        {
            Resources =
            [
                new AlterConfigsRequest.AlterConfigsResource
                {
                    ResourceType = Topic,
                    ResourceName = "t",
                    Configs = [new AlterConfigsRequest.AlterableConfig { Name = "retention.ms", Value = "8000" }],
                },
                new AlterConfigsRequest.AlterConfigsResource { ResourceType = Topic, ResourceName = "nowhere", Configs = [] },
            ],
        });
        Assert.Equal([0, 3], response.Responses.Select(r => (int)r.ErrorCode));
        KeyValuePair<string, string> left = Assert.Single(listener.Broker.Topics.Find("t")!.Overrides);
        Assert.Equal(("retention.ms", "8000"), (left.Key, left.Value));
    }

    [Fact]
    public async Task Kafkas_other_keys_are_stored_and_shown_and_unsupported_guarantees_are_refused()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        (string Key, string Value)[] kept =
        [
            ("compression.gzip.level", "5"), ("compression.lz4.level", "3"), ("compression.type", "zstd"), ("compression.zstd.level", "9"),
            ("file.delete.delay.ms", "1000"), ("flush.messages", "1"), ("flush.ms", "1000"),
            ("follower.replication.throttled.replicas", "0:1"), ("leader.replication.throttled.replicas", "*"),
            ("local.retention.bytes", "1000"), ("local.retention.ms", "1000"), ("min.insync.replicas", "1"), ("preallocate", "true"),
            ("remote.log.copy.disable", "true"), ("remote.log.delete.on.disable", "true"), ("remote.storage.enable", "false"),
            ("segment.index.bytes", "1000"), ("segment.jitter.ms", "1000"), ("unclean.leader.election.enable", "true"),
        ];
        await listener.CreateAsync("t", config: kept);
        DescribeConfigsResponse.DescribeConfigsResult topic = await DescribeAsync(listener, Topic, "t");
        Assert.Equal(kept, topic.Configs.Where(c => c.ConfigSource == 1).Select(c => (c.Name, c.Value!)));
        foreach ((string key, string value) in ((string, string)[])
            [
                ("remote.storage.enable", "maybe"),
                ("min.insync.replicas", "0"),
                ("compression.type", "rar"),
            ])
        {
            IncrementalAlterConfigsResponse.AlterConfigsResourceResponse refused = await AlterAsync(listener, Topic, "t", (key, 0, value));
            Assert.Equal(40, refused.ErrorCode);
            Assert.Contains(key, refused.ErrorMessage, StringComparison.Ordinal);
        }

        Assert.Equal(40, (await AlterAsync(listener, Topic, "t", ("durability", 0, "memory"))).ErrorCode); // flush.messages is set
    }

    [Fact]
    public async Task A_node_reports_its_settings_under_Kafkas_names_and_in_Kafkas_units()
    {
        await using AdminListener listener = await AdminListener.OpenAsync(
            ("Groups:OffsetsRetention", "2d"), ("Groups:MinTimeout", "2s"), ("Groups:OffsetsPartitions", "7"));
        (string Key, string Value)[] expected =
        [
            ("default.replication.factor", "1"), ("group.min.session.timeout.ms", "2000"), ("log.retention.hours", "168"),
            ("offsets.retention.minutes", "2880"), ("offsets.topic.num.partitions", "7"), ("offsets.topic.replication.factor", "1"),
        ];
        DescribeConfigsResponse.DescribeConfigsResult node = await DescribeAsync(listener, Node, "1", [.. expected.Select(e => e.Key)]);
        Assert.Equal(expected, node.Configs.Select(c => (c.Name, c.Value!)));
    }

    [Fact]
    public async Task Config_resources_are_listed()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        await listener.CreateAsync("t");
        ListConfigResourcesResponse response = await listener.RequestAsync<ListConfigResourcesResponse>(
            KafkaApi.ListConfigResources, 1, new ListConfigResourcesRequest { ResourceTypes = [Topic, Node] });
        Assert.Equal([("t", 2), ("1", 4)], response.ConfigResources.Select(r => (r.ResourceName, (int)r.ResourceType)));
        response =
            await listener.RequestAsync<ListConfigResourcesResponse>(KafkaApi.ListConfigResources, 0, new ListConfigResourcesRequest());
        Assert.Equal((0, 0), (response.ErrorCode, response.ConfigResources.Length));
    }

    private static async Task<DescribeConfigsResponse.DescribeConfigsResult> DescribeAsync(
        AdminListener listener, sbyte type, string name, params string[] keys)
    {
        var request = new DescribeConfigsRequest
        {
            IncludeSynonyms = true,
            IncludeDocumentation = true,
            Resources =
            [
                new DescribeConfigsRequest.DescribeConfigsResource
                {
                    ResourceType = type,
                    ResourceName = name,
                    ConfigurationKeys = keys.Length == 0 ? null : keys,
                },
            ],
        };
        DescribeConfigsResponse response = await listener.RequestAsync<DescribeConfigsResponse>(KafkaApi.DescribeConfigs, 4, request);
        return Assert.Single(response.Results);
    }

    private static async Task<IncrementalAlterConfigsResponse.AlterConfigsResourceResponse> AlterAsync(
        AdminListener listener, sbyte type, string name, params (string Key, sbyte Operation, string? Value)[] changes)
    {
        IncrementalAlterConfigsResponse response = await listener.RequestAsync<IncrementalAlterConfigsResponse>(
            KafkaApi.IncrementalAlterConfigs,
            1,
            new IncrementalAlterConfigsRequest
            {
                Resources =
                [
                    new IncrementalAlterConfigsRequest.AlterConfigsResource
                    {
                        ResourceType = type,
                        ResourceName = name,
                        Configs = Array.ConvertAll(changes, c => new IncrementalAlterConfigsRequest.AlterableConfig
                        {
                            Name = c.Key,
                            ConfigOperation = c.Operation,
                            Value = c.Value,
                        }),
                    },
                ],
            });
        return Assert.Single(response.Responses);
    }
}
