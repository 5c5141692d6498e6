using System.IO.Pipelines;
using System.Text;
using LogBroker.Cli;

namespace LogBroker.Client.Tests;

/// <summary>The input of <c>produce</c>, in the encodings that editors, Windows and spreadsheets use.</summary>
public sealed class TextFileInputTests
{
    private const string Lines = "k1:v1\nk2:grüß\n\nk3:\n";

    public static TheoryData<byte[]> Texts => new(
        Encoding.UTF8.GetBytes('\ufeff' + Lines),
        Encoding.UTF8.GetBytes('\ufeff' + Lines.Replace("\n", "\r\n")),
        Encoding.Unicode.GetBytes('\ufeff' + Lines.Replace("\n", "\r\n")),
        Encoding.BigEndianUnicode.GetBytes('\ufeff' + Lines),
        Encoding.UTF32.GetBytes('\ufeff' + Lines),
        Encoding.UTF8.GetBytes('\ufeff' + Lines.Replace("\nk", "\n\ufeffk") + '\ufeff'));

    /// <summary>Regression: the first key began with an invisible byte-order mark, so lookups did not find it.</summary>
    [Theory]
    [MemberData(nameof(Texts))]
    public async Task TextWithAByteOrderMarkIsReadLikePlainText(byte[] saved)
    {
        // Reads in pieces of several lengths, because a pipe returns whatever is available.
        foreach (int piece in (int[])[1, 2, 3, 1000])
        {
            Assert.Equal(Lines.Split('\n')[..^1], await SplitAsync(saved, piece, "\n"));
        }
    }

    [Theory]
    [InlineData("a\r\nb\r\n\r\nc\r\n\r\n", "\n\n", "a\nb|c")]
    [InlineData("a\r\nb;c\r;d\r", ";", "a\nb|c\r|d\r")]
    [InlineData("a\nb\r\nc\r\n", "\r\n", "a\nb|c")]
    [InlineData("a\rb\r\r\n\u0001\n", "\n", "a\rb\r|\u0001")]
    public async Task MarkedTextIsSplitOnlyAtTheDelimiter(string text, string delimiter, string records)
    {
        foreach (int piece in (int[])[1, 2, 3, 1000])
        {
            Assert.Equal(records.Split('|'), await SplitAsync(Encoding.UTF8.GetBytes('\ufeff' + text), piece, delimiter));
            Assert.Equal(records.Split('|'), await SplitAsync(Encoding.Unicode.GetBytes('\ufeff' + text), piece, delimiter));
        }
    }

    /// <summary>A reader that fills its buffer first would hold these lines back until the writer sends more.</summary>
    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task LinesOfAnOpenPipeAreNotHeldBack(string name)
    {
        var pipe = new Pipe();
        var lines = new ChunkReader(new TextFileInput(pipe.Reader.AsStream(), "a.txt"), "\n"u8.ToArray());
        string line = new('a', 4092);
        await pipe.Writer.WriteAsync(Encoding.GetEncoding(name).GetBytes($"\ufeff{line}\n"));
        Assert.Equal(line.Length, (await lines.ReadAsync(TestContext.Current.CancellationToken))?.Length);
    }

    [Fact]
    public async Task InvalidBytesAfterAUtf8MarkAreNotReplaced() =>
        Assert.Equal([0xe4, 0x0a], await ReadAsync([0xef, 0xbb, 0xbf, 0xe4, 0x0a], 1000));

    public static TheoryData<byte[]> Binaries => new(
        [0xff, 0xfd, 0, 1, 2, (byte)'\n', 0xff, (byte)'\n', 0xef, 0xbb],
        Encoding.Unicode.GetBytes("a\r\n"),
        [0xef, 0xbb],
        [0xfe],
        Encoding.UTF8.GetBytes("a\r\nb\r\n"),
        Encoding.UTF8.GetBytes("a\n\ufeffb"),
        []);

    [Theory]
    [MemberData(nameof(Binaries))]
    public async Task InputWithoutAByteOrderMarkIsReadByteForByte(byte[] saved)
    {
        foreach (int piece in (int[])[1, 3, 1000])
        {
            Assert.Equal(saved, await ReadAsync(saved, piece));
        }
    }

    public static TheoryData<byte[]> Records => new(
        Encoding.UTF8.GetBytes("\ufeff{\"value\":\"ä\"}\r\n\r\n\ufeff{\"value\":\"b\"}"),
        Encoding.Unicode.GetBytes("\ufeff{\"value\":\"ä\"}\r\n\ufeff{\"value\":\"b\"}\r\n  \r\n"),
        Encoding.UTF8.GetBytes("{\"value\":\"ä\"}\n\ufeff{\"value\":\"b\"}\n"),
        Encoding.BigEndianUnicode.GetBytes("\ufeff{\"value\":\"ä\"}\n{\"value\":\"b\"}\n"));

