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
        Encoding.Unicode.GetBytes(Clean),
        Encoding.BigEndianUnicode.GetBytes(Clean),
        Encoding.UTF8.GetBytes(Clean.Replace("\n{", "\n\ufeff{")));

    [Theory]
    [MemberData(nameof(Saved))]
    public void EveryEncodingDecodesToTheSameText(byte[] content) =>
        Assert.Equal(Clean, Encoding.UTF8.GetString(SavedText.ToUtf8(content)));

    [Fact]
    public void TwoEncodingsInOneFileAreReported()
    {
        byte[] joined = [.. Encoding.Unicode.GetBytes("\ufeff{}\n"), .. "{}\n"u8];
        Assert.Contains("two encodings", Assert.Throws<FormatException>(() => SavedText.ToUtf8(joined)).Message, StringComparison.Ordinal);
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
