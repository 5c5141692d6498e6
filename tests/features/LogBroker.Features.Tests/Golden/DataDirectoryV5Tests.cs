using static LogBroker.Features.Tests.JournaledDirectory;

namespace LogBroker.Features.Tests;

/// <summary>A data directory of format version 5, with a journal. tests/golden/data-directory-v5/README.md says what is in it.</summary>
[Guarantee("Acknowledged means durable")]
public sealed class DataDirectoryV5Tests
{
    private const string Name = "data-directory-v5";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_journal_is_replayed_and_a_clean_stop_returns_to_the_older_format(bool losesStateStore)
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using TestDirectory directory = Unpack(Name);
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
        using TestDirectory directory = Unpack(Name);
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
        using TestDirectory directory = Unpack(Name);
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
        using TestDirectory directory = Unpack(Name);
        string data = directory.File("data");
        Directory.Delete(Path.Combine(data, "journal"), recursive: true);

        using var ports = new HeldPorts(1);
        await using var server = await ServerProcess.StartAsync(data, ["--cluster", $"1@127.0.0.1:{ports.Numbers[0]}"]);
        CliRun consumed = await CliRun.Of("consume", "orders", "-p", "0", "-n", "1", "--timeout", "2m", "-s", server.GrpcAddress);
        Assert.Equal(["synced"], LinesOf(consumed));
    }
}
