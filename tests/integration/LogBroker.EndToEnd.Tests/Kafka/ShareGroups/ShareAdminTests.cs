using LogBroker.Kafka;
using LogBroker.Queues;
using static LogBroker.EndToEnd.Tests.ShareClient;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The offsets, deletion and configuration of share groups.</summary>
public sealed class ShareAdminTests : ShareGroupTestBase
{
    private const string Limit = "share.delivery.count.limit";

    [Fact]
    public async Task Offsets_show_the_current_start_and_the_unfinished_records()
    {
        Assert.Equal("", await First.OffsetsAsync());
        Assert.Equal("jobs/0 from -1, lag -1", await First.OffsetsAsync(Topic));
        await StartAsync(10);
        await First.TakeAsync(6);
        await First.AcknowledgeAsync(Ack(0, 2, Accept), Ack(4, 5, Accept));
        Assert.Equal("jobs/0 from 3, lag 5", await First.OffsetsAsync(Topic));
        Assert.Equal("missing/0 from -1, lag -1", await First.OffsetsAsync("missing"));
    }

    [Fact]
    public async Task A_reset_needs_an_empty_group_and_forgets_locks_and_counts()
    {
        await StartAsync(5);
        await First.TakeAsync();
        Assert.Equal("0-4#2", await First.TakeAsync(acks: Ack(0, 4, Release)));
        Assert.Equal(68, await First.ResetAsync(Topic, 2));
        await First.LeaveAsync();
        Assert.Equal(0, await First.ResetAsync(Topic, 2));
        Assert.Equal(121, await First.AcknowledgeAsync(Ack(2, 4, Accept)));
        Assert.Equal("2-4", await Second.TakeAsync());
    }

    [Fact]
    public async Task Only_a_valid_reset_creates_the_group()
    {
        await ProduceAsync(5);
        Assert.Equal(3, await First.ResetAsync("missing", 0));
        Assert.Equal(3, await First.ResetAsync(Topic, 0, partition: 1));
        Assert.Equal(1, await First.ResetAsync(Topic, 999));
        Assert.Equal(1, await First.ResetAsync(Topic, -5));
        Assert.Empty(await ListAsync());
        Assert.Equal(0, await First.ResetAsync(Topic, 4));
        Assert.Equal(["workers share share Empty"], await ListAsync());
        Assert.Equal("4-4", await First.TakeAsync());
    }

    [Fact]
    public async Task Offsets_and_groups_are_deleted_only_without_members_and_settings_stay()
    {
        Assert.Equal((69, 69), (await DeleteOffsetsAsync(), await First.DeleteGroupAsync()));
        await StartAsync(5, (Limit, "3"));
        Assert.Equal((68, 68), (await DeleteOffsetsAsync(), await First.DeleteGroupAsync()));
        await First.LeaveAsync();
        Assert.Equal((0, 3), (await DeleteOffsetsAsync(), await DeleteOffsetsAsync()));
        Assert.Equal("", await First.OffsetsAsync());
        Assert.Equal((0, 69), (await First.DeleteGroupAsync(), await First.DeleteGroupAsync()));
        Assert.Empty(await ListAsync());
        Assert.Equal(("3", 8), await SettingAsync(Limit));
    }

    [Fact]
    public async Task A_queue_with_a_gRPC_worker_is_not_empty()
    {
        Assert.Equal(0, await First.ResetAsync(Topic, 0));
        IQueueWorker worker = Node.Broker.Queues.OpenWorker(new WorkerIdentity(Group, "sdk", WorkerProtocol.Stream, "", "")).Value;
        Assert.Equal((68, 68), (await First.ResetAsync(Topic, 0), await First.DeleteGroupAsync()));
        worker.Close();
        Assert.Equal(0, await First.DeleteGroupAsync());
    }

    [Fact]
    public async Task Settings_exist_before_their_group()
    {
        await ProduceAsync(2);
        Assert.Equal(0, await First.ConfigureAsync("share.auto.offset.reset", "earliest"));
        Assert.Equal(0, await First.ConfigureAsync("share.heartbeat.interval.ms", "7000"));
        Assert.Equal(("earliest", 8), await SettingAsync("share.auto.offset.reset"));
        Assert.Equal(("5", 5), await SettingAsync(Limit));
        var listed = await Node.Kafka.RequestAsync<ListConfigResourcesResponse>(new ListConfigResourcesRequest { ResourceTypes = [32] }, 1);
        Assert.Equal(Group, Assert.Single(listed.ConfigResources).ResourceName);
        Assert.Empty(await ListAsync());

        Assert.Equal(7_000, (await First.HeartbeatAsync([Topic])).HeartbeatIntervalMs);
        Assert.Equal("0-1", await First.TakeAsync());
        Assert.Equal(0, await First.ConfigureAsync("share.heartbeat.interval.ms", null));
        Assert.Equal(5_000, (await First.HeartbeatAsync()).HeartbeatIntervalMs);
    }

    [Fact]
    public async Task Bad_settings_and_dry_runs_store_nothing()
    {
        Assert.Equal(40, await First.ConfigureAsync(Limit, "0"));
        Assert.Equal(40, await First.ConfigureAsync("no.such.key", "1"));
        Assert.Equal(42, await (await ConnectAsync(group: "")).ConfigureAsync(Limit, "3"));
        Assert.Equal(0, await First.ConfigureAsync("no.such.key", null));
        Assert.Equal(0, await First.ConfigureAsync(Limit, "3", validateOnly: true));
        Assert.Equal(42, await ReplaceAsync((Limit, null)));
        Assert.Equal(42, await ReplaceAsync((Limit, "3"), (Limit, "4")));
        Assert.Empty(Node.Broker.Queues.All);
    }

    [Fact]
    public async Task The_older_api_replaces_all_settings()
    {
        Assert.Equal(0, await ReplaceAsync((Limit, "3")));
        Assert.Equal(0, await ReplaceAsync(("queue.order", "key")));
        Assert.Equal((("5", 5), ("key", 8)), (await SettingAsync(Limit), await SettingAsync("queue.order")));
    }

    private async Task<int> ReplaceAsync(params (string Key, string? Value)[] settings)
    {
        var configs = Array.ConvertAll(settings, s => new AlterConfigsRequest.AlterableConfig { Name = s.Key, Value = s.Value });
        var request = new AlterConfigsRequest { Resources = [new() { ResourceType = 32, ResourceName = Group, Configs = configs }] };
        return (await Node.Kafka.RequestAsync<AlterConfigsResponse>(request, 2)).Responses[0].ErrorCode;
    }

    private async Task<(string Value, int Source)> SettingAsync(string key)
    {
        var request = new DescribeConfigsRequest { Resources = [new() { ResourceType = 32, ResourceName = Group }] };
        var found = (await Node.Kafka.RequestAsync<DescribeConfigsResponse>(request, 4)).Results[0].Configs.Single(c => c.Name == key);
        return (found.Value!, found.ConfigSource);
    }

    private async Task<int> DeleteOffsetsAsync()
    {
        var request = new DeleteShareGroupOffsetsRequest { GroupId = Group, Topics = [new() { TopicName = Topic }] };
        DeleteShareGroupOffsetsResponse response = await Node.Kafka.RequestAsync<DeleteShareGroupOffsetsResponse>(request, 0);
        return response.ErrorCode != 0 ? response.ErrorCode : response.Responses[0].ErrorCode;
    }
}
