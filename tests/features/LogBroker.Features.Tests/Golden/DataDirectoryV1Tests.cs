using LogBroker.Protocol.V1;

namespace LogBroker.Features.Tests;

/// <summary>
/// Every version must open this data directory of format version 1, which a broker left after a clean shutdown.
/// tests/golden/data-directory-v1/README.md describes it.
/// </summary>
[Guarantee("Planned changes lose nothing")]
public sealed class DataDirectoryV1Tests
{
    internal const string Name = "data-directory-v1";

    [Fact]
    public async Task Every_record_and_the_state_are_read()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = GoldenDirectory.Copy(Name);
        await using var server = await ServerProcess.StartAsync(directory.File("data"), [GoldenDirectory.NeverForget]);
        await using var client = new TestClient(server);
        var topics = await client.CallAsync(TopicMethods.ListTopics, new ListTopicsRequest());
        Assert.Equal(["long", "packed", "plain", "trimmed"], topics.Topics.Where(t => !t.Internal).Select(t => t.Name).Order());
        string[] segments = Directory.GetFiles(directory.File("data/topics"), "*.log", SearchOption.AllDirectories);
        Assert.True(segments.Length > 6, "only one segment each");
        await GoldenDirectory.CheckRecordsAsync(client, GoldenDirectory.TrimmedTo);
        var refused = await client.FetchAsync("trimmed", 0, 0);
        Assert.Equal("OFFSET_OUT_OF_RANGE", TestClient.Explain(refused.Error).Reason);
        var config = (await client.CallAsync(TopicMethods.GetTopic, new GetTopicRequest { Name = "plain" })).Config;
        Assert.Equal("memory", config.Single(entry => entry.Key == "durability").Value);
        await GoldenDirectory.CheckProducerAsync(client);
        await GoldenDirectory.CheckAppendAndStopAsync(server, client);
    }

    [Fact]
    public async Task Without_its_state_store_every_record_is_read_and_the_rebuild_is_logged()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = GoldenDirectory.Copy(Name);
        Directory.Delete(directory.File("data/state"), recursive: true);
        await using var server = await ServerProcess.StartAsync(directory.File("data"), [GoldenDirectory.NeverForget]);
        await using var client = new TestClient(server);
        // The log start was in the state store, so the records before it reappear unless their segment is deleted.
        await GoldenDirectory.CheckRecordsAsync(client, 0);
        await server.WaitForErrorAsync(
            line => line.Contains("state", StringComparison.OrdinalIgnoreCase)
                && line.Contains("rebuilt", StringComparison.OrdinalIgnoreCase),
            TestClient.CallTime);
        await GoldenDirectory.CheckProducerAsync(client);
        await GoldenDirectory.CheckAppendAndStopAsync(server, client);
    }

    /// <summary>Writes the directory. Run it by name only for a new format version, and never overwrite an existing directory.</summary>
    [Fact(Explicit = true)]
    public async Task Write_the_directory()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = new TestDirectory();
        await GoldenDirectory.WriteAsync(directory.File("data"));
        GoldenDirectory.Keep(directory.File("data"), Name);
    }
}
