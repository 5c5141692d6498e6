using LogBroker.Protocol.V1;

namespace LogBroker.Protocol;

/// <summary>Converts between the registry's types and their gRPC messages. It validates nothing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SchemaMessages
{
    /// <summary>The message of a definition.</summary>
    public static SchemaText ToMessage(SchemaDefinition schema) => new()
    {
        Format = (SchemaText.Types.Format)schema.Format,
        Text = schema.Text,
        References = { schema.References.Select(ToMessage) },
    };

    /// <summary>The message of a stored schema.</summary>
    public static SchemaWithId ToMessage(StoredSchema schema) =>
        new() { Id = schema.Id, Guid = schema.Guid.ToString(), Schema = ToMessage(schema.Definition) };

    /// <summary>The message of a dependency.</summary>
    public static SchemaDependency ToMessage(ReferencedSchema dependency) =>
        new() { Reference = ToMessage(dependency.Reference), Schema = ToMessage(dependency.Schema) };

    /// <summary>The message of a version.</summary>
    public static SchemaVersionInfo ToMessage(SchemaVersion version) =>
        new() { Subject = version.Subject, Version = version.Version, Id = version.Id, Deleted = version.IsDeleted };

    /// <summary>The definition in a message; an empty one if the message is absent.</summary>
    public static SchemaDefinition DefinitionOf(SchemaText? message) => message is null
        ? new(SchemaFormat.Avro, "")
        : new((SchemaFormat)message.Format, message.Text, [.. message.References.Select(ReferenceOf)]);

    /// <summary>The schema in a response.</summary>
    public static ResolvedSchema SchemaOf(SchemaWithId schema, IEnumerable<SchemaDependency> dependencies) =>
        new(StoredOf(schema), [.. dependencies.Select(d => new ReferencedSchema(ReferenceOf(d.Reference), StoredOf(d.Schema)))]);

    /// <summary>The version in a message.</summary>
    public static SchemaVersion VersionOf(SchemaVersionInfo message) => new(message.Subject, message.Version, message.Id, message.Deleted);

    private static StoredSchema StoredOf(SchemaWithId message) => new(message.Id, Guid.Parse(message.Guid), DefinitionOf(message.Schema));

    private static SubjectReference ReferenceOf(SchemaText.Types.Reference message) => new(message.Name, message.Subject, message.Version);

    private static SchemaText.Types.Reference ToMessage(SubjectReference reference) =>
        new() { Name = reference.Name, Subject = reference.Subject, Version = reference.Version };
}