    [Theory]
    [MemberData(nameof(Records))]
    public async Task JsonLinesAreReadInEveryForm(byte[] saved)
    {
        JsonlRecordSource source = Json(saved);
        Assert.Equal("ä", Encoding.UTF8.GetString((await source.ReadAsync(default))!.Value.Value!.Value.Span));
        Assert.Equal("b", Encoding.UTF8.GetString((await source.ReadAsync(default))!.Value.Value!.Value.Span));
        Assert.Null(await source.ReadAsync(default));
    }

    [Theory]
    [InlineData("{\"value\":\u00a0\"a\"}", "non-breaking space")]
    [InlineData("{\u201cvalue\u201d:1}", "quotation mark")]
    [InlineData("{\"value\":1}\ufeff{\"value\":2}", "byte-order mark")]
    [InlineData("{\"value\":1}\r{\"value\":2}\r", "not in \\r alone")]
    [InlineData("{\0}\0\r\0\n\0", "UTF-16 without a byte-order mark")]
    [InlineData("{\0}\0", "save a.jsonl as UTF-8")]
    [InlineData("{\"records\":[", "the document of consume -o json")]
    public async Task UnreadableInputIsReported(string line, string expectedError)
    {
        var e = await Assert.ThrowsAsync<CliException>(async () => await Json(Encoding.UTF8.GetBytes(line)).ReadAsync(default));
        Assert.Contains(expectedError, e.Message + e.Hint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task TwoEncodingsInOneInputAreReported()
    {
        byte[] joined = [.. Encoding.Unicode.GetBytes("\ufeff{\"value\":1}\n"), .. "{\"value\":2}"u8, .. "\n\n"u8];
        JsonlRecordSource source = Json(joined);
        await source.ReadAsync(default);
        var e = await Assert.ThrowsAsync<CliException>(async () => await source.ReadAsync(default));
        Assert.StartsWith("a.jsonl begins with the byte-order mark of utf-16", e.Message, StringComparison.Ordinal);
        Assert.Contains("save it as UTF-8", e.Hint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ALineThatIsNotUtf8CostsOnlyThatLine()
    {
        JsonlRecordSource source = Json(Encoding.Latin1.GetBytes("{\"value\":\"ä\"}\n{\"value\":\"b\"}\n"));
        var e = await Assert.ThrowsAsync<CliException>(async () => await source.ReadAsync(default));
        Assert.True(e.IsRecordError);
        Assert.Equal("save a.jsonl as UTF-8", e.Hint);
        Assert.Equal("b", Encoding.UTF8.GetString((await source.ReadAsync(default))!.Value.Value!.Value.Span));
    }

    /// <summary>The carriage return is kept as part of the value, but the user may not know that it is there.</summary>
    [Fact]
    public async Task CarriageReturnsLeftInValuesCauseAWarning()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        CliCall plain = (await CliCall.RunAsync(broker, ["produce", "t"], input: "a\r\nb\r\n")).MustSucceed();
        Assert.Contains("-D '\\r\\n'", plain.Error);
        CliCall withDelimiter = (await CliCall.RunAsync(broker, ["produce", "t", "-D", "\\r\\n"], input: "c\r\nd\r\n")).MustSucceed();
        Assert.DoesNotContain("\\r", withDelimiter.Error);
        CliCall bytes = (await CliCall.RunAsync(broker, ["produce", "t", "-i", "bytes"], input: "\ufeffe\r\n")).MustSucceed();
        Assert.DoesNotContain("mark", bytes.Error);
        Assert.Equal(["a\r", "b\r", "c", "d", "\ufeffe\r"], broker.Partition("t").Values());
    }

    private static JsonlRecordSource Json(byte[] saved) =>
        new(new ChunkReader(new TextFileInput(new MemoryStream(saved), "a.jsonl"), "\n"u8.ToArray()), new(), false)
        {
            InputName = "a.jsonl",
        };

    private static async Task<string[]> SplitAsync(byte[] saved, int pieceBytes, string delimiter)
    {
        var chunks = new ChunkReader(new TextFileInput(new Trickle(saved, pieceBytes), "a.txt"), Encoding.UTF8.GetBytes(delimiter));
        var records = new List<string>();
        while (await chunks.ReadAsync(default) is { } record)
        {
            records.Add(Encoding.UTF8.GetString(record.Span));
        }

        return [.. records];
    }

    private static async Task<byte[]> ReadAsync(byte[] saved, int pieceBytes)
    {
        var input = new TextFileInput(new Trickle(saved, pieceBytes), "a.txt");
        var read = new MemoryStream();
        byte[] buffer = new byte[5];
        while (await input.ReadAsync(buffer) is var count and > 0)
        {
            read.Write(buffer, 0, count);
        }

        return read.ToArray();
    }

    private sealed class Trickle(byte[] bytes, int pieceBytes) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(buffer.Length, pieceBytes)], cancellationToken);
    }
}
