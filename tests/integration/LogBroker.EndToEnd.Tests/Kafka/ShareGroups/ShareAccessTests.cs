using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.TestKit;
using static LogBroker.EndToEnd.Tests.ShareClient;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The ACLs, quotas and audit of share groups, beyond the table that <see cref="PermissionsTests"/> checks.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class ShareAccessTests(SecuredServer secured)
{
    [Fact]
    public async Task A_topic_is_added_to_the_queue_only_by_a_member_that_may_read_it()
    {
        string name = await secured.UserAsync("share-read");
        await using ShareClient guest = await ConnectAsync(name, user: "share-guest");
        await AllowAsync("share-guest", AccessOperation.Read, AccessResource.Group, name);
        await AllowAsync("share-guest", AccessOperation.Describe, AccessResource.Topic, name);
        Assert.Equal(29, (await guest.HeartbeatAsync([name, "forbidden"])).ErrorCode);
        await guest.JoinAsync(name);
        Assert.Equal("", await guest.OffsetsAsync());
        Assert.Equal(29, PartitionOf(await guest.SendAsync(guest.Fetch(waitMs: 0))).ErrorCode);

        await AllowAsync("share-guest", AccessOperation.Read, AccessResource.Topic, name);
        await guest.HeartbeatAsync();
        await Wait.UntilAsync(async () => await guest.OffsetsAsync() == "share-read/0 from 0, lag 0");
    }

    [Fact]
    public async Task Another_user_sees_neither_the_topics_nor_the_session_of_a_member()
    {
        string name = await secured.UserAsync("share-private");
        await using ShareClient owner = await ConnectAsync(name, name);
        await using ShareClient other = await ConnectAsync(name, user: "share-other");
        await owner.JoinAsync(name);
        await owner.PollAsync();
        Assert.Equal(30, await other.ConfigureAsync("queue.backoff.ms", "1"));
        await AllowAsync("share-other", AccessOperation.Read, AccessResource.Group, name);

        Assert.Equal(29, (await other.DescribeAsync()).ErrorCode);
        Assert.Equal("", await other.OffsetsAsync());
        Assert.DoesNotContain(name, PartitionOf(await other.SendAsync(other.Fetch())).ErrorMessage, StringComparison.Ordinal);
        other.Id = owner.Id;
        Assert.Equal(122, await other.AcknowledgeAsync(epoch: -1, isRenewAck: false));
        Assert.Equal(0, await owner.AcknowledgeAsync());
    }

    [Fact]
    public async Task Naming_a_dead_letter_topic_needs_the_permissions_to_copy_records_there()
    {
        string name = await secured.UserAsync("share-letters");
        await using ShareClient owner = await ConnectAsync(name, name);
        await owner.JoinAsync(name);
        (AccessOperation Operation, string Topic)[] needed =
            [(AccessOperation.Read, name), (AccessOperation.Write, "share-dead"), (AccessOperation.Create, "share-dead")];
        for (int missing = 0; missing <= needed.Length; missing++)
        {
            string user = $"share-operator-{missing}";
            await AllowAsync(user, AccessOperation.AlterConfigs, AccessResource.Group, name);
            await Task.WhenAll(
                needed.Where((_, i) => i != missing).Select(n => AllowAsync(user, n.Operation, AccessResource.Topic, n.Topic)));
            await using ShareClient client = await ConnectAsync(name, user);
            Assert.Equal(missing < needed.Length ? 29 : 0, await client.ConfigureAsync(QueueConfigKeys.DeadLetterTopic, "share-dead"));
        }
    }

    [Fact]
    public async Task Each_change_is_audited_once()
    {
        string name = await secured.UserAsync("share-audited");
        await using ShareClient owner = await ConnectAsync(name, name);
        await owner.ConfigureAsync("queue.backoff.ms", "1");
        await owner.JoinAsync(name);
        await owner.HeartbeatAsync([name]);
        await owner.LeaveAsync();
        await owner.ResetAsync(name, 0);
        await owner.DeleteGroupAsync();
        Assert.Equal(4, File.ReadLines(secured.AuditFile).Count(line => line.Contains($"queue {name}", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_member_over_its_quota_acknowledges_but_acquires_nothing()
    {
        string name = await secured.UserAsync("share-limited");
        await using ShareClient admin = await ConnectAsync(name, "admin");
        await using ShareClient member = await ConnectAsync(name, name);
        AlterClientQuotasRequest.EntryData quota = new()
        {
            Entity = [new() { EntityType = "user", EntityName = name }],
            Ops = [new() { Key = "consumer_byte_rate", Value = 100 }],
        };
        await admin.Kafka.RequestAsync<AlterClientQuotasResponse>(new AlterClientQuotasRequest { Entries = [quota] }, 1);
        await member.JoinAsync(name);
        await admin.Kafka.RequestAsync<ProduceResponse>(Requests.Produce(name, TestBatches.Of(2, valueBytes: 50_000)), 12);
        ShareFetchResponse first = await member.SendAsync(member.Fetch(1));
        Assert.Equal(("0-0", true), (RangesOf(first), first.ThrottleTimeMs > 0));

        // The first connection may be muted by now.
        await using ShareClient again = await ConnectAsync(name, name);
        (again.Id, again.SessionEpoch) = (member.Id, member.SessionEpoch);
        Assert.Equal("", await again.TakeAsync(acks: Ack(0, 0, Accept)));
        Assert.Equal("share-limited/0 from 1, lag 1", await admin.OffsetsAsync());
    }

    private async Task AllowAsync(string user, AccessOperation operation, AccessResource resource, string name) =>
        await secured.Admin.Access.CreateRulesAsync([new AccessRule("User:" + user, operation, resource, name)]);

    /// <summary>A user's client for the group and the topic that have this name.</summary>
    private async Task<ShareClient> ConnectAsync(string name, string user) => new(
        await secured.KafkaAsync(secured.Authority.Issue(user)),
        name,
        Guid.ParseExact((await secured.Admin.Topics.GetAsync(name)).TopicId, "N"));
}
