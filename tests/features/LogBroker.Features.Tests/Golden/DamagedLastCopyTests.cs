using System.Globalization;
using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>
/// Regression: a recovery repaired a damaged log as if other replicas had its records, and so truncated or deleted the last copy.
/// </summary>
public sealed class DamagedLastCopyTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(90);

    [HeavyTheory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait(TestTraits.Category, TestTraits.Long)]
    public async Task A_damaged_last_copy_is_unchanged_until_the_operator_repairs_it_or_moves_it_away(bool isMovedAway)
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = GoldenDirectory.Copy(DataDirectoryV2Tests.Name);
        string data = directory.File("data");
        string partition = Path.Combine(Directory.GetDirectories(Path.Combine(data, "topics"), "long~*").Single(), "0");
        string[] Segments() => [.. Directory.GetFiles(partition, "*.log").Order(StringComparer.Ordinal)];
        string last = Segments()[^1];
        await File.WriteAllBytesAsync(last, (await File.ReadAllBytesAsync(last))[..^200]);
        byte[][] before = [.. Segments().Select(File.ReadAllBytes)];
        (await CliRun.Of("storage", "recover", data, "--lost", "1", "--survivors", "2", "--apply")).MustSucceed();

        using var ports = new HeldPorts(1);
        string[] flags = [GoldenDirectory.NeverForget, "--node-id", "2", "--cluster", $"2@127.0.0.1:{ports.Numbers[0]}"];
        await using (var waiting = await ServerProcess.StartAsync(data, flags))
        {
            string line = await waiting.WaitForErrorAsync(l => l.Contains("may be the last copy", StringComparison.Ordinal), WaitLimit);
            Assert.Contains(partition, line, StringComparison.Ordinal);
            Assert.Equal(0, await waiting.StopAsync());
        }

        Assert.Equal(before, Segments().Select(File.ReadAllBytes));
        if (isMovedAway)
        {
            Directory.Move(partition, directory.File("kept"));
        }
        else
        {
            File.Delete(last);
        }

        await using var server = await ServerProcess.StartAsync(data, flags);
        var options = new LogBrokerClientOptions { Servers = server.GrpcAddress, RequestTimeout = WaitLimit };
        await using var client = new LogBrokerClient(options);
        await using Producer<string, string> producer = client.CreateProducer<string, string>("long");
        long end = isMovedAway ? 0 : long.Parse(Path.GetFileNameWithoutExtension(last), CultureInfo.InvariantCulture);
        Assert.Equal(end, (await producer.ProduceAsync("key", "after the recovery")).Offset);
    }
}
