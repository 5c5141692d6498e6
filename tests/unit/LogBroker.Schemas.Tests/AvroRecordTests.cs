using Avro;
using Avro.Generic;
using Avro.IO;
using static LogBroker.Schemas.Tests.Samples;

namespace LogBroker.Schemas.Tests;

public sealed class AvroRecordTests
{
    [Fact]
    public void Apaches_library_reads_what_is_encoded_and_writes_what_is_decoded()
    {
        var theirs = Schema.Parse(Quoted(AvroOrder));
        ParsedSchema ours = AvroOf(AvroOrder);
        GenericRecord read =
            new GenericDatumReader<GenericRecord>(theirs, theirs).Read(null!, new BinaryDecoder(new MemoryStream(ours.Bytes(AvroRecord))));
        Assert.Equal(9007199254740993, read["id"]);
        Assert.Equal("Köln \"am\" Rhein\n", read["city"]);
        Assert.Equal(-12.30m, (decimal)(AvroDecimal)read["total"]);
        Assert.Equal(new DateTime(2024, 1, 31, 14, 30, 0, 250, DateTimeKind.Utc), read["at"]);
        var written = new MemoryStream();
        new GenericDatumWriter<GenericRecord>(theirs).Write(read, new BinaryEncoder(written));
        Assert.Equal(Quoted(AvroRecord), ours.Show(written.ToArray()));
    }

    [Theory]
    [InlineData("'int','logicalType':'date'", "'1969-12-31'", "01")]
    [InlineData("'int','logicalType':'date'", "2147483647", "feffffff0f")]
    [InlineData("'int','logicalType':'time-millis'", "'00:00:00.001'", "02")]
    [InlineData("'long','logicalType':'time-micros'", "-1", "01")]
    [InlineData("'long','logicalType':'timestamp-micros'", "'1969-12-31T23:59:59.999999Z'", "01")]
    [InlineData("'long','logicalType':'timestamp-millis'", "-9223372036854775808", "ffffffffffffffffff01")]
    [InlineData("'long','logicalType':'local-timestamp-nanos'", "'1970-01-01T00:00:00.000000001'", "02")]
    [InlineData("'bytes','logicalType':'decimal','precision':5,'scale':4", "-0.0001", "02ff")]
    [InlineData("'fixed','name':'F','size':3,'logicalType':'decimal','precision':5", "-2", "fffffe")]
    [InlineData(
        "'bytes','logicalType':'decimal','precision':60,'scale':1",
        "34028236692093846346337460743176821145.6",
        "220100000000000000000000000000000000")]
    [InlineData(
        "'fixed','name':'F','size':16,'logicalType':'uuid'",
        "'00112233-4455-6677-8899-aabbccddeeff'",
        "00112233445566778899aabbccddeeff")]
    [InlineData("{'type':'fixed','name':'F','size':1},'logicalType':'decimal','precision':2,'scale':1", "0.5", "05")]
    [InlineData("'bytes'", "'AP8='", "00ff")]
    [InlineData("'double'", "'-Infinity'", "000000000000f0ff")]
    [InlineData("'string'", "'\\u001b\\t\\\\'", "061b095c")]
    [InlineData("['bytes','string']", "'abcd'", "020861626364")]
    [InlineData("['float','double','int']", "0.1", "029a9999999999b93f")]
    [InlineData("['float','double','int']", "1", "0402")]
    public void G17_values_are_shown_in_human_readable_form(string type, string json, string hex)
    {
        ParsedSchema schema = AvroOf($"{{'type':{type}}}");
        Assert.Equal(Quoted(json), schema.Show(Convert.FromHexString(hex)));
        Assert.Equal(hex, Convert.ToHexStringLower(schema.Bytes(json)));
    }

    [Fact]
    public void Input_may_have_defaults_wrappers_and_zones()
    {
        ParsedSchema schema = AvroOf("""
            {'type':'record','name':'R','fields':[{'name':'a','type':'bytes','default':'\u00ff'},{'name':'b','type':['null','int','long']},
              {'name':'c','type':{'type':'long','logicalType':'timestamp-millis'}}]}
            """);
        Assert.Equal([2, 0xff, 4, 2, 0], schema.Bytes("{'c':'1970-01-01T01:00+01:00','b':{'long':1}}"));
    }

    [Theory]
    [InlineData("{'a':'é','b':1.5}")]
    [InlineData("{'b':15e-1,'a':'\\u00e9'}")]
    [InlineData("{'\\u0061':'é','b':'1.50'}")]
    [InlineData("{'a':7,'b':1.500,'a':'é'}")]
    public void The_order_and_the_spelling_of_members_do_not_matter_and_the_last_of_a_name_wins(string json)
    {
        ParsedSchema schema = AvroOf("""
            {'type':'record','name':'R','fields':[{'name':'a','type':'string'},
            {'name':'b','type':{'type':'bytes','logicalType':'decimal','precision':2,'scale':1}}]}
            """);
        Assert.Equal([4, 0xc3, 0xa9, 2, 15], schema.Bytes(json));
    }

    [Theory]
    [InlineData("'id':9007199254740993", "'id':1.5", "id: expected a long, but got 1.5")]
    [InlineData("'id':9007199254740993,", "", "id: the field is missing and has no default")]
    [InlineData("'parent'", "'parnet'", "parnet: record shop.Order has no such field; it has id, city")]
    [InlineData("'count':-2", "'count':2147483648", "lines[0].count: expected an int from")]
    [InlineData("'PAID'", "'paid'", "state: expected one of NEW, PAID")]
    [InlineData("-12.30", "-12.301", "total: expected a decimal with at most 9 digits, 2 of them after the point")]
    [InlineData(".250Z", ".2501Z", "at: expected a timestamp")]
    [InlineData(".250Z", ".250", "at: expected a timestamp")]
    [InlineData("'AP8='", "'AA=='", "token: expected 2 bytes in base64")]
    [InlineData("'parent':null", "'parent':{'id':true}", "parent.id: expected a long")]
    [InlineData("null}", "null", "the value is not JSON at line 1")]
    public void A_value_that_does_not_fit_is_refused_with_its_path(string part, string replacement, string expected) =>
        Assert.StartsWith(expected, AvroOf(AvroOrder).Refusal(AvroRecord.Replace(part, replacement)));

    [Theory]
    [InlineData("{'type':'array','items':'int'}", "0304020400", "[1,2]")]
    [InlineData("'string'", "feffffffffffffff7f", "the payload ends")]
    [InlineData("'string'", "01", "the payload ends")]
    [InlineData("'string'", "02ff", "a string is not UTF-8")]
    [InlineData("'int'", "0202", "bytes remain")]
    [InlineData("['null','int']", "04", "a union's index")]
    [InlineData("{'type':'array','items':'null'}", "feffffffffffffff7f", "the decoded record exceeds the limit")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'r','type':'R'}]}", "", "the record nests deeper than the limit of 64")]
    public void G18_lengths_counts_and_depth_are_validated(string type, string hex, string expected) =>
        Assert.StartsWith(expected, AvroOf(type).Show(Convert.FromHexString(hex)));
}
