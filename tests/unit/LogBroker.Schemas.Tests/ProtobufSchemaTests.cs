using Google.Protobuf.Reflection;
using LogBroker.Protocol;
using LogBroker.Schemas.Tests.Legacy;
using LogBroker.Schemas.Tests.Options;
using LogBroker.Schemas.Tests.Shop;
using static LogBroker.Schemas.Tests.Samples;

namespace LogBroker.Schemas.Tests;

public sealed class ProtobufSchemaTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void G8_text_equals_the_descriptor_that_protoc_makes_of_it(bool isProto3)
    {
        FileDescriptor compiled = isProto3 ? ShopReflection.Descriptor : LegacyReflection.Descriptor;
        ParsedSchema text = ProtoOf(isProto3 ? Samples.Shop : Samples.Legacy);
        var descriptor = ParsedSchema.Parse(SchemaFormat.Protobuf, compiled.SerializedData.ToBase64());
        Assert.Equal(text.EqualityKey(false), descriptor.EqualityKey(false));
        Assert.Equal(text.EqualityKey(false), ProtoOf(descriptor.Text).EqualityKey(false));
        Assert.Equal(text.EqualityKey(false), ParsedSchema.Parse(SchemaFormat.Protobuf, text.Serialized).EqualityKey(false));

        // Google's library accepts the descriptor, and finds the nested messages at their positions.
        FileDescriptor rebuilt = FileDescriptor.BuildFromByteStrings(
            [.. compiled.Dependencies.Select(d => d.SerializedData), Google.Protobuf.ByteString.FromBase64(descriptor.Serialized)])[^1];
        Assert.Equal(
            compiled.MessageTypes[0].NestedTypes.Select(m => m.FullName), rebuilt.MessageTypes[0].NestedTypes.Select(m => m.FullName));
    }

    [Theory]
    [InlineData("message M { N n = 1; message N {} }", "// note\r\nmessage M {\r\n message N {} /* { */ .M.N n = 1; }", true)]
    [InlineData("message M { int32 a = 1; int32 b = 2; }", "message M { int32 b = 2; int32 a = 1; }", true)]
    [InlineData("message M { int32 a_b = 1; }", "message M { int32 a_b = 1 [json_name = 'aB']; }", true)]
    [InlineData(
        "message M { map<string, int32> a = 1; }",
        "message M { repeated .M.AEntry a = 1; message AEntry { option map_entry = true; string key = 1; int32 value = 2; } }",
        true)]
    [InlineData("message M {} message N {}", "message N {} message M {}", false)]
    [InlineData("message M { int32 a = 1; }", "message M { optional int32 a = 1; }", false)]
    [InlineData("message M { int32 a = 1 [(x).doc = 'a']; }", "message M { int32 a = 1 [(x) = { doc: 'a' }]; }", true)]
    [InlineData("message M { int32 a = 1 [(x).doc = 'a']; }", "message M { int32 a = 1 [(x).doc = 'b']; }", false)]
    public void G8_layout_makes_no_difference_but_meaning_does(string left, string right, bool areEqual) =>
        Assert.Equal(areEqual, ProtoOf(left).EqualityKey(false) == ProtoOf(right).EqualityKey(false));

    /// <summary>confluentinc/schema-registry#4438 and #1798.</summary>
    [Fact]
    public void G20_a_file_is_found_by_its_descriptor_however_it_spells_its_options()
    {
        ParsedSchema text = ProtoOf(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "options.proto")));
        var descriptor = ParsedSchema.Parse(SchemaFormat.Protobuf, OptionsReflection.Descriptor.SerializedData.ToBase64());
        Assert.True(text.LookupKey() == descriptor.LookupKey(), descriptor.Text);
    }

    [Theory]
    [InlineData("(number) = 1.0", "(number) = 1", true)]
    [InlineData("default = 1.50", "default = 15e-1", true)]
    [InlineData("(number) = 1.0", "(number) = 1.5", false)]
    [InlineData("(number) = 0", "deprecated = false", false)]
    [InlineData("(text) = '1.0'", "(text) = '1'", false)]
    [InlineData("(unknown) = '1.0'", "(unknown) = '1'", false)]
    [InlineData("(inner) = { a: 0 }", "(inner) = {}", false)]
    public void G20_the_type_of_an_option_decides_which_values_are_equal(string left, string right, bool areEqual)
    {
        static string KeyWith(string option) => ProtoOf($$"""
            syntax = 'proto2'; import 'google/protobuf/descriptor.proto'; message M { optional double a = 1 [{{option}}]; }
            extend google.protobuf.FieldOptions { optional double number = 5001; optional string text = 5002; optional M inner = 5003; }
            """).LookupKey();
        Assert.Equal(areEqual, KeyWith(left) == KeyWith(right));
    }

    [Fact]
    public void G8_a_printed_descriptor_declares_the_map_entries_that_come_before_a_nested_message()
    {
        ParsedSchema file = ProtoOf("message E { map<string, int32> m = 1; message Paid {} map<string, int32> n = 2; }");
        string printed = ParsedSchema.Parse(SchemaFormat.Protobuf, file.Serialized).Text;
        Assert.Matches(@"(?s)message MEntry \{\s+option map_entry = true;.*message Paid.*map<string, int32> n = 2", printed);
    }

    [Fact]
    public void A_large_message_is_parsed_in_parts_and_is_the_same_as_in_one_piece()
    {
        string members = string.Concat(Enumerable.Range(1, 90).Select(i =>
            $"optional int32 a{i} = {i}; oneof o{i} {{ M b{i} = {100 + i}; }} map<int32, N{i}> c{i} = {200 + i}; message N{i} {{}}\n"));
        string text = $"syntax = 'proto3'; message M {{ {members} option deprecated = true; message In {{ {members} }} }} message Z {{}}";
        using var parts = new ProtoSource(text, cutsMessages: true);
        using var whole = new ProtoSource(text, cutsMessages: false);
        Assert.Equal(ProtoParser.Parse(whole), ProtoParser.TryParseParts(parts));
        Assert.True(parts.HasParts);
    }

    [Theory]
    [InlineData("int32 f1 = 900;", "line 301, at 'f1': name 'f1' is already in use")]
    [InlineData("int32 z = 1;", "line 301, at '1': field 1 is already in use")]
    [InlineData("int32 z = 500;", "line 301, at '500': field 500 is reserved")]
    [InlineData("int32 z;", "line 301")]
    public void A_conflict_between_the_parts_of_a_large_message_is_refused_with_its_line(string last, string expected)
    {
        string fields = string.Concat(Enumerable.Range(1, 300).Select(i => $"int32 f{i} = {i};\n"));
        var refusal = Assert.Throws<InvalidSchemaException>(() => ProtoOf($"message M {{ reserved 400 to 600; {fields} {last} }}"));
        Assert.Contains(expected, refusal.Message);
    }

    [Fact]
    public void Text_keeps_its_comments_and_loses_its_byte_order_mark_and_carriage_returns() => Assert.Equal(
        "syntax = \"proto3\";\n// why\n", ParsedSchema.Parse(SchemaFormat.Protobuf, "\ufeffsyntax = \"proto3\";\r\n// why\r\n").Text);

    [Fact]
    public void G9_common_imports_are_built_in()
    {
        ParsedSchema schema = ProtoOf("""
            import "google/type/money.proto"; import "confluent/meta.proto"; import "confluent/type/decimal.proto";
            message M { google.type.Money m = 1; confluent.type.Decimal d = 2 [(confluent.field_meta) = { params: [{ key: "scale" }] }]; }
            """);
        const string Record = "{'m':{'currency_code':'EUR','units':1,'nanos':0},'d':-1.50}";
        Assert.Equal(Quoted(Record), schema.Show(schema.Bytes(Record)));
    }

    [Theory]
    [InlineData("import 'shop.proto';", "the import 'shop.proto' is not built in")]
    [InlineData("message M {\n int32 a = 1;\n int32 b = 1; }", "line 3")]
    [InlineData("message M { m a = 1; }", "M.a: the type m is not defined")]
    [InlineData("message M { int32 a = 1;", "a } is missing")]
    [InlineData("message M { ] }", "closes nothing")]
    [InlineData("/* open", "has no end")]
    [InlineData("enum E {}", "needs at least one value")]
    public void An_invalid_file_is_refused_with_its_place(string text, string expected) => AssertInvalid(expected, () => ProtoOf(text));

    [Theory]
    [InlineData("int32 a = 1;", "uint64 b = 1; string c = 2;", null)]
    [InlineData("string a = 1; int32 b = 2;", "repeated bytes a = 1;", null)]
    [InlineData("int32 a = 1;", "E a = 1; enum E { Z = 0; }", null)]
    [InlineData("int32 a = 1;", "sint32 a = 1;", "M.a (field 1): the writer writes int32, which the reader cannot read as sint32")]
    [InlineData("int32 a = 1;", "repeated int32 a = 1;", "repeated numbers are packed")]
    [InlineData("map<string, int32> a = 1;", "map<string, int64> b = 1;", null)]
    [InlineData("map<string, int32> a = 1;", "map<string, string> a = 1;", "cannot read as string")]
    [InlineData("map<string, int32> a = 1;", "", null)]
    [InlineData("message N {}", "", "M.N: the writer has this message, but the reader lacks it")]
    [InlineData("N a = 1; message N {}", "M a = 1; message N {}", "it can be read as a message named M.N")]
    [InlineData("int32 a = 1;", "oneof o { int32 a = 1; int32 b = 2; }", null)]
    [InlineData("int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", "M.o: the writer can set a, b together")]
    [InlineData("oneof o { int32 a = 1; int32 b = 2; }", "oneof o { int32 a = 1; }", "it is in the oneof o")]
    [InlineData("optional int32 a = 1;", "", null)]
    public void G13_fields_are_compared_by_number(string written, string read, string? expected) =>
        AssertReads(ProtoOf($"message M {{ {written} }}"), ProtoOf($"message M {{ {read} }}"), expected);

    [Fact]
    public void G13_packages_required_fields_and_imported_messages_count()
    {
        AssertReads(ProtoOf("package a;"), ProtoOf("package b;"), "package: it is 'a' in the writer, but 'b' in the reader");
        ParsedSchema required = ProtoOf("syntax = 'proto2'; message M { required int32 a = 1; }");
        AssertReads(ProtoOf("message M {}"), required, "the reader requires it");
        AssertReads(required, ProtoOf("message M {}"), "it is required in the writer");
        static ParsedSchema Using(string type) =>
            ProtoOf("import 'n.proto'; message M { N n = 1; }", new SchemaReference("n.proto", ProtoOf($"message N {{ {type} a = 1; }}")));
        AssertReads(Using("int32"), Using("int64"), null);
        AssertReads(Using("int32"), Using("string"), "N.a (field 1)");
        AssertReads(AvroOf("'int'"), required, "the reader is Protobuf, but the writer is Avro");
    }
}
