using System.Buffers;
using LogBroker.Kafka;
using LogBroker.Mirror.Source;

namespace LogBroker.Client.Tests.MirrorSource;

/// <summary>Every call works with the versions of Kafka 2.1.</summary>
public sealed class OldKafkaTests : IAsyncDisposable
{
    private static readonly SourcePartition Orders = new("orders", 0);
    private static readonly SourceFetchLimits Limits = new(1000, 100, TimeSpan.Zero);

    private readonly ScriptedBroker _broker = new();
    private readonly ISourceCluster _source;

    public OldKafkaTests() => _source = _broker.Open();

    [Fact]
    public async Task Metadata_has_no_topic_ids_and_its_epochs_count_only_from_Kafka_2_4()
    {
        SourceTopic topic = Assert.Single((await _source.GetMetadataAsync(default)).Topics);
        Assert.Equal(("orders", Guid.Empty, new SourcePartitionState(0, 1, -1, 2)), (topic.Name, topic.Id, topic.Partitions.Single()));
        _broker.Versions[KafkaApi.Metadata] = 9;
        await using ISourceCluster newer = _broker.Open();
        Assert.Equal(57, (await newer.GetMetadataAsync(default)).Topics[0].Partitions[0].LeaderEpoch);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(14)]
    public async Task A_fetch_keeps_its_order_and_returns_whole_batches(int partialBytes)
    {
        byte[] batch = [.. new byte[11], 3, 1, 2, 3];
        var data = new FetchResponse.PartitionData
        {
            LogStartOffset = 3,
            LastStableOffset = 8,
            HighWatermark = 9,
            AbortedTransactions = [new() { ProducerId = 1, FirstOffset = 6 }, new() { ProducerId = 2, FirstOffset = 4 }],
            Records = new(new ReadOnlySequence<byte>([.. batch, .. batch[..partialBytes]])),
        };
        FetchRequest sent = null!;
        _broker.On<FetchRequest>(request =>
        {
            sent = request;
            return new FetchResponse { Responses = [new() { Topic = "orders", Partitions = [data] }] };
        });

        using SourceFetch fetch =
            await _source.FetchAsync(1, [new(Orders, 5, 57), new(new("other", 0), 0), new(new("orders", 1), 0)], Limits, default);

        Assert.Equal(["orders", "other", "orders"], sent.Topics.Select(topic => topic.Topic));
        Assert.Equal((1, 57), (sent.IsolationLevel, sent.Topics[0].Partitions[0].CurrentLeaderEpoch));
        FetchedPartition got = Assert.Single(fetch.Partitions);
        Assert.Equal((Orders, 3, 8, 9), (got.Partition, got.LogStartOffset, got.LastStableOffset, got.HighWatermark));
        Assert.Equal([new(2, 4), new(1, 6)], got.Aborted);
        Assert.Equal(batch, got.Batches.ToArray());
    }

