using System.Text.RegularExpressions;
using LogBroker.Protocol;
using static LogBroker.Schemas.Tests.Samples;

namespace LogBroker.Schemas.Tests;

/// <summary>Properties of every schema, checked on seeded random schemas.</summary>
public sealed partial class SchemaPropertyTests
{
    public static TheoryData<SchemaFormat> Types => [.. Enum.GetValues<SchemaFormat>()];

    [HeavyTheory]
    [MemberData(nameof(Types))]
    public void A_schema_is_compatible_with_itself_and_equal_to_its_printed_forms(SchemaFormat type)
    {
        for (int seed = 0; seed < TestEffort.HeavySeeds(type == SchemaFormat.Protobuf ? 40 : 200); seed++)
        {
            string text = new RandomSchemas(new Random(seed)).Of(type);
            var schema = ParsedSchema.Parse(type, text);
            Assert.True(schema.FindFault() is null, $"seed {seed}: {schema.FindFault()}");
            foreach (string printed in PrintedForms(schema))
            {
                var again = ParsedSchema.Parse(type, printed);
                string both = $"seed {seed}:\n{text}\n{printed}";
                Assert.True(schema.EqualityKey(false) == again.EqualityKey(false), both);
                Assert.True(schema.LookupKey() == again.LookupKey(), both);
                Assert.True(SchemaCompatibility.Full.Check(again, [(1, schema)]) is [], both);
            }
        }
    }

    /// <summary>Without <c>oneOf</c>, which the check takes for <c>anyOf</c>.</summary>
    [HeavyFact]
    public void A_changed_JSON_Schema_that_is_called_compatible_accepts_the_old_values()
    {
        int accepted = 0;
        int refused = 0;
        for (int seed = 0; seed < TestEffort.HeavySeeds(400); seed++)
        {
            var random = new Random(seed);
            var schemas = new RandomSchemas(random);
            string text = schemas.JsonFile(["anyOf", "anyOf", "allOf"]);
            MatchCollection leaves = Leaf().Matches(text);
            Match leaf = leaves[random.Next(leaves.Count)];
            string other = random.GetItems(["{}", "false", "{'type':'string'}", "{'type':'object'}"], 1)[0];
            string changed = text.Remove(leaf.Index, leaf.Length).Insert(leaf.Index, other);
            if (JsonOf(changed).CheckReads(JsonOf(text)).Count > 0)
            {
                refused++;
                continue;
            }

            Func<string, bool> isWritten = Validator(text);
            Func<string, bool> isRead = Validator(changed);
            foreach (string value in Enumerable.Range(0, 100).Select(_ => schemas.JsonValue(depth: 3)).Where(isWritten))
            {
                Assert.True(isRead(value), $"seed {seed}: {value}\n{text}\n{changed}");
                accepted++;
            }
        }

        Assert.True(accepted > 1000 && refused > 20, $"{accepted} values were accepted, and {refused} changes refused");
    }

    private static Func<string, bool> Validator(string schema)
    {
        JsonRules rules = JsonRulesParser.Parse(new JsonSchemaFile(JsonInput.ParseSchema(Quoted(schema)), []));
        return value => new JsonValidator(steps: 1_000_000).Check(rules, JsonInput.ParseSchema(Quoted(value))) is null;
    }

    private static string[] PrintedForms(ParsedSchema schema) => schema.Type switch
    {
        SchemaFormat.Avro => [schema.Text, global::Avro.Schema.Parse(schema.Text).ToString()],
        SchemaFormat.Protobuf => [schema.Text, schema.Serialized, ParsedSchema.Parse(schema.Type, schema.Serialized).Text],
        _ => [schema.Text],
    };

    /// <summary>A schema without another in it, but not the root.</summary>
    [GeneratedRegex(@"(?<=.)\{(?!'p0')[^{}]+\}|true")]
    private static partial Regex Leaf();
}
