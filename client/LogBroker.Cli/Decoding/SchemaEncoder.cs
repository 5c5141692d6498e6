using System.Buffers;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Writes JSON with a version of a subject, as Confluent's serializers would. Its bytes are valid until the next call.</summary>
internal sealed class SchemaEncoder(LoadedSchema schema, SchemaVersion version, string? messageName)
{
    private readonly ArrayBufferWriter<byte> _framed = new();

    public ReadOnlyMemory<byte> Bytes => _framed.WrittenMemory;

    public int Version => version.Version;

    /// <exception cref="CliException">There is no such subject or message.</exception>
    public static async Task<SchemaEncoder> FetchAsync(
        LogBrokerClient client, string subject, int version, string? messageName, CancellationToken ct, bool includesDeleted = false)
    {
        try
        {
            SchemaVersionDescription found = await client.Schemas.GetVersionAsync(subject, version, includesDeleted, ct);
            var schema = new LoadedSchema(found.Resolved);
            return schema.CheckMessageName(messageName) is { } problem
                ? throw CliException.Usage($"{ShownValue.Of(subject)}: {OutputText.EscapeControlChars(problem)}")
                : new SchemaEncoder(schema, found.Version, messageName);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownSubject)
        {
            throw new CliException(
                ExitCode.NotFound,
                $"there is no subject {ShownValue.Of(subject)}",
                File.Exists(subject)
                    ? "give a subject, not a file; register the file first with: logbroker schema register"
                    : "see: logbroker schema list");
        }
        catch (FormatException e)
        {
            throw new CliException(ExitCode.Unexpected, $"the schema of {ShownValue.Of(subject)} cannot be parsed: {e.Message}");
        }
    }

    /// <summary>Sets <see cref="Bytes"/> and returns null, or returns why the JSON does not fit. The option's message wins.</summary>
    public string? Encode(ReadOnlyMemory<byte> json, TypeNames types) =>
        schema.Encode(json, types with { Message = messageName ?? types.Message }, _framed) is { } problem
            ? $"does not fit version {version.Version} of {ShownValue.Of(version.Subject)}: {OutputText.EscapeControlChars(problem)}"
            : null;

    /// <summary>As <see cref="Encode"/>, but a key that is a string needs no quotes.</summary>
    public string? EncodeKey(ReadOnlyMemory<byte> key, TypeNames types = default)
    {
        if (Encode(key, types) is not { } problem)
        {
            return null;
        }

        byte[]? quoted = RecordJson.IsText(key.Span) ? [(byte)'"', .. JsonEncodedText.Encode(key.Span).EncodedUtf8Bytes, (byte)'"'] : null;
        return quoted is not null && Encode(quoted, types) is null ? null : problem;
    }
}
