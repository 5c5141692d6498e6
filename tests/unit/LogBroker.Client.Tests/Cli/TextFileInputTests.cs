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
        Encoding.UTF8.GetBytes('\ufeff' + Lines.Replace("\nk", "\n\ufeffk")));

    /// <summary>Regression: the first key began with an invisible byte-order mark, so lookups did not find it.</summary>
    [Theory]
    [MemberData(nameof(Texts))]
    public async Task TextWithAByteOrderMarkIsReadLikePlainText(byte[] saved)
    {
        // Reads in pieces of several lengths, because a pipe returns whatever is available.
        foreach (int piece in (int[])[1, 2, 3, 1000])
        {
            Assert.Equal(Lines, Encoding.UTF8.GetString(await ReadAsync(saved, piece, isJson: false)));
        }
    }

    public static TheoryData<byte[]> Binaries => new(
        [0xff, 0xfe, 0, 1, 2, (byte)'\n', 0xff, (byte)'\n', 0xef, 0xbb],
        [0xef, 0xbb, 0xbf, 0xff, (byte)'\r', (byte)'\n', 0xef, 0xbb, 0xbf],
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
            Assert.Equal(saved, await ReadAsync(saved, piece, isJson: false));
        }
    }

    [Fact]
    public async Task BinaryInputIsUnchanged()
    {
        var random = new Random(7);
        for (int i = 0; i < 2_000; i++)
        {
            byte[] saved = new byte[random.Next(20, 200)];
            random.NextBytes(saved);
            (saved[0], saved[1]) = i % 2 == 0 ? ((byte)0xff, (byte)0xfe) : ((byte)0xfe, (byte)0xff);
            Assert.Equal(saved, await ReadAsync(saved, 1000, isJson: false));
        }
    }

    public static TheoryData<byte[]> Records => new(
        Encoding.UTF8.GetBytes("\ufeff{\"value\":\"ä\"}\r\n\r\n\ufeff{\"value\":\"b\"}"),
        Encoding.Unicode.GetBytes("\ufeff{\"value\":\"ä\"}\r\n\ufeff{\"value\":\"b\"}\r\n  \r\n"),
        Encoding.Unicode.GetBytes("{\"value\":\"ä\"}\n{\"value\":\"b\"}\n"),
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
        await Assert.ThrowsAsync<CliException>(async () => await source.ReadAsync(default));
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
        new(new ChunkReader(new TextFileInput(new MemoryStream(saved), isJson: true, keepsCr: false), "\n"u8.ToArray()), new(), false);

    private static async Task<byte[]> ReadAsync(byte[] saved, int pieceBytes, bool isJson)
    {
        var input = new TextFileInput(new Trickle(saved, pieceBytes), isJson, keepsCr: false);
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
