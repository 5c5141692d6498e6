using LogBroker.Protocol;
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
    [InlineData("{'type':'long','logicalType':'timestamp-millis','doc':'x'}", "{'type':'long','logicalType':'timestamp-millis'}", true)]
    [InlineData("{'type':'array','items':'int','name':'all','namespace':'n','aliases':['b']}", "{'type':'array','items':'int'}", true)]
    [InlineData("{'type':'string','size':5}", "'string'", true)]
    [InlineData("'string','doc':null", "'string'", true)]
    [InlineData("['null',{'type':'R','doc':'x'}]", "['null','R']", true)]
    [InlineData("{'type':'enum','name':'E','symbols':['A'],'default':null,'doc':null}", "{'type':'enum','name':'E','symbols':['A']}", true)]
    [InlineData("'double','default':'1e300'", "'double','default':1.0E300", true)]
    [InlineData("'int','aliases':['b','b']", "'int','aliases':['b']", true)]
    [InlineData("'string','doc':'x'", "'string'", false)]
    [InlineData("'string','default':'1'", "'string','default':'1.0'", false)]
    [InlineData("['null','int'],'default':null", "['null','int']", false)]
    [InlineData("['null','int']", "['int','null']", false)]
    [InlineData("{'type':'fixed','name':'F','size':1,'doc':'x'}", "{'type':'fixed','name':'F','size':1}", false)]
    [InlineData("{'type':'string','connect.name':'x'}", "'string'", false)]
    public void G20_what_Javas_library_drops_makes_no_difference_to_a_look_up(string left, string right, bool areEqual) => Assert.Equal(
        areEqual, Record($"{{'name':'a','type':{left}}}").LookupKey() == Record($"{{'name':'a','type':{right}}}").LookupKey());

    [Fact]
    public void G20_a_look_up_resolves_transitive_references()
    {
        const string Money = "{'type':'fixed','name':'m.Money','size':1}";
        static string Line(string money) => $"{{'type':'record','name':'m.Line','fields':[{{'name':'p','type':{money}}}]}}";
        ParsedSchema line = AvroOf(Line("'Money'"), new SchemaReference("m.Money", AvroOf(Money)));
        string key = AvroOf("['m.Line','m.Money']", new SchemaReference("m.Line", line)).LookupKey();
        Assert.Equal(key, AvroOf($"[{Line(Money)},'m.Money']").LookupKey());
        Assert.NotEqual(key, AvroOf($"[{Line(Money.Replace('1', '2'))},'m.Money']").LookupKey());
    }

    [Theory]
    [InlineData("'string'", "null", false)]
    [InlineData("'int'", "'0'", false)]
    [InlineData("'int'", "2147483648", false)]
    [InlineData("'long'", "2147483648", true)]
    [InlineData("'boolean'", "'true'", false)]
    [InlineData("'double'", "'NaN'", true)]
    [InlineData("'double'", "''", false)]
    [InlineData("['null','string']", "''", true)]
    [InlineData("['null','int']", "'null'", false)]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':4}", "0", false)]
    [InlineData("{'type':'enum','name':'E','symbols':['A']}", "'B'", false)]
    [InlineData("{'type':'array','items':'int'}", "[1,null]", false)]
    [InlineData("{'type':'map','values':'int'}", "{'k':1}", true)]
    [InlineData("{'type':'record','name':'S','fields':[{'name':'b','type':'int'}]}", "{}", false)]
    [InlineData("{'type':'record','name':'S','fields':[{'name':'b','type':'int','default':1}]}", "{}", true)]
    [InlineData("'R'", "{}", false)]
    public void G21_a_default_of_the_wrong_type_is_a_fault_and_no_default(string type, string value, bool fits)
    {
        ParsedSchema schema = Record($"{{'name':'a','type':{type},'default':{value}}}");
        string problem = $"the default {value} is not of type";
        Assert.Equal(fits, schema.FindFault() is null);
        Assert.StartsWith(fits ? "" : Quoted($"R.a: {problem}"), schema.FindFault() ?? "");
        AssertReads(Record(""), schema, fits ? null : problem);
        AssertReads(schema, schema, null);
    }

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
    public void G11_types_come_from_transitive_references()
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
        SchemaCompatibility level = Assert.NotNull(RegistryNames.FindLevel(name));
        Assert.Equal(name.ToUpperInvariant(), RegistryNames.Of(level));
        Assert.Empty(level.Check(AvroOf(next), []));
        IReadOnlyList<string> messages = level.Check(AvroOf(next), [(4, AvroOf("'long'")), (1, AvroOf("'float'"))]);
        Assert.Equal(expected is null ? 0 : 1, messages.Count);
        Assert.All(messages, message => Assert.Contains(expected!, message));
    }

    private static ParsedSchema Record(string fields) => AvroOf($"{{'type':'record','name':'R','namespace':'n','fields':[{fields}]}}");
}
