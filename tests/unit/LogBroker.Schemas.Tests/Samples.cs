using System.Buffers;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Schemas.Tests;

/// <summary>Schemas and records that several tests use. JSON is written with ' in place of ".</summary>
internal static class Samples
{
    public const string AvroOrder = """
        {'type':'record','name':'Order','namespace':'shop','fields':[
          {'name':'id','type':'long'},
          {'name':'city','type':['null','string'],'default':null},
          {'name':'state','type':{'type':'enum','name':'State','symbols':['NEW','PAID']}},
          {'name':'lines','type':{'type':'array','items':{'type':'record','name':'Line','fields':[
            {'name':'count','type':'int'},{'name':'price','type':'double'},{'name':'gift','type':'boolean'}]}}},
          {'name':'tags','type':{'type':'map','values':'float'}},
          {'name':'token','type':{'type':'fixed','name':'Token','size':2}},
          {'name':'total','type':{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}},
          {'name':'at','type':{'type':'long','logicalType':'timestamp-millis'}},
          {'name':'parent','type':['null','Order'],'default':null}]}
        """;

    public const string AvroRecord = "{'id':9007199254740993,'city':'Köln \\\"am\\\" Rhein\\n','state':'PAID',"
        + "'lines':[{'count':-2,'price':0.1,'gift':true}],'tags':{'a':1.5},'token':'AP8=','total':-12.30,"
        + "'at':'2024-01-31T14:30:00.250Z','parent':null}";

    public const string ProtoRecord = "{'id':-9007199254740993,'city':'Köln','by_sku':{'a':{'sku':'a','count':1}},"
        + "'lines':[{'sku':'','count':0},{'sku':'b','count':4294967295}],'state':'LOST','delta':0,'card':'','steps':[-1,300],"
        + "'codes':[1,2],'flags':{'-5':true},'token':'AP8=','total':'NaN','weight':0.1,'big':18446744073709551615,'low':-1,'small':-7,"
        + "'at':'1969-12-31T23:59:59.500Z','took':'-1.000001s','extra':{'a':[1,null,'x',{'b':false}]},'maybe':0}";

    public const string JsonOrder = """
        {'type':'object','additionalProperties':false,'required':['id'],'properties':{
          'id':{'type':'integer','minimum':1},
          'state':{'enum':['new','paid']},
          'city':{'oneOf':[{'type':'null'},{'type':'string','maxLength':5,'pattern':'^[A-Z]'}]},
          'price':{'type':'number','multipleOf':0.01},
          'parts':{'type':'array','uniqueItems':true,'items':{'$ref':'#'}}}}
        """;

    public const string JsonRecord = "{'id':1,'state':'new','city':'Köln','price':0.07,'parts':[{'id':2.0,'city':null}]}";

    public static string Shop { get; } = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "shop.proto"));

    public static string Legacy { get; } = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "legacy.proto"));

    public static string Quoted(string json) => json.Replace('\'', '"');

    public static ParsedSchema AvroOf(string json, params SchemaReference[] references) =>
        ParsedSchema.Parse(SchemaFormat.Avro, Quoted(json), references);

    public static ParsedSchema JsonOf(string json, params SchemaReference[] references) =>
        ParsedSchema.Parse(SchemaFormat.Json, Quoted(json), references);

    /// <summary>Parses a file, which is proto3 unless it says otherwise.</summary>
    public static ParsedSchema ProtoOf(string text, params SchemaReference[] references) => ParsedSchema.Parse(
        SchemaFormat.Protobuf, text.StartsWith("syntax") || text.StartsWith("edition") ? text : "syntax = 'proto3'; " + text, references);

    public static (string Text, string Record) Of(SchemaFormat type) => type switch
    {
        SchemaFormat.Avro => (Quoted(AvroOrder), Quoted(AvroRecord)),
        SchemaFormat.Protobuf => (Shop, Quoted(ProtoRecord)),
        _ => (Quoted(JsonOrder), Quoted(JsonRecord)),
    };

    public static byte[] Bytes(this ParsedSchema schema, string json, string? message = null)
    {
        var payload = new ArrayBufferWriter<byte>();
        schema.Encode(Encoding.UTF8.GetBytes(Quoted(json)), message, payload);
        return payload.WrittenSpan.ToArray();
    }

    /// <summary>Returns the JSON, or the reason for a failure.</summary>
    public static string Show(this ParsedSchema schema, ReadOnlySpan<byte> payload)
    {
        var json = new ArrayBufferWriter<byte>();
        bool isDecoded = schema.TryDecode(payload, json, out string? reason);
        Assert.Equal(isDecoded, json.WrittenCount > 0);
        return reason ?? Encoding.UTF8.GetString(json.WrittenSpan);
    }

    public static string Refusal(this ParsedSchema schema, string json) =>
        Assert.Throws<SchemaMismatchException>(() => schema.Bytes(json)).Message;

    public static void AssertInvalid(string expected, Func<ParsedSchema> parse) =>
        Assert.Contains(Quoted(expected), Assert.Throws<InvalidSchemaException>(parse).Message);

    /// <summary>Asserts that the reader reads the writer if nothing is expected, or else that a message has the expected text.</summary>
    public static void AssertReads(ParsedSchema writer, ParsedSchema reader, string? expected)
    {
        IReadOnlyList<string> messages = reader.CheckReads(writer);
        if (expected is null)
        {
            Assert.Empty(messages);
        }
        else
        {
            Assert.Contains(Quoted(expected), string.Join('\n', messages));
        }
    }
}
