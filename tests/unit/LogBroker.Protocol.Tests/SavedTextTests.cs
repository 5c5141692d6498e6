using System.Text;

namespace LogBroker.Protocol.Tests;

/// <summary>Text as editors and Windows save it.</summary>
public sealed class SavedTextTests
{
    private const string Clean = "{\"a\": \"ü\"}\r\n{}\n";

    public static TheoryData<byte[]> Saved => new(
        Encoding.UTF8.GetBytes(Clean),
        Encoding.UTF8.GetBytes('\ufeff' + Clean),
        Encoding.Unicode.GetBytes('\ufeff' + Clean),
        Encoding.BigEndianUnicode.GetBytes('\ufeff' + Clean),
        Encoding.UTF32.GetBytes('\ufeff' + Clean),
        Encoding.UTF8.GetBytes(Clean.Replace("\n{", "\n\ufeff{")));

    [Theory]
    [MemberData(nameof(Saved))]
    public void EveryEncodingDecodesToTheSameText(byte[] content)
    {
        Assert.Equal(Clean, SavedText.Decode(content));
        Assert.Equal(Clean, SavedText.DecodeLeniently(content));
    }

    /// <summary>After a mark, a <see cref="StreamReader"/> may replace invalid bytes although its encoding is strict.</summary>
    [Theory]
    [InlineData("61 e4 61", "is not UTF-8")]
    [InlineData("61 c3", "is not UTF-8")]
    [InlineData("efbbbf e4 61", "is not UTF-8")]
    [InlineData("6100 6200", "UTF-16 without a byte-order mark")]
    [InlineData("fffe 7b00 7d00 7b7d0a", "two encodings")]
    [InlineData("fffe 00d8 6100", "is not valid utf-16")]
    [InlineData("feff d800 0061", "is not valid utf-16BE")]
    [InlineData("fffe0000 00002000", "is not valid utf-32")]
    public void InvalidTextIsRefusedWithItsCause(string hex, string cause)
    {
        byte[] content = Convert.FromHexString(hex.Replace(" ", ""));
        string message = Assert.Throws<FormatException>(() => SavedText.Decode(content)).Message;
        Assert.Contains(cause, message, StringComparison.Ordinal);
        Assert.EndsWith("save it as UTF-8", message, StringComparison.Ordinal);
    }

    [Fact]
    public void AReplacementCharacterInTheFileIsValid() =>
        Assert.Equal("a\ufffd", SavedText.Decode(Encoding.Unicode.GetBytes("\ufeffa\ufffd")));

    [Fact]
    public void ANodesFileMayHaveCommentsInACodePageOrBeUtf16WithoutAMark()
    {
        Assert.Equal("# f?r", SavedText.DecodeLeniently(Encoding.Latin1.GetBytes("# für"), "?"));
        Assert.Equal("# f?r", SavedText.DecodeLeniently([.. SavedText.Utf8Mark, .. Encoding.Latin1.GetBytes("# für")], "?"));
        Assert.Equal(Clean, SavedText.DecodeLeniently(Encoding.Unicode.GetBytes(Clean)));
        Assert.Equal(Clean, SavedText.DecodeLeniently(Encoding.BigEndianUnicode.GetBytes(Clean)));
    }

    [Theory]
    [InlineData("{\n\u00a0 1", 1, 0, "non-breaking space")]
    [InlineData("{\u201ca", 0, 1, "quotation mark")]
    [InlineData("{}\ufeff{}", 0, 2, "byte-order mark")]
    [InlineData("{}", 0, 1, null)]
    [InlineData("{}", 3, 1, null)]
    [InlineData("{}", 0, 9, null)]
    public void InvisibleCharactersAreDescribedByName(string text, long line, long at, string? named)
    {
        string? disguise = SavedText.Disguise(Encoding.UTF8.GetBytes(text), line, at);
        Assert.Equal(named is null, disguise is null);
        Assert.Contains(named ?? "", disguise ?? "", StringComparison.Ordinal);
    }
}
