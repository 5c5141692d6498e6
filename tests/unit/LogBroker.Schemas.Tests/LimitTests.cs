using System.Buffers;
using LogBroker.Protocol;
using static LogBroker.Schemas.Tests.Samples;

namespace LogBroker.Schemas.Tests;

/// <summary>Schemas that are built to exhaust the stack, memory or time (G16), and large ones that must still work.</summary>
public sealed class LimitTests
{
    [Fact]
    public void Size_nesting_and_references_are_refused_before_a_parser_runs()
    {
        AssertInvalid("the limit is 1048576", () => AvroOf(new string(' ', SchemaLimits.TextBytesMax) + "'int'"));
        AssertInvalid("nests deeper than the limit of 128", () => AvroOf(new string('[', 500_000)));
        AssertInvalid("nests deeper than the limit of 128", () => JsonOf(Times(100_000, _ => "{'not':")));
        AssertInvalid("nests deeper than the limit of 32", () => ProtoOf(Times(50_000, _ => "message M {")));
        AssertInvalid("limit of 5000 declarations", () => ProtoOf($"message M {{ {Times(30_000, i => $"int32 f{i} = {i + 20_000};")} }}"));
        string oneofs = Times(6000, i => $"{(i % 100 == 0 ? $"}} oneof o{i} {{" : "")} int32 f{i} = {i + 1};");
        AssertInvalid("limit of 5000 declarations", () => ProtoOf($"message M {{ oneof o {{ {oneofs} }} }}"));
        AssertInvalid("the options exceed", () => ProtoOf($"option {Times(100_000, _ => "(a)")} = {{ {Times(100_000, _ => "b:1 ")} }};"));
        string enumValues = Times(40_000, i => $"A{i} = {i};");
        AssertInvalid("pairs of declarations", () => ProtoOf($"enum E {{ {enumValues} reserved {Times(9000, i => $"-{i + 2},")} -1; }}"));
        SchemaReference[] many = [.. Enumerable.Range(0, 1001).Select(i => new SchemaReference($"r{i}", JsonOf("{}")))];
        AssertInvalid("the limit is 1000", () => JsonOf("{}", many));
    }

    [Fact]
    public void A_schema_that_expands_greatly_when_parsed_is_refused()
    {
        ParsedSchema many = JsonOf("{'allOf':[" + Times(60_000, _ => "{},") + "{}]}");
        AssertInvalid(
            "limit of 100000 subschemas",
            () => JsonOf("{'allOf':[" + Times(60_000, _ => "{},") + "{'$ref':'many'}]}", new SchemaReference("many", many)));
        AssertInvalid(
            "limit of 10000 aliases",
            () => AvroOf("{'type':'fixed','name':'F','size':1,'aliases':[" + Times(10_000, _ => "'a',") + "'a']}"));
    }

    [Theory]
    [InlineData(101)]
    [InlineData(200_000)]
    public void Nested_subtractions_in_a_pattern_do_not_use_the_stack(int depth)
    {
        string pattern = "[a" + Times(depth, _ => "-[a") + new string(']', depth + 1);
        ParsedSchema reader = JsonOf("{'type':'object','properties':{'a':{}},'patternProperties':{'" + pattern + "':{}}}");
        AssertReads(JsonOf("{'type':'object'}"), reader, "exceeds the limit of 10000 characters");
    }

    [Fact]
    public void Patterns_and_constants_are_not_checked_after_the_deadline()
    {
        var deadline = new Deadline(new HurriedClock());
        Assert.Throws<SchemaMismatchException>(() => new JsonPattern("a", deadline).IsMatch("a"));
        Assert.Throws<SchemaMismatchException>(
            () => new JsonValidator(steps: 10, deadline).Check(JsonRules.Anything, System.Text.Json.JsonElement.Parse("1")));
    }

    [Fact]
    public void A_dotted_name_in_nested_messages_of_one_name_is_resolved_without_backtracking() => AssertInvalid(
        "is not defined", () => ProtoOf(Times(30, _ => "message A {") + Times(100, _ => "A.") + "X x = 1;" + new string('}', 30)));

