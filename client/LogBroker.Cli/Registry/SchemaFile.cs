using System.CommandLine;
using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The arguments that name a schema in a file: its path, its type and its references.</summary>
internal sealed class SchemaFile
{
    /// <summary>Above the registry's own limit, which applies to UTF-8, so that the registry names that limit.</summary>
    private const int BytesMax = 3 * 1024 * 1024;

    public Argument<string> Path { get; } = new("file") { HelpName = "FILE", Description = "The schema; - is stdin." };

    public Option<string?> Type { get; } = SchemaArguments.Named(
        "--type", "TYPE", "Default: by the file's extension: .avsc, .proto or .schema.json.", RegistryNames.Formats);

    public Option<string[]> References { get; } = Options.Repeatable(
        "--reference", null, "NAME=SUBJECT[:N]", "A type, import or $ref, and the version that defines it (default: latest).");

    /// <exception cref="CliException">An option is invalid, or the file cannot be read.</exception>
    public async Task<SchemaDefinition> ReadAsync(CommandContext context, CancellationToken ct)
    {
        string path = context.Arguments.GetRequiredValue(Path);
        SubjectReference[] references = [.. (context.Arguments.GetValue(References) ?? []).Select(ReferenceOf)];
        string text = await TextOfAsync(context, path, ct);
        SchemaFormat format = context.Arguments.GetValue(Type) is { } type
            ? RegistryNames.FindFormat(type) ?? throw SchemaArguments.Unknown("--type", type, RegistryNames.Formats)
            : FormatOf(path.ToLowerInvariant(), text);
        return new SchemaDefinition(format, text, references);
    }

    /// <summary>A .json file may be either: <c>{"type":"string"}</c> is valid in Avro and in JSON Schema.</summary>
    private static SchemaFormat FormatOf(string path, string text) => System.IO.Path.GetExtension(path) switch
    {
        ".avsc" => SchemaFormat.Avro,
        ".proto" => SchemaFormat.Protobuf,
        _ when path.EndsWith(".schema.json", StringComparison.Ordinal) || text.Contains("\"$schema\"", StringComparison.Ordinal) =>
            SchemaFormat.Json,
        _ => throw CliException.Usage("the file's name does not show the type of its schema", "add --type avro, protobuf or json"),
    };

    private static SubjectReference ReferenceOf(string text)
    {
        if (text.Split('=', 2) is not [{ Length: > 0 } name, { Length: > 0 } target])
        {
            throw CliException.Usage($"--reference: {ShownValue.Of(text)} is not NAME=SUBJECT or NAME=SUBJECT:VERSION");
        }

        int colon = target.LastIndexOf(':');
        return colon > 0 && int.TryParse(target.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int version)
            ? new SubjectReference(name, target[..colon], version)
            : new SubjectReference(name, target, SchemaVersion.Latest);
    }

    private static async Task<string> TextOfAsync(CommandContext context, string path, CancellationToken ct)
    {
        byte[] content = new byte[BytesMax + 1];
        try
        {
            await using Stream input = path == "-" ? context.Host.Stdin
                : Directory.Exists(path) || path.Length == 0 ? throw CliException.Usage($"{ShownValue.Of(path)} is not a file")
                : File.OpenRead(path);
            int length = await input.ReadAtLeastAsync(content, content.Length, throwOnEndOfStream: false, ct).AsTask().WaitAsync(ct);
            return length <= BytesMax
                ? SavedText.Decode(content[..length])
                : throw CliException.Usage($"{path} has more than {BytesMax} bytes", "split the schema, and use --reference");
        }
        catch (FormatException e)
        {
            throw CliException.Usage($"{path} {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.NotFound, e.Message);
        }
    }
}