    [Fact]
    public async Task A_waiting_fetch_delays_no_other_call_and_can_be_cancelled()
    {
        _broker.On<FetchRequest>(_ => null);
        await _source.GetMetadataAsync(default);
        using var cancel = new CancellationTokenSource();
        Task fetch = _source.FetchAsync(1, [new(Orders, 0)], Limits, cancel.Token);
        await _source.GetMetadataAsync(default);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => fetch);
        Assert.Equal(2, _broker.ConnectionCount);
    }

    [Fact]
    public async Task Offsets_come_from_the_new_leader()
    {
        static ListOffsetsResponse Response(long offset, KafkaError error = default) =>
            new() { Topics = [new() { Name = "orders", Partitions = [new() { Offset = offset, ErrorCode = (short)error }] }] };
        await _source.GetMetadataAsync(default);
        using var leader = new ScriptedBroker();
        leader.On<ListOffsetsRequest>(r => Response(r.Topics[0].Partitions[0].Timestamp == -2 ? 3 : r.IsolationLevel == 1 ? 8 : 9));
        _broker.On<ListOffsetsRequest>(_ => Response(-1, KafkaError.NotLeaderOrFollower));
        _broker.On<MetadataRequest>(_ => _broker.Metadata(leader: 2, leader.Port));

        var starts = await _source.ListOffsetsAsync([Orders, new("gone", 0)], SourceOffsetKind.LogStart, default);
        Assert.Equal((3, KafkaError.UnknownTopicOrPartition), (starts[Orders].Offset, starts[new("gone", 0)].Error));
        Assert.Equal(8, (await _source.ListOffsetsAsync([Orders], SourceOffsetKind.LastStable, default))[Orders].Offset);
        Assert.Equal(9, (await _source.ListOffsetsAsync([Orders], SourceOffsetKind.HighWatermark, default))[Orders].Offset);
    }

    [Fact]
    public async Task Committed_offsets_come_from_the_new_coordinator()
    {
        _broker.On<ListGroupsRequest>(_ => new ListGroupsResponse { Groups = [new() { GroupId = "billing", ProtocolType = "consumer" }] });
        Assert.Equal([new("billing", "consumer", "")], await _source.ListGroupsAsync(default));
        using var coordinator = new ScriptedBroker();
        _broker.On<MetadataRequest>(_ => _broker.Metadata(leader: 1, coordinator.Port));
        _broker.On<OffsetFetchRequest>(_ => new OffsetFetchResponse { ErrorCode = (short)KafkaError.NotCoordinator });
        _broker.On<FindCoordinatorRequest>(request => request.Key == "billing"
            ? new FindCoordinatorResponse { NodeId = 2 }
            : new FindCoordinatorResponse { ErrorCode = (short)KafkaError.GroupAuthorizationFailed });
        OffsetFetchResponse.OffsetFetchResponsePartition[] committed =
            [new() { CommittedOffset = 50, Metadata = "m" }, new() { PartitionIndex = 1, CommittedOffset = -1 }];
        coordinator.On<OffsetFetchRequest>(_ => new OffsetFetchResponse { Topics = [new() { Name = "orders", Partitions = committed }] });

        IReadOnlyList<SourceGroupOffsets> groups = await _source.GetCommittedOffsetsAsync(["billing", "denied"], default);
        Assert.Equal([new(Orders, 50, "m")], groups[0].Offsets);
        Assert.Equal(KafkaError.GroupAuthorizationFailed, groups[1].Error);
    }

    [Fact]
    public async Task Settings_have_their_sources()
    {
        _broker.On<DescribeConfigsRequest>(request => new DescribeConfigsResponse
        {
            Results = Array.ConvertAll(request.Resources, topic => new DescribeConfigsResponse.DescribeConfigsResult
            {
                ResourceName = topic.ResourceName,
                Configs = [new() { Name = "retention.ms", Value = "5", ConfigSource = 4 }],
            }),
        });
        string[] topics = [.. Enumerable.Range(0, 450).Select(number => $"t{number}")];
        IReadOnlyList<SourceTopicConfig> configs = await _source.GetTopicConfigsAsync(topics, default);
        Assert.Equal(topics, configs.Select(config => config.Topic));
        Assert.Equal([new("retention.ms", "5", SettingSource.StaticBroker)], configs[^1].Settings);
    }

    [Fact]
    public async Task ACLs_can_be_listed_but_not_quotas_or_users()
    {
        DescribeAclsResponse.AclDescription deny = new() { Principal = "User:a", Host = "*", Operation = 4, PermissionType = 2 };
        DescribeAclsResponse response = new() { Resources = [new() { ResourceType = 2, PatternType = 4, Acls = [deny] }] };
        _broker.On<DescribeAclsRequest>(_ => response);
        Assert.Equal(
            new SourceAcl(SourceResourceType.Topic, "", IsPrefix: true, "User:a", "*", SourceOperation.Write, IsDeny: true),
            Assert.Single((await _source.GetAclsAsync(default))!));
        response.ErrorCode = (short)KafkaError.SecurityDisabled;
        Assert.Null(await _source.GetAclsAsync(default));
        Assert.Null(await _source.GetQuotasAsync(default));
        Assert.Null(await _source.GetScramUsersAsync(default));
    }

    [Fact]
    public async Task Kafka_2_0_is_refused()
    {
        _broker.Versions[KafkaApi.Metadata] = 6;
        await SourceAssert.CannotConnectAsync(SourceFailure.Protocol, "Kafka 2.1 or later", _source);
    }

    [Fact]
    public async Task The_versions_of_Event_Hubs_are_refused_with_its_name()
    {
        _broker.Versions[KafkaApi.Metadata] = 5;
        _broker.Versions[KafkaApi.Fetch] = 6;
        await SourceAssert.CannotConnectAsync(SourceFailure.Protocol, "Azure Event Hubs, cannot be mirrored", _source);
    }

    public ValueTask DisposeAsync()
    {
        _broker.Dispose();
        return _source.DisposeAsync();
    }
}
