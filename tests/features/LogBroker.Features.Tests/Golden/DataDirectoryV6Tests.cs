using static LogBroker.Features.Tests.JournaledDirectory;

namespace LogBroker.Features.Tests;

/// <summary>
/// A data directory of format version 6, whose journal has a checksum in each sector. tests/golden/data-directory-v6/README.md
/// describes it.
/// </summary>
[Guarantee("Acknowledged means durable")]
public sealed class DataDirectoryV6Tests
{
    private const string Name = "data-directory-v6";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_journal_is_replayed_and_a_clean_stop_returns_to_the_older_format(bool losesStateStore)
    {
        Platform.RequireLinux("it controls a broker process with signals");
        using TestDirectory directory = Unpack(Name);
        string data = directory.File("data");
        Assert.Matches("\"formatVersion\": *6", await File.ReadAllTextAsync(Path.Combine(data, "meta.json")));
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
    public async Task The_storage_commands_read_the_journal_and_report_a_flipped_bit_in_its_last_commit()
    {
        using TestDirectory directory = Unpack(Name);
        string data = directory.File("data");
        string segment = Directory.GetFiles(Path.Combine(Directory.GetDirectories(data + "/topics", "orders~*").Single(), "1"), "*.log")[0];
        Assert.DoesNotContain("journaled", await File.ReadAllTextAsync(segment), StringComparison.Ordinal);
        Assert.EndsWith("no damage\n", (await CliRun.Of("storage", "verify", data)).MustSucceed().Error);
        Assert.Equal(Journaled, LinesOf(await CliRun.Of("storage", "dump", segment, "-f", "%v\\n"))[^10..]);

        string journal = data + "/journal/0000.journal";
        byte[] bytes = await File.ReadAllBytesAsync(journal);
        bytes[bytes.AsSpan().LastIndexOf("journaled-9"u8)] ^= 1;
        await File.WriteAllBytesAsync(journal, bytes);
        CliRun verified = await CliRun.Of("storage", "verify", data);
        Assert.Equal(9, verified.ExitCode);
        Assert.Contains("0000.journal is damaged", verified.Output, StringComparison.Ordinal);
    }

    /// <summary>Writes the directory; run it by name only when a new format version gets a directory of its own.</summary>
    [Fact(Explicit = true)]
    public Task Write_the_directory() => WriteAsync(Name);
}
