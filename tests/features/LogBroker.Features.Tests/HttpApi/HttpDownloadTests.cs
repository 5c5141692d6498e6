namespace LogBroker.Features.Tests;

/// <summary>Ranges whose topic changes while they are downloaded.</summary>
[Collection(ServerDefinition.Name)]
public sealed class HttpDownloadTests(ServerFixture fixture) : HttpScenario(fixture)
{
    [Fact]
    public async Task A_range_that_ends_in_the_future_sends_the_existing_records()
    {
        string topic = await TopicAsync();
        await Http.WriteAsync(topic, "first");
        using var lines = new StreamReader(await Http.Http.GetStreamAsync($"topics/{topic}/records?until=2"));
        Assert.Contains("first", await lines.ReadLineAsync());
        await Http.WriteAsync(topic, "second");
        Assert.Contains("second", await lines.ReadToEndAsync());
    }

    [HeavyTheory]
    [InlineData("trim --before 79")]
    [InlineData("delete")]
    public async Task A_download_fails_if_its_records_are_deleted(string change)
    {
        string topic = await TopicAsync();
        await FillAsync(topic);
        await using Stream body = await Http.Http.GetStreamAsync($"topics/{topic}/records");
        (await CliRun.Of(["topic", .. change.Split(' '), topic, "--yes", "-s", Server.GrpcAddress])).MustSucceed();
        await Client.Topics.EnsureAsync(topic, spec => spec.Partitions = 1);
        await FillAsync(topic);
        await Assert.ThrowsAnyAsync<IOException>(() => body.CopyToAsync(Stream.Null));
    }

    /// <summary>Writes more than the buffers between the log and the client hold.</summary>
    private async Task FillAsync(string topic)
    {
        for (int i = 0; i < 10; i++)
        {
            await Http.WriteAsync(topic, string.Join(' ', Enumerable.Repeat(new string('x', 500_000), 8)));
        }
    }
}
