namespace LogBroker.Schemas;

/// <summary>A schema that another one uses (G11).</summary>
/// <param name="Name">The full name of an Avro type, the path of a Protobuf import, or the address in a JSON Schema's <c>$ref</c>.</param>
/// <param name="Schema">The schema, parsed with its own references.</param>
public readonly record struct SchemaReference(string Name, ParsedSchema Schema);
