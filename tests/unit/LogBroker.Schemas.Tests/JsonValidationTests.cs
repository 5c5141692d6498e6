using System.Text;
using static LogBroker.Schemas.Tests.Samples;

namespace LogBroker.Schemas.Tests;

/// <summary>Keywords whose meaning depends on the schemas around them, and patterns that backtrack.</summary>
public sealed class JsonValidationTests
{
    private const string Company = "'Northern Wholesale Tea and Coffee Importers of the Baltic Ltd.'";

    [Theory]
    [InlineData("{'allOf':[{'properties':{'id':{}}}],'unevaluatedProperties':false}", "{'id':1}", "{'id':1,'di':2}")]
    [InlineData("{'anyOf':[{'properties':{'id':{'const':1}}},{}],'unevaluatedProperties':false}", "{'id':1}", "{'id':2}")]
    [InlineData("{'if':{'prefixItems':[{'const':1}]},'contains':{'const':2},'unevaluatedItems':false}", "[1,2]", "[3,2]")]
    [InlineData(
        "{'$id':'urn:prices','$ref':'urn:page','$defs':{'price':{'$dynamicAnchor':'row','minimum':0},"
            + "'page':{'$id':'urn:page','items':{'$dynamicRef':'#row'},'$defs':{'any':{'$dynamicAnchor':'row'}}}}}",
        "[1]", "[-1]")]
    [InlineData(
        "{'$id':'https://shop.example/v2/','$ref':'id','$defs':{'old':{'$id':'../v1/id','const':1},'new':{'$id':'/v2/id','const':2}}}",
        "2", "1")]
    [InlineData("{'$schema':'http://json-schema.org/draft-07/schema#','$ref':'#/d','maximum':1,'d':{'minimum':0}}", "2", "-1")]
    [InlineData("{'$ref':'http://json-schema.org/draft-07/schema#'}", "{'items':{'type':'null'}}", "{'items':{'type':'text'}}")]
    [InlineData("{'$schema':'http://json-schema.org/draft-07/schema#','items':{'$id':'a','$ref':'#/d','d':{'const':1}}}", "[1]", "[2]")]
    public void Each_schema_accepts_its_valid_value_and_refuses_its_invalid_one(string schema, string fits, string other)
    {
        Assert.Null(Check(JsonOf(schema), fits));
        Assert.NotNull(Check(JsonOf(schema), other));
    }

    [Fact]
    public void G21_a_dynamic_reference_without_a_target_is_named_at_registration() =>
        Assert.Contains("$dynamicRef", JsonOf("{'$dynamicRef':'#row'}").FindFault());

    /// <summary>The second pattern is of the kind in issue 147 of everit-org/json-schema.</summary>
    [Fact]
    public void G24_a_pattern_that_backtracks_gives_its_true_result()
    {
        Assert.StartsWith("expected the pattern", Check(JsonOf("{'pattern':'^([A-Za-z]+ ?)*$'}"), Company));
        Assert.Null(Check(JsonOf("{'pattern':'^(a|b|){60}a{60}$'}"), $"'{new string('a', 60)}'"));
    }

    [Fact]
    public void G24_a_backtracking_pattern_with_a_lookahead_stops_at_its_limit() =>
        Assert.Contains("without lookarounds", Check(JsonOf("{'pattern':'^(?!X)([A-Za-z]+ ?)*$'}"), Company));

    private static string? Check(ParsedSchema schema, string json) => schema.Check(Encoding.UTF8.GetBytes(Quoted(json)));
}
