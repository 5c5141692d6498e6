using System.Text.Json;

namespace LogBroker.Registry;

/// <summary>The body of a request that brings a schema. Other fields are ignored.</summary>
internal sealed record SchemaRequest(
    string? Schema,
    string? SchemaType,
    SchemaRequest.Reference?[]? References,
    int? Id,
    int? Version,
    string? Guid,
    JsonElement Metadata,
    JsonElement RuleSet)
{
    /// <summary>True for a field that is absent or sets nothing. Clients send such fields for features that they do not use.</summary>
    public static bool IsEmpty(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().All(property => IsEmpty(property.Value)),
        JsonValueKind.Array => value.GetArrayLength() == 0,
        var kind => kind is JsonValueKind.Undefined or JsonValueKind.Null or JsonValueKind.False,
    };

    /// <summary>Refuses rules and metadata rather than drop them: a client that relies on encryption by a rule must notice.</summary>
    public SchemaDefinition ToDefinition()
    {
        if (!IsEmpty(Metadata) || !IsEmpty(RuleSet))
        {
            throw Invalid($"this registry does not support {(IsEmpty(Metadata) ? "ruleSet" : "metadata")}; leave it out");
        }

        SchemaFormat format = string.IsNullOrEmpty(SchemaType) ? SchemaFormat.Avro : RegistryNames.FindFormat(SchemaType) ?? throw Invalid(
            $"schemaType {ShownValue.Of(SchemaType)} is unknown; give one of {string.Join(", ", RegistryNames.Formats)}");
        return new SchemaDefinition(
            format,
            string.IsNullOrWhiteSpace(Schema) ? throw Invalid("the field schema is missing or empty") : Schema,
            [.. (References ?? []).Select(ReferenceOf)]);
    }

    private static SubjectReference ReferenceOf(Reference? reference) => reference is ({ } name, { } subject, { } version)
        ? new SubjectReference(name, subject, version)
        : throw Invalid("each of the references needs a name, a subject and a version");

    private static RegistryException Invalid(string message) => RegistryException.Invalid(42201, message);

    internal sealed record Reference(string? Name, string? Subject, int? Version);
}
