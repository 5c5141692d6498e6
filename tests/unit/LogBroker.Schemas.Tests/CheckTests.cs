using System.Buffers;
using System.Text;
using LogBroker.Protocol;
using static LogBroker.Schemas.Tests.Samples;

namespace LogBroker.Schemas.Tests;

/// <summary>The check of a record's content (G24).</summary>
public sealed class CheckTests
{
    [Fact]
    public void All_versions_share_the_limit_of_one_check_without_an_id()
    {
        const string Closed = """{"type":"object","additionalProperties":false,"properties":{"a":{}""";
        static ParsedSchema Json(string text) => ParsedSchema.Parse(SchemaFormat.Json, text);
        ParsedSchema latest = Json(Closed + ""","b":{"default":0}},"required":["b"]}""");
        ParsedSchema fitting = Json(Closed + "}}");
        ParsedSchema unreadable = Json("""{"type":"object"}""");
        ParsedSchema invalid = Json("""{"patternProperties":{"(":{}}}""");
        ParsedSchema failsLate = Json("""{"properties":{"a":{"items":{"type":"integer"}}}}""");
        byte[] value = Encoding.UTF8.GetBytes($$"""{"a":[{{string.Join(',', Enumerable.Repeat(1, 1_000))}},"last"]}""");

        Assert.Equal("b: the property is required", latest.CheckWithoutId(value, [unreadable, failsLate]));
        Assert.Null(latest.CheckWithoutId(value, [unreadable, invalid, failsLate, fitting]));
        Assert.StartsWith(
            "b: the property is required (the check reached its limit",
            latest.CheckWithoutId(value, [.. Enumerable.Repeat(failsLate, 2_000), fitting]));
    }

    [Theory]
    [InlineData(SchemaFormat.Avro)]
    [InlineData(SchemaFormat.Protobuf)]
    public void A_damaged_record_passes_exactly_if_it_can_be_decoded(SchemaFormat type)
    {
        var schema = ParsedSchema.Parse(type, Of(type).Text);
        byte[] whole = schema.Bytes(Of(type).Record);
        var random = new Random(1);
        for (int i = 0; i < 5_000; i++)
        {
            byte[] payload = i % 4 == 0 ? whole[..random.Next(whole.Length)] : [.. whole];
            if (i % 4 != 0)
            {
                payload[random.Next(payload.Length)] = (byte)random.Next(256);
            }

            Assert.Equal(schema.TryDecode(payload, new ArrayBufferWriter<byte>(), out _), schema.Check(payload) is null);
        }
    }

    [Theory]
    [InlineData(SchemaFormat.Avro)]
    [InlineData(SchemaFormat.Protobuf)]
    public void A_record_that_fits_allocates_nothing(SchemaFormat type)
    {
        var schema = ParsedSchema.Parse(type, Of(type).Text);
        byte[] payload = schema.Bytes(Of(type).Record);
        long least = long.MaxValue;
        for (int round = 0; round < 5; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int i = 0; i < 1000; i++)
            {
                Assert.True(schema.Check(payload) is null);
            }

            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.Equal(0, least);
    }

    [Fact]
    public void The_reason_has_the_path_to_the_field()
    {
        ParsedSchema avro = AvroOf("""
            {'type':'record','name':'Order','fields':[{'name':'lines','type':{'type':'array','items':
              {'type':'record','name':'Line','fields':[{'name':'gift','type':'boolean'}]}}}]}
            """);
        Assert.Equal("lines[1].gift: a boolean is neither 0 nor 1", avro.Check([4, 1, 7, 0]));
        Assert.Equal("bytes remain after the end of the record", avro.Check([0, 0]));

        ParsedSchema proto =
            ProtoOf("syntax = 'proto2'; message Order { repeated Line lines = 1; } message Line { required string sku = 1; }");
        Assert.Null(proto.Check([0, 0x0a, 2, 0x0a, 0, 0x10, 5])); // with a field that the schema does not have
        Assert.Equal("lines[1].sku: the field is required", proto.Check([0, 0x0a, 2, 0x0a, 0, 0x0a, 0]));
        Assert.StartsWith("lines[0].sku: a field has another wire type", proto.Check([0, 0x0a, 2, 0x08, 0]));
    }

    [Fact]
    public void The_limits_of_the_decoders_end_a_check()
    {
        Assert.Equal(SchemaLimits.TooLarge, AvroOf("{'type':'array','items':'null'}").Check([0xfe, 0xff, 0xff, 0xff, 0xff, 0x7f, 0]));
        ParsedSchema nested = AvroOf("{'type':'record','name':'N','fields':[{'name':'next','type':['null','N']}]}");
        Assert.EndsWith("nests deeper than the limit of 64", nested.Check([.. Enumerable.Repeat((byte)2, 100), 0]));
        Assert.Contains("nests deeper", JsonOf("{}").Check(Encoding.UTF8.GetBytes(new string('[', 100) + new string(']', 100))));
    }

    [Theory]
    [InlineData("\ufeff{'id':1}", null)]
    [InlineData("{'id':1,'price':1e999}", "price: ")]
    [InlineData("{'id':1,'state':1e999}", "state: expected one of")]
    [InlineData("{'id':1,'parts':[{'id':0}]}", "parts[0].id: expected minimum 1")]
    [InlineData("{'id':1,'\\u001b\\n':1}", "  : the schema allows no such property")]
    [InlineData("{'id':1,'city':'\\ud800'}", "half of a surrogate pair")]
    [InlineData("{'id':1} {}", "is not JSON")]
    [InlineData("", "is not JSON")]
    public void JSON_must_fit_its_schema(string json, string? expected)
    {
        string? reason = JsonOf(JsonOrder).Check(Encoding.UTF8.GetBytes(Quoted(json)));
        Assert.True(expected is null ? reason is null : reason?.Contains(expected, StringComparison.Ordinal) == true, reason);
    }
}
