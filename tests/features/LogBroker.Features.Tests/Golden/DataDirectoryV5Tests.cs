using System.IO.Compression;
using LogBroker.Storage;

namespace LogBroker.Features.Tests;

/// <summary>A data directory of format version 5, with a journal. tests/golden/data-directory-v5/README.md says what is in it.</summary>
public sealed class DataDirectoryV5Tests
{
    private const string Name = "data-directory-v5";
    private const int Partitions = 3;

    /// <summary>The last records of each partition. Only the journal has them.</summary>
    private static readonly string[] Journaled = [.. Enumerable.Range(0, 10).Select(number => $"journaled-{number}")];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_journal_is_replayed_and_a_clean_stop_returns_to_the_older_format(bool losesStateStore)
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using TestDirectory directory = Unpack();
        string data = directory.File("data");
        Assert.Matches("\"formatVersion\": *5", await File.ReadAllTextAsync(Path.Combine(data, "meta.json")));
        if (losesStateStore)
        {
            Directory.Delete(Path.Combine(data, "state"), recursive: true);
        }

        await using var server = await ServerProcess.StartAsync(data);
        for (int partition = 0; partition < Partitions; partition++)
        {
            CliRun consumed = await CliRun.Of("consume", "orders", "-p", $"{partition}", "--from", "-10", "-s", server.GrpcAddress);
            Assert.Equal(Journaled, LinesOf(consumed));
        }

        Assert.Equal(0, await server.StopAsync());
        Assert.Matches("\"formatVersion\": *1", await File.ReadAllTextAsync(Path.Combine(data, "meta.json")));
        Assert.False(Directory.Exists(Path.Combine(data, "journal")));
    }

    [Fact]
    public async Task The_storage_commands_show_the_records_that_only_the_journal_has()
    {
        using TestDirectory directory = Unpack();
        string data = directory.File("data");
        string segment = Directory.GetFiles(Path.Combine(Directory.GetDirectories(data + "/topics", "orders~*").Single(), "1"), "*.log")[0];
        Assert.DoesNotContain("journaled", await File.ReadAllTextAsync(segment), StringComparison.Ordinal);

        Assert.EndsWith("no damage\n", (await CliRun.Of("storage", "verify", data)).MustSucceed().Error);
        Assert.Equal(Journaled, LinesOf(await CliRun.Of("storage", "dump", data, "-t", "orders", "-p", "1", "-f", "%v\\n"))[^10..]);
        Assert.Equal(Journaled, LinesOf(await CliRun.Of("storage", "dump", segment, "-f", "%v\\n"))[^10..]);
        Assert.DoesNotContain("journaled", await File.ReadAllTextAsync(segment), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_journal_is_reported_by_verify_and_by_a_single_node()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using TestDirectory directory = Unpack();
        string data = directory.File("data");
        Directory.Delete(Path.Combine(data, "journal"), recursive: true);

        CliRun verified = await CliRun.Of("storage", "verify", data);
        Assert.Equal(9, verified.ExitCode);
        Assert.Contains("journal is missing", verified.Output, StringComparison.Ordinal);

        await using var server = await ServerProcess.StartAsync(data);
        Assert.Equal(0, await server.StopAsync());
        Assert.Contains(server.ErrorLines, line => line.Contains("The journal is damaged", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_single_node_cluster_continues_without_its_journal_although_no_leader_can_restore_its_vote()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using TestDirectory directory = Unpack();
        string data = directory.File("data");
        Directory.Delete(Path.Combine(data, "journal"), recursive: true);

        using var ports = new HeldPorts(1);
        await using var server = await ServerProcess.StartAsync(data, ["--cluster", $"1@127.0.0.1:{ports.Numbers[0]}"]);
        CliRun consumed = await CliRun.Of("consume", "orders", "-p", "0", "-n", "1", "--timeout", "2m", "-s", server.GrpcAddress);
        Assert.Equal(["synced"], LinesOf(consumed));
    }

    /// <summary>Writes the directory; run it by name only when a new format version gets a directory of its own.</summary>
    [Fact(Explicit = true)]
    public async Task Write_the_directory()
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using var directory = new TestDirectory();
        string data = directory.File("data");
        string afterPowerCut = directory.File("cut");
        await using var server = await ServerProcess.StartAsync(data);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("orders", Partitions, ("retention.ms", "-1"));
        for (int number = 0; !File.ReadAllText(data + "/meta.json").Contains("journal", StringComparison.Ordinal); number++)
        {
            Assert.Null((await client.ProduceAsync("orders", number % Partitions, "synced")).Error);
        }

        CopyWithoutPreallocation(data, afterPowerCut);
        foreach (string value in Journaled)
        {
            for (int partition = 0; partition < Partitions; partition++)
            {
                Assert.Null((await client.ProduceAsync("orders", partition, value)).Error);
            }
        }

        await server.KillAsync();
        foreach (string file in Directory.GetFiles(data + "/journal"))
        {
            await using var packed = new GZipStream(
                File.Create($"{afterPowerCut}/journal/{Path.GetFileName(file)}.gz"), CompressionLevel.SmallestSize);
            await packed.WriteAsync(await File.ReadAllBytesAsync(file));
        }

        GoldenDirectory.Keep(afterPowerCut, Name);
    }

    /// <summary>Copies all but the journal's files, and of each segment only its batches.</summary>
    private static void CopyWithoutPreallocation(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            if (file.StartsWith(from + "/topics", StringComparison.Ordinal) && Path.GetExtension(file) == ".log")
            {
                File.WriteAllBytes(copy, [.. LogVerifier.Dump(HostSystem.Disk, file).SelectMany(batch => batch.Bytes.ToArray())]);
            }
            else if (Path.GetExtension(file) != ".journal" && Path.GetFileName(file) != "LOCK")
            {
                File.Copy(file, copy);
            }
        }
    }

    private static TestDirectory Unpack()
    {
        TestDirectory directory = GoldenDirectory.Copy(Name);
        foreach (string packed in Directory.GetFiles(directory.File("data/journal")))
        {
            using (var source = new GZipStream(File.OpenRead(packed), CompressionMode.Decompress))
            using (FileStream target = File.Create(Path.ChangeExtension(packed, null)))
            {
                source.CopyTo(target);
            }

            File.Delete(packed);
        }

        return directory;
    }

    private static string[] LinesOf(CliRun run) => run.MustSucceed().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
