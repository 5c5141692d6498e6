using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

public sealed class OlderBrokerSearchTests
{
    [Fact]
    public async Task A_broker_without_search_causes_an_error_instead_of_an_empty_result()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("orders", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 1, topic: "orders");

        var error = await Assert.ThrowsAsync<LogBrokerException>(
            async () => await client.SearchAsync("orders", new SearchQuery { Text = "refund" }).ToListAsync());
        Assert.Equal(ErrorCode.UnsupportedVersion, error.Reason);
        Assert.Contains($"{broker.Address} is too old", error.Message);
    }

    [Fact]
    public async Task A_broker_that_would_ignore_the_newer_fields_is_refused_and_still_serves_released_searches()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("orders", 1));
        broker.HasSearch = true;
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 1, topic: "orders");
        var released = new SearchQuery { Text = "a", Where = ["key exists"], UntilOffsets = new Dictionary<int, long> { [0] = 1 } };
        Assert.Empty(await client.SearchAsync("orders", released).ToListAsync());

        Func<Task>[] newer =
        [
            () => client.SearchAsync("orders", released with { Query = "b" }).ToListAsync().AsTask(),
            () => client.SearchAsync("orders", released with { Decode = true }).ToListAsync().AsTask(),
            () => client.SearchAsync("orders", released with { NewestFirst = true }).ToListAsync().AsTask(),
            () => client.SearchCountsAsync("orders", released, TimeSpan.FromHours(1)).ToListAsync().AsTask(),
        ];
        foreach (Func<Task> search in newer)
        {
            var error = await Assert.ThrowsAsync<LogBrokerException>(search);
            Assert.Equal(ErrorCode.UnsupportedVersion, error.Reason);
            Assert.Contains($"{broker.Address} is too old for queries", error.Message);
        }
    }

    [Theory]
    [InlineData("a or not value.level in (error, warn)")]
    [InlineData("value.total between 1 and 2")]
    public async Task A_broker_that_would_parse_an_operator_as_a_search_term_is_refused(string query)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("orders", 1));
        broker.HasQuery = true;
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 1, topic: "orders");
        Assert.Empty(await client.SearchAsync("orders", new() { Query = "logged in" }).ToListAsync());

        var error = await Assert.ThrowsAsync<LogBrokerException>(
            () => client.SearchAsync("orders", new() { Query = query }).ToListAsync().AsTask());
        Assert.Equal(ErrorCode.UnsupportedVersion, error.Reason);
        Assert.Contains("too old for 'in' and 'between'", error.Message);
    }
}
