using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Schemas;

/// <summary>Checks the size and the references of a schema before a parser sees it (G16).</summary>
internal static class SchemaBounds
{
    public static void Check(SchemaFormat type, string text, SchemaReference[] references)
    {
        int bytes = Encoding.UTF8.GetByteCount(text);
        if (bytes > SchemaLimits.TextBytesMax)
        {
            throw new InvalidSchemaException(
                $"the schema has {bytes} bytes, but the limit is {SchemaLimits.TextBytesMax}; move some types into a referenced schema");
        }

        if (string.IsNullOrWhiteSpace(text))
        {
            throw new InvalidSchemaException("the schema is empty");
        }

        HashSet<string> names = [];
        foreach ((string name, ParsedSchema schema) in references)
        {
            if (!names.Add(name))
            {
                throw new InvalidSchemaException($"two references have the name {MessageText.Short(name)}; remove one");
            }

            if (schema.Type != type)
            {
                throw new InvalidSchemaException($"the reference {MessageText.Short(name)} is {schema.Type}, but the schema is {type}");
            }
        }

        int count = Math.Max(references.Length, Closure(references).Count);
        if (count > SchemaLimits.ReferencesMax)
        {
            throw new InvalidSchemaException(
                $"the schema refers to {count} schemas, directly or through others, but the limit is {SchemaLimits.ReferencesMax}");
        }
    }

    /// <summary>Returns each schema that the references lead to once, the nearest first.</summary>
    public static List<ParsedSchema> Closure(IEnumerable<SchemaReference> references)
    {
        HashSet<ParsedSchema> seen = [];
        List<ParsedSchema> all = [.. references.Select(r => r.Schema).Where(seen.Add)];
        for (int i = 0; i < all.Count; i++)
        {
            all.AddRange(all[i].References.Select(r => r.Schema).Where(seen.Add));
        }

        return all;
    }
}
