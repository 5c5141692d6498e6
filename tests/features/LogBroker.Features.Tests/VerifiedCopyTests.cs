namespace LogBroker.Features.Tests;

/// <summary>An interrupted copy of a stopped node passed <c>storage verify</c>, because the segments that it had were intact.</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class VerifiedCopyTests
{
    [Fact]
    public async Task Verify_finds_what_a_copy_lacks_and_says_what_it_could_not_check()
    {
        await using LogBrokerTestServer server = await ServerTests.StartAsync(new LogBrokerTestServerOptions { InMemory = false });
        Task<CliRun> RunAsync(params string[] args) => CliRun.Of([.. args, "--servers", server.Servers]);
        (await RunAsync("topic", "create", "t", "-p", "2", "-c", "segment.bytes=64KiB")).MustSucceed();
        string input = Path.Combine(server.DirectoryPath!, "input");
        await File.WriteAllTextAsync(input, new string('x', 40_000));
        for (int i = 0; i < 8; i++)
        {
            (await RunAsync("produce", "t", input, "-z", "none", "-p", $"{i % 2}")).MustSucceed();
        }

        (await RunAsync("topic", "trim", "t", "-p", "1", "--before", "2", "--yes")).MustSucceed();
        await server.Nodes[0].StopAsync();
        string data = Path.Combine(server.DirectoryPath!, "node-1");
        string topic = Directory.GetDirectories(Path.Combine(data, "topics"), "t~*").Single();
        string[] segments = [.. Directory.GetFiles(Path.Combine(topic, "0"), "*.log").Order(StringComparer.Ordinal)];
        string marker = Path.Combine(data, "clean-shutdown");
        Assert.DoesNotContain("not checked", (await VerifyAsync(data)).MustSucceed().Error);

        await AssertFoundAsync(data, segments[0], keptBytes: null, "but began at 0");
        await AssertFoundAsync(data, segments[^1], keptBytes: null, "but ended at 4");
        await AssertFoundAsync(data, segments[^1], keptBytes: 20_000, "but ended at 4");
        await AssertFoundAsync(data, marker, keptBytes: 20, "wrong checksum");

        Directory.Delete(Path.Combine(topic, "1"), recursive: true);
        Assert.Contains("has no segments, but had offsets 2 up to 4", (await VerifyAsync(data)).Output);
        Assert.Equal(9, (await VerifyAsync(topic)).ExitCode);
        (await VerifyAsync(data, "-p", "0")).MustSucceed();
        (await VerifyAsync(Path.Combine(topic, "0"))).MustSucceed();

        await File.WriteAllBytesAsync(marker, []); // as version 0.6.0 writes it
        Assert.Contains("not checked for 1 partition", (await VerifyAsync(topic)).MustSucceed().Error);
        File.Delete(marker);
        Assert.Contains("not checked for 1 partition", (await VerifyAsync(topic)).MustSucceed().Error);
    }

    private static Task<CliRun> VerifyAsync(params string[] args) => CliRun.Of(["storage", "verify", .. args]);

    /// <summary>Deletes or shortens a file for one check.</summary>
    private static async Task AssertFoundAsync(string data, string file, int? keptBytes, string reason)
    {
        byte[] whole = await File.ReadAllBytesAsync(file);
        File.Delete(file);
        if (keptBytes is { } kept)
        {
            await File.WriteAllBytesAsync(file, whole[..kept]);
        }

        CliRun run = await VerifyAsync(data);
        Assert.Equal(9, run.ExitCode);
        Assert.Contains(reason, run.Output);
        await File.WriteAllBytesAsync(file, whole);
    }
}
