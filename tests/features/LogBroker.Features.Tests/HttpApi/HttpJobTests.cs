using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>Working on a queue over HTTP.</summary>
[Collection(ServerDefinition.Name)]
public sealed class HttpJobTests(ServerFixture fixture) : HttpScenario(fixture)
{
    [Fact]
    public async Task A_job_is_retried_renewed_and_accepted()
    {
        string topic = await TopicAsync(partitions: 2);
        await Client.Queues.CreateAsync("mail/" + topic, [topic], new Dictionary<string, string> { [QueueSetting.DeadLetterTopic] = "" });
        string jobs = $"queues/mail%2F{topic}/jobs";
        Assert.Equal(204, (await Http.PostAsync(jobs + "?wait=0")).Status);
        Task<HttpResult> waiting = Http.PostAsync(jobs + "?wait=60");
        await Http.WriteAsync(topic, "job");

        HttpResult first = (await waiting).Ok();
        Assert.Equal(("1", "job"), (first["attempt"], first.Json.GetProperty("record").GetProperty("value").GetString()));
        (await Http.PostAsync($"{jobs}/{first["receipt"]}/retry?delay=0")).Ok();
        HttpResult second = (await Http.PostAsync(jobs + "?wait=60")).Ok();
        Assert.Equal("2", second["attempt"]);
        (await Http.PostAsync($"{jobs}/{first["receipt"]}/renew")).Fails(409, "LOCK_LOST");
        (await Http.PostAsync($"{jobs}/{second["receipt"]}/renew")).Ok();
        Assert.Equal("done", (await Http.PostAsync($"{jobs}/{second["receipt"]}/accept")).Ok()["outcome"]);
        Assert.Equal("already-finished", (await Http.PostAsync($"{jobs}/{second["receipt"]}/accept")).Ok()["outcome"]);
        (await Http.PostAsync($"{jobs}/{first["receipt"]}/renew")).Fails(409, "LOCK_LOST");
        Assert.Equal(204, (await Http.PostAsync(jobs + "?wait=0")).Status);
    }

    [Fact]
    public async Task A_rejected_job_is_a_dead_letter_with_its_reason()
    {
        string topic = await TopicAsync();
        await Client.Queues.CreateAsync(topic, [topic]);
        await Http.WriteAsync(topic, "bad");
        HttpResult job = (await Http.PostAsync($"queues/{topic}/jobs?wait=60")).Ok();
        (await Http.PostAsync($"queues/{topic}/jobs/{job["receipt"]}/reject?reason=no such address")).Ok();

        using HttpCaller.EventReader letters = await Http.FollowAsync($"topics/{topic}.dead/events?from=start");
        Assert.Contains("no such address", (await letters.NextAsync()).Data);
        (await Http.PostAsync($"queues/{topic}/jobs/tank/accept")).Fails(400, "is not a receipt");
        (await Http.PostAsync("queues/missing/jobs")).Fails(404, "UNKNOWN_QUEUE");
    }

    [Fact]
    public async Task No_job_is_taken_from_a_queue_whose_dead_letter_topic_is_unset()
    {
        string topic = await TopicAsync();
        await Client.Queues.CreateAsync(topic, [topic]);
        await Client.Queues.UpdateAsync(topic, new() { Unset = [QueueSetting.DeadLetterTopic] });
        (await Http.PostAsync($"queues/{topic}/jobs")).Fails(400, $"logbroker queue alter {topic} --dead-letter-topic {topic}.dead");
    }

    /// <summary>A request waits for both topics at once, so it may be handed two jobs.</summary>
    [Fact]
    public async Task Jobs_that_no_client_has_seen_lose_no_attempt()
    {
        string[] topics = [await TopicAsync(), await TopicAsync()];
        string queue = topics[0];
        await Client.Queues.CreateAsync(queue, topics);
        for (int round = 0; round < 5; round++)
        {
            Task<HttpResult> waiting = Http.PostAsync($"queues/{queue}/jobs?wait=60");
            await Task.WhenAll(topics.Select(topic => Http.WriteAsync(topic, "job")));
            foreach (HttpResult job in (HttpResult[])[await waiting, await Http.PostAsync($"queues/{queue}/jobs?wait=60")])
            {
                Assert.Equal("1", job.Ok()["attempt"]);
                (await Http.PostAsync($"queues/{queue}/jobs/{job["receipt"]}/accept")).Ok();
            }
        }

        QueueDescription described = await Client.Queues.DescribeAsync(queue);
        Assert.Equal(10, described.Total.Accepted);
    }
}
