namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// More partitions than the open file limit. The broker used to crash with "Out of memory" after creating them, and at each start.
/// </summary>
[Guarantee("Overload does not stop a broker")]
public sealed class DescriptorLimitTests
{
    private const string Limiter = "/usr/bin/prlimit";
    private const int Partitions = 400;

    [Fact]
    public async Task Fault30_more_partitions_than_descriptors_are_served_and_start_again_with_fewer()
    {
        if (!File.Exists(Limiter))
        {
            Assert.Skip("prlimit is not installed");
        }

        using var directory = new TestDirectory();
        string data = directory.File("data");
        await using (var server = await ServerProcess.StartAsync(data, wrapper: [Limiter, "--nofile=400:400"]))
        {
            await using var client = new TestClient(server);
            await client.CreateTopicAsync("t", Partitions);
            foreach (int partition in new[] { 0, Partitions / 2, Partitions - 1 })
            {
                Assert.Equal(0, (await client.ProduceAsync("t", partition, "kept")).Receipt.BaseOffset);
            }

            await server.KillAsync();
        }

        await using var again = await ServerProcess.StartAsync(data, wrapper: [Limiter, "--nofile=340:340"]);
        await using var reader = new TestClient(again);
        foreach (int partition in Enumerable.Range(0, Partitions))
        {
            Assert.Null((await reader.FetchAsync("t", partition, 0)).Error);
        }

        foreach (int partition in new[] { 0, Partitions / 2, Partitions - 1 })
        {
            Assert.Equal([(0, "kept")], TestClient.Records((await reader.FetchAsync("t", partition, 0)).Batches));
        }

        Assert.Equal(0, (await reader.ProduceAsync("t", 1, "first")).Receipt.BaseOffset);
        Assert.Equal(0, await again.StopAsync());
    }

    [Fact]
    public async Task Input50_an_open_file_limit_that_is_too_low_fails_the_start()
    {
        if (!File.Exists(Limiter))
        {
            Assert.Skip("prlimit is not installed");
        }

        using var directory = new TestDirectory();
        string data = directory.File("data");
        var refused = await ProgramRun.RunAsync(
            Limiter, ["--nofile=200:200", ServerProcess.ProgramPath, "--data-dir", data, "--grpc", "127.0.0.1:0", "--http", "127.0.0.1:0"]);
        Assert.Equal(78, refused.ExitCode);
        Assert.Contains("200 open files (RLIMIT_NOFILE), and needs at least 320", refused.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(data));
    }
}
