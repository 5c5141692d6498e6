namespace LogBroker.Protocol;

/// <summary>The language of a schema: Confluent's <c>schemaType</c>.</summary>
public enum SchemaFormat
{
    /// <summary>Apache Avro.</summary>
    Avro = 0,

    /// <summary>Protocol Buffers.</summary>
    Protobuf = 1,

    /// <summary>JSON Schema.</summary>
    Json = 2,
}

/// <summary>A schema's reference to a version of a subject.</summary>
/// <param name="Name">What the text calls it: an Avro type's full name, a Protobuf import's path, or the address in a $ref.</param>
/// <param name="Subject">The subject.</param>
/// <param name="Version">The version. In a request it may be <see cref="SchemaVersion.Latest"/>.</param>
public sealed record SubjectReference(string Name, string Subject, int Version);

/// <summary>A schema's text with its references.</summary>
public sealed record SchemaDefinition(SchemaFormat Format, string Text, IReadOnlyList<SubjectReference> References)
{
    /// <summary>A schema without references.</summary>
    public SchemaDefinition(SchemaFormat format, string text)
        : this(format, text, [])
    {
    }
}

/// <summary>A schema in the registry. Its id and guid never get another schema.</summary>
public sealed record StoredSchema(int Id, Guid Guid, SchemaDefinition Definition);

/// <summary>The schema that a reference names.</summary>
public sealed record ReferencedSchema(SubjectReference Reference, StoredSchema Schema);

/// <summary>A schema with everything that is needed to parse it.</summary>
/// <param name="Schema">The schema.</param>
/// <param name="Dependencies">The schemas that it refers to, directly or indirectly. Each comes after those that it refers to.</param>
public sealed record ResolvedSchema(StoredSchema Schema, IReadOnlyList<ReferencedSchema> Dependencies);

/// <summary>One version of a subject.</summary>
/// <param name="Subject">The subject.</param>
/// <param name="Version">The version, from 1.</param>
/// <param name="Id">The id of its schema.</param>
/// <param name="IsDeleted">True if it is soft-deleted: hidden from lists and checks, while its id is still served.</param>
public sealed record SchemaVersion(string Subject, int Version, int Id, bool IsDeleted = false)
{
    /// <summary>Stands for the newest version in a request.</summary>
    public const int Latest = -1;
}
