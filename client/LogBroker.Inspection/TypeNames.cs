namespace LogBroker.Inspection;

/// <summary>What a key or value needs beside its JSON to be encoded as the same bytes again (G17).</summary>
/// <param name="Message">The Protobuf message; null if the schema has only one.</param>
/// <param name="Branches">The branches of Avro's unions that the JSON would not choose, by JSON Pointer; null if there is none.</param>
internal readonly record struct TypeNames(string? Message, IReadOnlyDictionary<string, string>? Branches = null)
{
    /// <summary>True if the bytes are the content of a JSON string. They are read as JSON only if the schema refuses that string.</summary>
    public bool IsString { get; init; }
}
