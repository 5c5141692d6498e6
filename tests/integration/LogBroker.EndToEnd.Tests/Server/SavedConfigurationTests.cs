using System.Collections;
using System.Text;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Configuration as editors and Windows save it.</summary>
public sealed class SavedConfigurationTests
{
    private const string Content = "{\r\n  \"TopicDefaults\": { \"Partitions\": 6 }\r\n}\r\n\r\n";

    public static TheoryData<byte[]> Saved => new(
        Encoding.UTF8.GetBytes('\ufeff' + Content),
        Encoding.Unicode.GetBytes('\ufeff' + Content),
        Encoding.BigEndianUnicode.GetBytes('\ufeff' + Content),
        Encoding.Unicode.GetBytes(Content),
        Encoding.Latin1.GetBytes("// für Köln\r\n/* größer */" + Content),
        [.. Encoding.UTF8.Preamble, .. Encoding.Latin1.GetBytes("// für Köln\r\n" + Content)],
        Encoding.UTF8.GetBytes("\ufeff// a header from another file\r\n\ufeff" + Content));

    /// <summary>Notepad's byte-order mark was "not valid JSON at line 1, byte 1".</summary>
    [Theory]
    [MemberData(nameof(Saved))]
    public void EveryEncodingIsRead(byte[] content)
    {
        var config = Load(content, out var faults);
        Assert.Empty(faults);
        Assert.Equal(6, int.Parse(config!.Text(ConfigTable.TopicPartitions)));
    }

    [Theory]
    [InlineData("{\u00a0}", "non-breaking space")]
    [InlineData("{ \u201cNode\u201d: {} }", "quotation mark")]
    [InlineData("{}\ufeff{}", "files were joined")]
    [InlineData("\ufeff\r\n", "is empty")]
    public void InvisibleCharactersAreNamedInTheError(string content, string expected)
    {
        Load(Encoding.UTF8.GetBytes(content), out var faults);
        Assert.Contains(expected, Assert.Single(faults).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void AValueThatIsNotUtf8IsRefused()
    {
        Load(Encoding.Latin1.GetBytes("{\n\"Node\": { \"Rack\": \"Köln\" }\n}"), out var faults);
        Assert.EndsWith(
            "broker.json: line 2 has bytes that are not UTF-8 text; save the file as UTF-8",
            Assert.Single(faults).ToString(),
            StringComparison.Ordinal);
    }

    [Fact]
    public void TheFirstVariableOfAFileMayHaveAByteOrderMark()
    {
        var variables = new Hashtable { ["\ufeffLOGBROKER__Node__Rack"] = "r1\r" };
        var config = ConfigLoader.Load(null, variables, [], out var faults);
        Assert.Empty(faults);
        Assert.Equal("r1", config!.Text(ConfigTable.NodeRack));
    }

    /// <summary>Nodes whose secrets differ only in the byte-order mark refuse each other, although the files look the same.</summary>
    [Fact]
    public void AByteOrderMarkInASecretIsDetected()
    {
        using var directory = new TestDirectory();
        string file = directory.File("secret");
        foreach (var encoding in (Encoding[])[new UTF8Encoding(true), Encoding.Unicode, new UTF8Encoding(false)])
        {
            File.WriteAllText(file, "0123456789abcdef\r\n", encoding);
            Assert.Equal(encoding.GetPreamble().Length > 0, PeerSecret.Read(file).Secret!.HasByteOrderMark);
        }
    }

    private static EffectiveConfig? Load(byte[] content, out IReadOnlyList<ConfigError> faults)
    {
        using var directory = new TestDirectory();
        string file = directory.File("broker.json");
        File.WriteAllBytes(file, content);
        return ConfigLoader.Load(file, new Hashtable(), [], out faults);
    }
}
