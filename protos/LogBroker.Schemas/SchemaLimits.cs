namespace LogBroker.Schemas;

/// <summary>The limits of schemas and of decoded records (G16, G18).</summary>
public static class SchemaLimits
{
    /// <summary>The size of a schema's text in UTF-8.</summary>
    public const int TextBytesMax = 1024 * 1024;

    /// <summary>The nesting of brackets in Avro and JSON Schema. An Avro record in an optional field takes four levels.</summary>
    public const int NestingMax = 128;

    /// <summary>The nesting of brackets in a <c>.proto</c> file, as in protoc.</summary>
    public const int ProtobufNestingMax = 32;

    /// <summary>The number of schemas that one schema refers to, directly or through others.</summary>
    public const int ReferencesMax = 1000;

    /// <summary>The schemas within a JSON Schema, including those that its references lead to.</summary>
    public const int SubschemasMax = 100_000;

    /// <summary>The aliases in an Avro schema.</summary>
    public const int AliasesMax = 10_000;

    /// <summary>The nesting of objects and arrays in a decoded record.</summary>
    public const int RecordDepthMax = 64;

    /// <summary>The size of a decoded record's JSON.</summary>
    public const int DecodedBytesMax = 64 * 1024 * 1024;

    /// <summary>The reason for a record that is not decoded because of its JSON's size.</summary>
    public const string TooLarge = "the decoded record exceeds the limit of 256 KiB plus 1024 times its size, at most 64 MiB";

    /// <summary>The number of messages that a compatibility check returns.</summary>
    public const int MessagesMax = 50;

    /// <summary>The size of JSON at which the decoding of a payload gives up with <see cref="TooLarge"/>.</summary>
    public static int DecodedBytesMaxOf(int payloadBytes) => (int)Math.Min(DecodedBytesMax, (256 * 1024) + (1024L * payloadBytes));
}
