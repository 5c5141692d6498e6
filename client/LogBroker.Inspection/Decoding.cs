using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>The result of decoding a key or value that names a schema: its JSON, or the reason why there is none (G17).</summary>
/// <param name="Id">The schema that it names.</param>
/// <param name="Stored">Its bytes in the log, which this does not own.</param>
/// <param name="Json">One JSON value in UTF-8 on one line; null after a failure.</param>
/// <param name="Failure">The reason, including the id; null after a success.</param>
internal sealed record Decoding(SchemaId Id, ReadOnlyMemory<byte> Stored, byte[]? Json, string? Failure)
{
    /// <summary>Calls <see cref="LoadedSchema.TypesOf"/>, which only an export needs; null after a failure.</summary>
    public Func<TypeNames?>? FindTypes { get; init; }

    /// <summary>The JSON, or else the stored bytes.</summary>
    public ReadOnlyMemory<byte> Shown => Json ?? Stored;
}
