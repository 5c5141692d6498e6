using static LogBroker.Schemas.Tests.Samples;

namespace LogBroker.Schemas.Tests;

public sealed class AvroSchemaTests
{
    [Fact]
    public void G7_a_schema_equals_what_Apaches_library_prints_for_it()
    {
        string printed = global::Avro.Schema.Parse(Quoted(AvroOrder)).ToString();
        Assert.Equal(AvroOf(AvroOrder).EqualityKey(false), AvroOf(printed).EqualityKey(false));
    }

    [Theory]
    [InlineData("{'name':'a','type':'string'}", "{'type':{'type':'string'},'name':'a','aliases':[]}", true)]
    [InlineData("{'name':'a','type':['null','R']}", "{'name':'a','type':['null','n.R']}", true)]
    [InlineData("{'name':'a','type':'double','default':0}", "{'name':'a','type':'double','default':0.0}", true)]
    [InlineData("{'name':'a','type':'int','default':0}", "{'name':'a','type':'int','default':1}", false)]
    [InlineData("{'name':'a','type':'int'}", "{'name':'a','type':'int','doc':'x'}", false)]
    [InlineData("{'name':'a','type':'int'}", "{'name':'a','type':{'type':'int','logicalType':'date'}}", false)]
    public void G7_spelling_makes_no_difference_but_properties_do(string left, string right, bool areEqual) =>
        Assert.Equal(areEqual, Record(left).EqualityKey(false) == Record(right).EqualityKey(false));

    [Theory]
    [InlineData("{'name':'a','type':'strin'}", "R.a: the type 'strin' is not defined")]
    [InlineData("{'name':'a','type':{'type':'Other'}}", "R.a: the type 'Other' is not defined")]
    [InlineData("{'name':'a'}", "R.a: 'type' is missing")]
    [InlineData("{'name':'a-b','type':'int'}", "'a-b' is not a valid name")]
    [InlineData("{'name':'a','type':'int'},{'name':'a','type':'int'}", "two fields have this name")]
    [InlineData("{'name':'a','type':['int','int']}", "holds int twice")]
    [InlineData("{'name':'a','type':['int',['long']]}", "holds another union")]
    [InlineData("{'name':'a','type':{'type':'fixed','name':'R','size':1}}", "defined twice")]
    [InlineData("{'name':'a','type':{'type':'enum','name':'E','symbols':['A'],'default':'B'}}", "not among the symbols A")]
    [InlineData("{“name”:1}", "typographic quotation mark")]
    [InlineData("{'name':'a','type':'int','doc':'\\ud800'}", "half of a surrogate pair")]
    public void An_invalid_schema_is_refused_with_its_place(string fields, string expected) =>
        AssertInvalid(expected, () => Record(fields));

    [Fact]
    public void A_logical_type_that_does_not_fit_is_ignored_where_Apaches_library_refuses_it()
    {
        const string Text = "{'type':'string','logicalType':'timestamp-millis'}";
        Assert.ThrowsAny<global::Avro.AvroException>(() => global::Avro.Schema.Parse(Quoted(Text)));
        Assert.Equal("\"x\"", AvroOf(Text).Show([2, (byte)'x']));
    }

    [Fact]
    public void G11_types_come_from_references_at_any_distance()
    {
        ParsedSchema money = AvroOf("{'type':'fixed','name':'m.Money','size':1}");
        ParsedSchema line =
            AvroOf("{'type':'record','name':'m.Line','fields':[{'name':'p','type':'Money'}]}", new SchemaReference("m.Money", money));
        ParsedSchema both = AvroOf("['m.Line','m.Money']", new SchemaReference("m.Line", line));
        Assert.Equal(Quoted("{'p':'AQ=='}"), both.Show([0, 1]));
        AssertInvalid("add a reference", () => AvroOf("['m.Line']"));
        AssertInvalid("is Json, but the schema is Avro", () => AvroOf("'int'", new SchemaReference("x", JsonOf("{}"))));
    }

    [Theory]
    [InlineData("'int'", "'double'", null)]
    [InlineData("'string'", "'bytes'", null)]
    [InlineData("'int'", "['null','long']", null)]
    [InlineData("['int','long']", "'long'", null)]
    [InlineData("'long'", "'int'", "R.a: the writer writes long, which the reader cannot read as int; it can be read as long, float")]
    [InlineData("['null','int']", "'int'", "writes null")]
    [InlineData("['null','int']", "['int','string']", "the union [int, string] of the reader lacks it")]
    [InlineData("{'type':'array','items':'long'}", "{'type':'array','items':'int'}", "R.a[]:")]
    [InlineData("{'type':'fixed','name':'F','size':1}", "{'type':'fixed','name':'F','size':2}", "keep the size")]
    [InlineData("{'type':'fixed','name':'F','size':1}", "{'type':'fixed','name':'H','size':1}", "'aliases': ['n.F']")]
    [InlineData("{'type':'fixed','name':'F','size':1}", "{'type':'fixed','name':'H','size':1,'aliases':['F']}", null)]
    [InlineData("{'type':'enum','name':'E','symbols':['A','B']}", "{'type':'enum','name':'E','symbols':['A']}", "writes B, which")]
    [InlineData("{'type':'enum','name':'E','symbols':['A','B']}", "{'type':'enum','name':'E','symbols':['A'],'default':'A'}", null)]
    [InlineData("['null','R']", "['R','null']", null)]
    [InlineData("'int'", "'int'},{'name':'b','type':'int'", "R.b: the reader has this field of type int without a default")]
    [InlineData("'int'", "'int'},{'name':'b','type':'int','default':0", null)]
    [InlineData("'int'},{'name':'b','type':'int'", "'int'},{'name':'c','type':'long','aliases':['b']", null)]
    [InlineData("'int'},{'name':'b','type':'int'", "'int'", null)]
    public void G12_a_reader_resolves_the_writers_types(string written, string read, string? expected) =>
        AssertReads(Record($"{{'name':'a','type':{written}}}"), Record($"{{'name':'a','type':{read}}}"), expected);

    [Theory]
    [InlineData("NONE", "'string'", null)]
    [InlineData("BACKWARD", "['long','null']", null)]
    [InlineData("BACKWARD_TRANSITIVE", "'long'", "version 1 writes float, which the new schema cannot read as long")]
    [InlineData("FORWARD", "'int'", null)]
    [InlineData("FORWARD", "'float'", "the new schema writes float, which version 4 cannot read as long")]
    [InlineData("forward_transitive", "'int'", null)]
    [InlineData("FULL", "'long'", null)]
    [InlineData("FULL", "'int'", "version 4 writes long")]
    [InlineData("FULL_TRANSITIVE", "'long'", "version 1 writes float")]
    public void A_level_selects_the_direction_and_the_versions(string name, string next, string? expected)
    {
        Assert.True(Compatibility.TryParseLevel(name, out CompatibilityLevel level));
        Assert.Equal(name.ToUpperInvariant(), level.Name());
        Assert.Empty(level.Check(AvroOf(next), []));
        IReadOnlyList<string> messages = level.Check(AvroOf(next), [(1, AvroOf("'float'")), (4, AvroOf("'long'"))]);
        Assert.Equal(expected is null ? 0 : 1, messages.Count);
        Assert.All(messages, message => Assert.Contains(expected!, message));
    }

    private static ParsedSchema Record(string fields) => AvroOf($"{{'type':'record','name':'R','namespace':'n','fields':[{fields}]}}");
}
