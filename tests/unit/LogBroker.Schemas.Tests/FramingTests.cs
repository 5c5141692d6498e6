using System.Buffers;
using System.Security.Cryptography;
using LogBroker.Protocol;

namespace LogBroker.Schemas.Tests;

public sealed class FramingTests
{
    [Theory]
    [InlineData("0000000102ff", "", "258", "ff")]
    [InlineData("0000000001ff", "0000000007", "7", "0000000001ff")]
    [InlineData("0000000001ff", "09", "1", "ff")]
    [InlineData("0100112233445566778899aabbccddeeff", "", "00112233-4455-6677-8899-aabbccddeeff", "")]
    [InlineData("0000000000000001", "", null, null)]
    [InlineData("00ffffffff", "", null, null)]
    [InlineData("00000001", "", null, null)]
    public void An_id_is_read_from_the_header_or_else_the_prefix(string bytes, string header, string? id, string? payload)
    {
        Assert.Equal(
            id is not null, SchemaFrame.TryRead(Convert.FromHexString(bytes), Convert.FromHexString(header), out SchemaFrame frame));
        if (id is not null)
        {
            Assert.Equal((id, payload), (frame.Id.ToString(), Convert.ToHexStringLower(frame.Payload)));
            var written = new ArrayBufferWriter<byte>();
            SchemaFrame.WriteId(frame.Id, written);
            Assert.StartsWith(Convert.ToHexStringLower(written.WrittenSpan), frame.IsInHeader ? header : bytes);
        }
    }

    [Fact]
    public void G6_the_guid_is_the_hash_of_text_name_subject_and_version() => Assert.Equal(
        Convert.ToHexStringLower(MD5.HashData("\"int\"ab\0\0\0\u0002"u8)), SchemaGuid.Of("\"int\"", [("a", "b", 2)]).ToString("N"));
}
