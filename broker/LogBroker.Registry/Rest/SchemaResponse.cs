namespace LogBroker.Registry;

/// <summary>A schema or a version in a response. Null fields are left out.</summary>
internal sealed record SchemaResponse(
    string? Subject,
    int? Version,
    int Id,
    Guid Guid,
    string SchemaType,
    IReadOnlyList<SubjectReference>? References,
    string Schema,
    bool? Deleted)
{
    public static SchemaResponse Of(StoredSchema schema, SchemaVersion? version, string? text = null) => new(
        version?.Subject,
        version?.Version,
        schema.Id,
        schema.Guid,
        RegistryNames.Of(schema.Definition.Format),
        schema.Definition.References is { Count: > 0 } references ? references : null,
        text ?? schema.Definition.Text,
        version is { IsDeleted: true } ? true : null);
}

/// <summary>A response that is a schema's text itself, without JSON around it.</summary>
internal sealed record BareText(string Text);
