using System.IO.Compression;
using System.Text;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>Imports of exports, of compressed files, and of text that may be in another format.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed class CliImportTests(CliBroker broker)
{
    [Theory]
    [InlineData("jsonl")]
    [InlineData("json")]
    public async Task An_export_is_imported_with_old_times_and_records_that_fit_only_compressed(string format)
    {
        (string source, string target) = (await broker.NewTopic(), await broker.NewTopic());
        string records = $$"""
            {"timestampMs":-315619200000,"value":"born"}
            {"timestampMs":-1,"value":"{{new string('x', 2_000_000)}}"}
            {"timestampMs":-9000000000000000000,"value":null}
            """;
        (await broker.RunWith(records, "produce", source, "-i", "jsonl", "-z", "zstd")).MustSucceed();
        string export = (await broker.Run("consume", source, "-o", format)).MustSucceed().Output;
        (await broker.RunWith(export, "produce", target, "-i", "jsonl")).MustSucceed();
        Assert.Equal(export.Replace(source, target), (await broker.Run("consume", target, "-o", format)).Output);
        Assert.Equal("-315619200000\n-1\n-9000000000000000000\n", (await broker.Run("consume", target, "-f", "%T")).Output);
    }

    [Theory]
    [InlineData("lines", "a\n", "b\n", "a\nb\n")]
    [InlineData("csv", "n\n1\n", "2\n", "{\"n\":\"1\"}\n{\"n\":\"2\"}\n")]
    [InlineData("jsonl", "{\"value\":1}\n", "{\"value\":2}\n\u001a", "1\n2\n")]
    public async Task Every_member_of_a_gzip_file_is_read(string input, string first, string second, string records)
    {
        using var directory = new TestDirectory();
        string topic = await broker.NewTopic();
        File.WriteAllBytes(directory.File("in.gz"), [.. Gzip(first), .. Gzip(second)]);
        (await broker.Run("produce", topic, directory.File("in.gz"), "-i", input)).MustSucceed();
        Assert.Equal(records, (await broker.Run("consume", topic)).Output);
    }

    /// <summary>In the real program, because its runtime configuration turns the validation on.</summary>
    [Theory]
    [InlineData(10, "", "is truncated or damaged")]
    [InlineData(0, "appended\n", "has other data after its gzip data")]
    public async Task A_damaged_gzip_file_fails_and_no_partial_line_is_written(int missingBytes, string appended, string message)
    {
        using var directory = new TestDirectory();
        (string topic, string path) = (await broker.NewTopic(), directory.File("in.gz"));
        File.WriteAllBytes(path, [.. Gzip("one\nthe second line")[..^missingBytes], .. Encoding.UTF8.GetBytes(appended)]);
        ProgramResult run = await ProgramRun.RunAsync(CliBroker.ProgramPath, ["produce", topic, path], broker.Environment);
        Assert.Contains(message, run.Error);
        Assert.Equal((8, "one\n"), (run.ExitCode, (await broker.Run("consume", topic)).Output));
    }

    [Theory]
    [InlineData("a\n\u001a", "a\n", "Ctrl-Z")]
    [InlineData("a\rb\r", "a\rb\r\n", "add -D '\\r'")]
    [InlineData("a\nb\r\n", "a\nb\r\n", "mixed line ends: record 2")]
    [InlineData("a\r\nb\nc\r\n", "a\nb\nc\n", "record 2 has several lines", "\\r\\n")]
    [InlineData("a\n\n", "a\n\n", "record 2 is a blank line")]
    [InlineData("a\0\u001a", "a\0\u001a\n", "record 1 is not UTF-8 text")]
    public async Task Suspicious_text_gets_a_note(string input, string records, string note, string delimiter = "\\n")
    {
        string topic = await broker.NewTopic();
        Assert.Contains(note, (await broker.RunWith(input, "produce", topic, "-D", delimiter)).MustSucceed().Error);
        Assert.Equal(records, (await broker.Run("consume", topic)).Output);
    }

    private static byte[] Gzip(string text)
    {
        var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Optimal))
        {
            gzip.Write(Encoding.UTF8.GetBytes(text));
        }

        return compressed.ToArray();
    }
}
