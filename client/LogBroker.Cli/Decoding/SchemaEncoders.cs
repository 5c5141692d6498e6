using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Fetches the schemas that options name.</summary>
internal static class SchemaEncoders
{
    /// <exception cref="CliException">There is no such subject or message.</exception>
    public static async Task<SchemaEncoder> FetchAsync(
        LogBrokerClient client, string subject, int version, string? messageName, CancellationToken ct)
    {
        try
        {
            SchemaVersionDescription found = await client.Schemas.GetVersionAsync(subject, version, cancellationToken: ct);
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
}
