using System.Buffers;
using System.Text;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Schemas.Tests.Legacy;
using LogBroker.Schemas.Tests.Shop;
using static LogBroker.Schemas.Tests.Samples;

namespace LogBroker.Schemas.Tests;

public sealed class ProtobufRecordTests
{
    private static readonly ParsedSchema Orders = ProtoOf(Samples.Shop);

    [Fact]
    public void Googles_library_and_this_one_write_the_same_bytes_for_the_same_JSON()
    {
        Order order = Order.Parser.ParseJson(Quoted(ProtoRecord).Replace("-9007199254740993", "\"-9007199254740993\"")
            .Replace("18446744073709551615", "\"18446744073709551615\""));
        Assert.Equal(Quoted(ProtoRecord), Orders.Show([0, .. order.ToByteArray()]));
        Assert.Equal([0, .. order.ToByteArray()], Orders.Bytes(ProtoRecord));
        Assert.Equal(order, Order.Parser.ParseFrom(Orders.Bytes(JsonFormatter.Default.Format(order)).AsSpan(1)));
    }

    [Fact]
    public void Concatenated_messages_merge_as_in_Googles_library()
    {
        Order first = new() { Id = 1, Card = "x", Steps = { 1 }, Parent = new() { Id = 5, Lines = { new Order.Types.Line() } } };
        Order second = new() { Id = 2, Voucher = new() { Count = 3 }, Steps = { 2 }, Parent = new() { City = "Bonn" } };
        byte[] joined = [.. first.ToByteArray(), .. second.ToByteArray()];
        Assert.Equal(Orders.Show([0, .. Order.Parser.ParseFrom(joined).ToByteArray()]), Orders.Show([0, .. joined]));
        Assert.DoesNotContain("card", Orders.Show([0, .. joined]));
    }

    [Fact]
    public void Proto2_has_groups_and_shows_only_fields_that_are_set()
    {
        var old = new Old { Id = 0, Part = { new Old.Types.Part { Size = 1 }, new Old.Types.Part() }, Numbers = { 1, 2 } };
        const string Record = "{'id':0,'part':[{'size':1},{}],'numbers':[1,2]}";
        Assert.Equal(Quoted(Record), ProtoOf(Samples.Legacy).Show([0, .. old.ToByteArray()]));
        Assert.Equal([0, .. old.ToByteArray()], ProtoOf(Samples.Legacy).Bytes(Record));
        Assert.StartsWith("id: the field is required", ProtoOf(Samples.Legacy).Refusal("{}"));
    }

    [Fact]
    public void An_edition_sets_presence_and_encoding_by_features()
    {
        ParsedSchema schema = ProtoOf("""
            edition = "2023";
            message M { int32 a = 1; int32 b = 2 [features.field_presence = IMPLICIT]; M m = 3 [features.message_encoding = DELIMITED]; }
            """);
        Assert.Equal([0, 0x1b, 8, 0, 0x1c], schema.Bytes("{'b':0,'m':{'a':0}}"));
        Assert.Equal(Quoted("{'b':0,'m':{'a':0,'b':0}}"), schema.Show([0, 0x1b, 8, 0, 0x1c]));
        Assert.Equal(schema.EqualityKey(false), ParsedSchema.Parse(SchemaFormat.Protobuf, schema.Serialized).EqualityKey(false));
    }

    [Fact]
    public void Message_indexes_name_the_message_in_the_payload_or_in_the_header()
    {
        byte[] payload = Orders.Bytes("{'text':'a'}", "shop.v1.Order.Note");
        Assert.Equal([4, 0, 4, 10, 1, 97], payload);
        Assert.Equal(Quoted("{'text':'a'}"), Orders.Show(payload));
        Assert.Equal([2, 2], Orders.Bytes("{}", "Rule"));
        Assert.Contains("it has shop.v1.Order,", Assert.Throws<SchemaMismatchException>(() => Orders.CheckMessageName("Ordr")).Message);

        var guid = Guid.Parse("00112233-4455-6677-8899-aabbccddeeff");
        Assert.True(SchemaFrame.TryRead(payload.AsSpan(3), Convert.FromHexString($"01{guid:N}040004"), out SchemaFrame frame));
        Assert.Equal(new SchemaId(guid), frame.Id);
        var json = new ArrayBufferWriter<byte>();
        Assert.True(Orders.TryDecode(frame, json, out _));
        Assert.Equal(Quoted("{'text':'a'}"), Encoding.UTF8.GetString(json.WrittenSpan));
    }

    [Theory]
    [InlineData("{'lines':[{'count':-1}]}", "lines[0].count: expected a value of type uint32, but got -1")]
    [InlineData("{'card':'a','voucher':{}}", "voucher: card of the same oneof is set too")]
    [InlineData("{'state':'OLD'}", "state: expected one of NEW, PAID, LOST")]
    [InlineData("{'flags':{'x':true}}", "flags.x: expected a value of type int32")]
    [InlineData("{'at':'today'}", "at: expected a timestamp")]
    [InlineData("{'cty':1}", "cty: shop.v1.Order has no such field")]
    public void A_value_that_does_not_fit_is_refused_with_its_path(string json, string expected) =>
        Assert.StartsWith(expected, Orders.Refusal(json));

    [Theory]
    [InlineData("0202" + "f80701" + "0805", "{\"min\":5,\"tags\":[]}")]
    [InlineData("", "the message indexes name no message")]
    [InlineData("0204", "the message indexes name no message")]
    [InlineData("0012ffffffff0f", "the payload ends")]
    [InlineData("001001", "a field has another wire type")]
    [InlineData("001201ff", "a string is not UTF-8")]
    public void G18_unknown_fields_are_skipped_and_lengths_are_validated(string hex, string expected) =>
        Assert.StartsWith(expected, Orders.Show(Convert.FromHexString(hex)));

    [Fact]
    public void G18_depth_is_bounded()
    {
        var order = new Order();
        for (int i = 0; i < 1000; i++)
        {
            order = new Order { Parent = order };
        }

        Assert.StartsWith("the record nests deeper", Orders.Show([0, .. order.ToByteArray()]));
        Assert.StartsWith("the payload ends", Orders.Show([0, .. Enumerable.Repeat((byte)0x0b, 1_000_000)]));
    }
}
