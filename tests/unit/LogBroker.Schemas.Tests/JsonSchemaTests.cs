using System.Text;
using static LogBroker.Schemas.Tests.Samples;

namespace LogBroker.Schemas.Tests;

public sealed class JsonSchemaTests
{
    private const string Closed = "'type':'object','additionalProperties':false";

    [Fact]
    public void G10_spaces_make_no_difference_and_the_order_of_keys_only_without_normalize()
    {
        ParsedSchema schema = JsonOf("\ufeff{ 'title': 'é<',\r\n 'type': 'string' }");
        Assert.Equal(Quoted("{'title':'é<','type':'string'}"), schema.Text);
        Assert.Equal(schema.EqualityKey(false), JsonOf(schema.Text).EqualityKey(false));
        Assert.NotEqual(schema.EqualityKey(false), JsonOf("{'type':'string','title':'é<'}").EqualityKey(false));
        Assert.Equal(schema.EqualityKey(true), JsonOf("{'type':'string','title':'é<'}").EqualityKey(true));
    }

    [Theory]
    [InlineData("5", "a schema must be an object")]
    [InlineData("{'properties':{'a':{'type':'text'}}}", "#.a: 'type' must be null, boolean")]
    [InlineData("{'maxLength':'5'}", "'maxLength' must be a JSON number")]
    [InlineData("{'$ref':'#/$defs/a'}", "names a place that does not exist")]
    [InlineData("{'$ref':'other.json'}", "is not among the references")]
    public void An_invalid_schema_is_refused_with_its_place(string text, string expected) => AssertInvalid(expected, () => JsonOf(text));

    [Theory]
    [InlineData("{'type':'integer'}", "{'type':['number','null'],'format':'x','x-note':1}", null)]
    [InlineData("{'type':'number'}", "{'type':'integer'}", "value: the writer can write number, but the reader reads integer")]
    [InlineData("{'type':['null','string']}", "{'oneOf':[{'type':'string'},{'type':'null'}]}", null)]
    [InlineData("{'anyOf':[{'type':'string'},{'type':'null'}]}", "{'oneOf':[{'type':'string'}]}", "null, which no branch")]
    [InlineData("{'maximum':5,'exclusiveMaximum':true}", "{'exclusiveMaximum':5}", null)]
    [InlineData("{'maximum':5}", "{'exclusiveMaximum':5}", "demands exclusiveMaximum 5, but the writer has maximum 5")]
    [InlineData("{'pattern':'a'}", "{'pattern':'b'}", "demands the pattern b")]
    [InlineData("{'multipleOf':0.1}", "{'multipleOf':0.01}", null)]
    [InlineData("{'enum':['a']}", "{'type':'string','maxLength':1}", null)]
    [InlineData("{'enum':['a','b']}", "{'enum':['a']}", "can write 'b', which the reader refuses")]
    [InlineData("{" + Closed + "}", "{" + Closed + ",'properties':{'a':{'type':'string'}}}", null)]
    [InlineData("{'type':'object'}", "{'properties':{'a':{'type':'string'}}}", "only to an object that had 'additionalProperties': false")]
    [InlineData("{'properties':{'a':{'type':'string'}}}", "{}", null)]
    [InlineData("{" + Closed + ",'properties':{'a':{}}}", "{" + Closed + "}", "value.a: the writer can write this property")]
    [InlineData("{'type':'object'}", "{" + Closed + "}", "demands 'additionalProperties': false")]
    [InlineData("{}", "{'required':['a']}", "value.a: the reader requires this property")]
    [InlineData("{" + Closed + "}", "{'required':['a'],'properties':{'a':{'default':1}}}", null)]
    [InlineData("{'items':[{'type':'integer'}],'additionalItems':false}", "{'items':{'type':'number'}}", null)]
    [InlineData("{'items':{'type':'number'}}", "{'items':{'type':'string'}}", "value[]:")]
    [InlineData("{'allOf':[{'required':['a']},{'required':['b']}]}", "{'required':['a','b']}", null)]
    [InlineData("{'if':{'required':['a']},'then':{'maxProperties':2}}", "{'if':{'required':['a']},'then':{'maxProperties':1}}", "'if'")]
    [InlineData("{'$dynamicRef':'#a','$defs':{'a':true}}", "{'$dynamicRef':'#a','$defs':{'a':false}}", "does not understand this keyword")]
    [InlineData("{'$dynamicRef':'#a'}", "{'$dynamicRef':'#b'}", "does not understand this keyword")]
    [InlineData(JsonOrder, JsonOrder, null)]
    public void G14_a_reader_accepts_every_value_of_the_writer(string written, string read, string? expected) =>
        AssertReads(JsonOf(written), JsonOf(read), expected);

    /// <summary>The check used to run out of steps for such a tree, even if nothing had changed.</summary>
    [Theory]
    [InlineData("'description':'new',", "'maxItems':9", null)]
    [InlineData("", "'maxItems':10", null)]
    [InlineData("", "'maxItems':8", "demands maxItems 8, but the writer has maxItems 9")]
    public void G14_a_recursive_schema_can_get_a_new_version(string annotation, string bound, string? expected)
    {
        static ParsedSchema Tree(string annotation, string bound)
        {
            IEnumerable<string> kinds = Enumerable.Range(0, 12).Select(i => $"{{{Closed},'required':['kind'],'properties':{{"
                + $"'children':{{'items':{{'$ref':'#'}},{(i == 7 ? bound : "'maxItems':20")}}},'kind':{{'const':{i}}}}}}}");
            return JsonOf($"{{{annotation}'oneOf':[{string.Join(',', kinds)}]}}");
        }

        AssertReads(Tree("", "'maxItems':9"), Tree(annotation, bound), expected);
    }

