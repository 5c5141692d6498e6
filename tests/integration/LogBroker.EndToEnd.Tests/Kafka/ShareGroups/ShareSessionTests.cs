using LogBroker.Kafka;
using LogBroker.Server.Kafka;
using static LogBroker.EndToEnd.Tests.ShareClient;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The epochs, partitions and end of share sessions.</summary>
public sealed class ShareSessionTests : ShareGroupTestBase
{
    [Fact]
    public async Task Epoch_0_replaces_the_session_and_keeps_its_records()
    {
        await StartAsync(3);
        Assert.Equal("0-2", await First.TakeAsync());
        First.SessionEpoch = 0;
        Assert.Equal(42, (await First.SendAsync(First.Fetch(acks: Ack(0, 2, Accept)))).ErrorCode);
        Assert.Equal(123, await First.AcknowledgeAsync(Ack(0, 2, Accept)));
        Assert.Equal("", await First.PollAsync());
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(0, 2, Accept)));
    }

    [Fact]
    public async Task Both_requests_share_one_epoch_that_errors_do_not_advance()
    {
        await StartAsync(3);
        Assert.Equal(122, await First.AcknowledgeAsync(epoch: 1, isRenewAck: false));
        Assert.Equal(122, (await First.SendAsync(First.Fetch(), f => f.ShareSessionEpoch = -1)).ErrorCode);
        Assert.Equal("0-0", await First.TakeAsync(1));
        Assert.Equal(123, await First.AcknowledgeAsync(epoch: 2, isRenewAck: false));
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(0, 0, Accept)));
        Assert.Equal(123, (await First.SendAsync(First.Fetch(), f => f.ShareSessionEpoch = 1)).ErrorCode);
        Assert.Equal("1-2", await First.TakeAsync());
    }

    [Fact]
    public async Task Sessions_and_their_partitions_are_limited()
    {
        async Task<int> OpenAsync(ShareClient client, string member, int partitions = 0)
        {
            (client.Id, client.SessionEpoch) = (member, 0);
            ShareFetchRequest request = client.Fetch(records: 0, waitMs: 0);
            request.Topics[0].Partitions =
                [.. Enumerable.Range(0, partitions).Select(index => new ShareFetchRequest.FetchPartition { PartitionIndex = index })];
            return (await client.SendAsync(request)).ErrorCode;
        }

        for (int i = 0; i < ShareSessions.SessionsMax; i++)
        {
            Assert.Equal(0, await OpenAsync(First, $"member-{i}"));
        }

        Assert.Equal(133, await OpenAsync(Second, "one-more"));
        Assert.Equal(0, await OpenAsync(Second, "member-0"));
        Assert.Equal(133, await OpenAsync(Second, "member-0", partitions: 20_001));
        await First.DisposeAsync();
        await Wait.UntilAsync(async () => await OpenAsync(Second, "one-more") == 0);
    }

    [Fact]
    public async Task A_partition_is_fetched_until_it_is_forgotten_and_its_records_stay_held()
    {
        await StartAsync(2);
        Assert.Equal("0-0", await First.TakeAsync(1));
        Assert.Equal("1-1", RangesOf(await First.SendAsync(First.Fetch(), f => f.Topics = [])));
        Assert.Empty((await First.SendAsync(First.Fetch(waitMs: 0), f => f.Topics = [])).Responses);

        await ProduceAsync(1);
        ShareFetchRequest forgets = First.Fetch();
        (forgets.Topics, forgets.ForgottenTopicsData) = ([], [new() { TopicId = IdOf(Topic), Partitions = [0] }]);
        Assert.Empty((await First.SendAsync(forgets)).Responses);
        Assert.Equal("2-2", await Second.TakeAsync());
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(0, 1, Accept)));
    }

    [Theory]
    [InlineData("ShareFetch")]
    [InlineData("ShareAcknowledge")]
    [InlineData("disconnect")]
    public async Task The_end_of_a_session_releases_its_records_to_a_waiting_fetch(string end)
    {
        await StartAsync(4);
        Assert.Equal("0-3", await First.TakeAsync());
        Task<string> waiting = Second.TakeAsync();
        First.SessionEpoch = end == "disconnect" ? 1 : -1;
        await (end == "ShareFetch" ? First.TakeAsync(acks: Ack(0, 1, Accept)) : (Task)First.AcknowledgeAsync(Ack(0, 1, Accept)));
        if (end == "disconnect")
        {
            await First.DisposeAsync();
        }

        Assert.Equal("2-3#2", await waiting);
        Second.Id = First.Id;
        Assert.Equal(122, await Second.AcknowledgeAsync());
    }

    /// <summary>KAFKA-19950. A second session of the old connection shows when the broker has noticed its end.</summary>
    [Fact]
    public async Task A_session_that_was_reopened_on_a_new_connection_outlives_the_old_one()
    {
        await StartAsync(3);
        Assert.Equal("0-1", await First.TakeAsync(2));
        (Second.Id, First.Id, First.SessionEpoch) = (First.Id, "another", 0);
        Assert.Equal("2-2", await First.TakeAsync());
        Assert.Equal("", await Second.PollAsync());

        await First.DisposeAsync();
        Assert.Equal("2-2#2", await Second.TakeAsync());
        Assert.Equal(0, await Second.AcknowledgeAsync(Ack(0, 2, Accept)));
    }

    [Fact]
    public async Task A_session_needs_no_membership()
    {
        await StartAsync(2);
        Assert.Equal("0-0", await Second.TakeAsync(1));
        Assert.Equal("1-1", await First.TakeAsync());
        await First.LeaveAsync();
        Assert.Equal(0, await First.AcknowledgeAsync(Ack(1, 1, Accept)));
    }

    [Fact]
    public async Task A_bad_partition_fails_alone()
    {
        await StartAsync(2);
        await Node.CreateAsync("other");
        Assert.Equal("0-0", await First.TakeAsync(1));
        async Task<(int Error, int Ranges)[]> FetchWithAsync(ShareFetchRequest request, params ShareFetchRequest.FetchTopic[] others)
        {
            ShareFetchResponse response = await First.SendAsync(request, f => f.Topics = [.. f.Topics, .. others]);
            return [.. response.Responses.SelectMany(t => t.Partitions).Select(p => ((int)p.ErrorCode, p.AcquiredRecords.Length))];
        }

        ShareFetchRequest.FetchTopic[] missing =
        [
            new() { TopicId = IdOf(Topic), Partitions = [new() { PartitionIndex = 7 }, new() { PartitionIndex = -1 }] },
            new() { TopicId = Guid.NewGuid(), Partitions = [new()] },
        ];
        Assert.Equal([(0, 1), (3, 0), (3, 0), (100, 0)], await FetchWithAsync(First.Fetch(acks: Ack(0, 0, Accept)), missing));

        // A partition's own loop says that the queue does not read it. Only a fetch without records is sure to wait for that.
        ShareFetchRequest.FetchTopic unread = new() { TopicId = IdOf("other"), Partitions = [new()] };
        Assert.Equal([(0, 0), (3, 0), (3, 0), (3, 0), (100, 0)], await FetchWithAsync(First.Fetch(waitMs: 0), unread));

        await Node.Broker.DeleteTopic(Topic, null, validateOnly: false, default);
        Assert.Equal(100, PartitionOf(await Second.SendAsync(Second.Fetch(waitMs: 0))).ErrorCode);
        Assert.Equal(100, await First.AcknowledgeAsync(Ack(1, 1, Accept)));
    }

    [Fact]
    public async Task A_request_without_ids_or_with_an_unknown_mode_is_invalid()
    {
        Assert.Equal(42, (await First.SendAsync(First.Fetch(), f => f.GroupId = null)).ErrorCode);
        Assert.Equal(42, (await First.SendAsync(First.Fetch(), f => f.MemberId = null)).ErrorCode);
        Assert.Equal(42, (await First.SendAsync(First.Fetch(), f => f.ShareAcquireMode = 2)).ErrorCode);
    }
}