    [HeavyFact]
    public void Long_chains_of_named_types_do_not_use_the_stack()
    {
        ParsedSchema avro = AvroOf("[{'type':'fixed','name':'T0','size':0}"
            + Times(8000, i => $",{{'type':'record','name':'T{i + 1}','fields':[{{'name':'a','type':'T{i}'}}]}}") + "]");
        Assert.Empty(avro.CheckReads(AvroOf(avro.Text)));
        ParsedSchema proto = ProtoOf(Times(2000, i => $"message M{i} {{ M{(i + 1) % 2000} next = 1; }}"));
        Assert.Empty(proto.CheckReads(ProtoOf(proto.Text)));
        ParsedSchema json = JsonOf("{'$ref':'#/d/0','d':[" + Times(20_000, i => $"{{'items':{{'$ref':'#/d/{i + 1}'}}}},") + "{}]}");
        Assert.Empty(json.CheckReads(JsonOf(json.Text)));
        AssertReads(json, JsonOf(json.Text.Replace("{}]", "false]")), "exceeds the limit");
        Assert.Equal(avro.LookupKey(), AvroOf(avro.Text).LookupKey());
    }

    [HeavyFact]
    public void Choices_that_multiply_end_at_the_limit_of_steps()
    {
        ParsedSchema choices = JsonOf("{'allOf':[" + Times(60, _ => "{'anyOf':[{},{}]},") + "{}]}");
        AssertReads(choices, JsonOf("{'type':'string'}"), "exceeds the limit of 2000000 steps");
        Assert.Contains("refers to itself without an end", JsonOf("{'$ref':'#'}").Refusal("1"));
        ParsedSchema unions = AvroOf("""
            {'type':'record','name':'A','fields':[{'name':'a','type':['A',
              {'type':'record','name':'B','fields':[{'name':'a','type':['A','B']}]}]}]}
            """);
        Assert.Contains("too many steps", unions.Refusal(Times(60, _ => "{'a':") + "1" + new string('}', 60)));
    }

    [HeavyFact]
    public void Wide_schemas_and_large_records_work()
    {
        ParsedSchema wide =
            JsonOf("{'properties':{" + Times(10_000, i => $"'p{i}':{{'type':['null','string'],'maxLength':9}},") + "'z':{}}}");
        Assert.Empty(wide.CheckReads(JsonOf(wide.Text)));
        Assert.Equal(SchemaFormat.Protobuf, ProtoOf($"enum E {{ {Times(20_000, i => $"V{i} = {i};")} }}").Type);
        string numbers = $"[{Times(300_000, i => $"{i},")}0]";
        ParsedSchema avro = AvroOf("{'type':'array','items':'int'}");
        Assert.Equal(numbers, avro.Show(avro.Bytes(numbers)));
        ParsedSchema proto = ProtoOf("message M { repeated int32 a = 1 [packed = false]; }");
        Assert.Equal($"{{\"a\":{numbers}}}", proto.Show(proto.Bytes($"{{'a':{numbers}}}")));
    }

    [Theory]
    [InlineData(SchemaFormat.Avro)]
    [InlineData(SchemaFormat.Protobuf)]
    [InlineData(SchemaFormat.Json)]
    public void Decoding_allocates_nothing_per_record(SchemaFormat type)
    {
        var schema = ParsedSchema.Parse(type, Of(type).Text);
        byte[] payload = schema.Bytes(Of(type).Record);
        var json = new ArrayBufferWriter<byte>(4096);
        long least = long.MaxValue;
        for (int round = 0; round < 5; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int i = 0; i < 1000; i++)
            {
                json.ResetWrittenCount();
                Assert.True(schema.TryDecode(payload, json, out _));
            }

            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.Equal(0, least);
    }

    private static string Times(int count, Func<int, string> part) => string.Concat(Enumerable.Range(0, count).Select(part));

    /// <summary>Each reading is a minute after the last.</summary>
    private sealed class HurriedClock : TimeProvider
    {
        private long _minutes;

        public override long GetTimestamp() => ++_minutes * 60 * TimestampFrequency;
    }
}