    [Fact]
    public void G14_choices_that_both_versions_have_are_not_multiplied()
    {
        string choices = string.Join(',', Enumerable.Range(0, 40).Select(i => $"{{'anyOf':[{{'required':['a{i}']}},{{'maxLength':1}}]}}"));
        AssertReads(JsonOf($"{{'maxItems':1,'allOf':[{choices}]}}"), JsonOf($"{{'maxItems':2,'allOf':[{choices}]}}"), null);
    }

    [Fact]
    public void G14_a_result_that_relied_on_a_failed_branch_is_checked_again()
    {
        static ParsedSchema Using(string type, string first) => JsonOf(
            $"{{'properties':{{'first':{first},'second':{{'$ref':'#/d/b'}}}},'d':{{'b':{{'items':{{'$ref':'#/d/a'}}}},"
            + $"'a':{{'properties':{{'b':{{'$ref':'#/d/b'}},'c':{{'type':'{type}'}}}}}}}}}}");
        AssertReads(Using("number", "{'$ref':'#/d/a'}"), Using("integer", "{'anyOf':[{'$ref':'#/d/a'},{}]}"), "value.second[]");
    }

    [Theory]
    [InlineData(@"^\\p{Letter}+$", "Köln", "K1")]
    [InlineData(@"^[\\p{gc=Uppercase_Letter}\\p{IsDigit}\\_]+$", "Ü_1", "ü")]
    [InlineData(@"^\\P{ASCII}\\p{Alnum}$", "üa", "ua")]
    [InlineData(@"^\\u{1F600}+\\u{41}[^]$", "😀😀A\\n", "A")]
    [InlineData(@"^\\\\p{Letter}$", @"\\p{Letter}", "a")]
    public void Patterns_of_ECMA_262_and_Java_work(string pattern, string matching, string other)
    {
        ParsedSchema schema = JsonOf($"{{'pattern':'{pattern}'}}");
        Assert.Null(schema.FindFault());
        Assert.NotEmpty(schema.Bytes($"'{matching}'"));
        Assert.Contains("expected the pattern", schema.Refusal($"'{other}'"));
    }

    [Theory]
    [InlineData(@"{'items':{'pattern':'\\p{Script=Greek}'}}", "has a Unicode property that is not supported")]
    [InlineData("{'patternProperties':{'(':{}}}", "the pattern ( is not a valid regular expression")]
    public void G21_a_pattern_that_cannot_be_matched_is_a_fault(string text, string expected) =>
        Assert.Contains(expected, JsonOf(text).FindFault());

    [Fact]
    public void G11_references_are_followed_by_name_id_and_pointer()
    {
        static ParsedSchema Using(string type) => JsonOf(
            "{'properties':{'a':{'$ref':'types.json#/$defs/a~1b'},'b':{'$ref':'urn:types#inner'}}}",
            new SchemaReference(
                "types.json", JsonOf(
                    $"{{'$id':'urn:types','$defs':{{'a/b':{{'$ref':'#inner'}},'c':{{'$anchor':'inner','type':'{type}'}}}}}}")));
        AssertReads(Using("integer"), Using("number"), null);
        AssertReads(Using("number"), Using("integer"), "value.a: the writer can write number");
        Assert.StartsWith("b: expected integer", Using("integer").Refusal("{'a':1,'b':'x'}"));
    }

    [Theory]
    [InlineData("{}", "id: the property is required")]
    [InlineData("{'id':0}", "id: expected minimum 1, but got 0")]
    [InlineData("{'id':1,'x':1}", "x: the schema allows no such property; it has id, state")]
    [InlineData("{'id':1,'state':'old'}", "state: expected one of \"new\", \"paid\"")]
    [InlineData("{'id':1,'city':'bonn'}", "city: \"bonn\" matches 0 of the schemas in oneOf")]
    [InlineData("{'id':1,'price':0.075}", "price: expected a multiple of 0.01")]
    [InlineData("{'id':1,'parts':[{'id':1.5}]}", "parts[0].id: expected integer")]
    [InlineData("{'id':1,'parts':[{'id':1},{'id':1.0}]}", "parts[1]: expected an item that is unique")]
    public void A_value_that_does_not_fit_is_refused_with_its_path(string json, string expected) =>
        Assert.StartsWith(expected, JsonOf(JsonOrder).Refusal(json));

    [Theory]
    [InlineData("{\r\n 'a b': [1, 'x \\\" \\\\'] }", "{'a b':[1,'x \\\" \\\\']}")]
    [InlineData("{} {}", "the payload is not JSON")]
    [InlineData("", "the payload is not JSON")]
    public void A_decoded_record_is_JSON_on_one_line(string payload, string expected) =>
        Assert.StartsWith(Quoted(expected), JsonOf("{}").Show(Encoding.UTF8.GetBytes(Quoted(payload))));
}
