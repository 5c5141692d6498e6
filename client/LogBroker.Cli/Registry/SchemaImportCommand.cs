using System.CommandLine;
using LogBroker.Client;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>schema import</c>: copies another registry with its ids, versions and compatibility levels.</summary>
internal sealed class SchemaImportCommand
{
    private readonly Argument<string?> _url = SchemaArguments.Optional("URL", "The other registry's REST API, unless --topic is given.");
    private readonly Option<string?> _topic = Options.Text("--topic", null, "TOPIC", "Read a registry's own topic in this cluster.");
    private readonly Option<string?> _authority = Options.Text("--source-ca", null, "FILE", "The CA certificate of the URL, as PEM.");
    private readonly Option<string[]> _exclude =
        Options.Repeatable("--exclude", null, "SUBJECT", "Leave out a subject, or all with PREFIX*.");
    private readonly Option<bool> _dryRun = Options.Switch("--dry-run", null, "Check everything, but change nothing.");

    public static CliCommand Create()
    {
        var command = new SchemaImportCommand();
        return new CliCommand("import", "Copy another registry, with the same ids and versions. Safe to repeat.")
        {
            Arguments = { command._url },
            Options = { command._topic, command._exclude, command._authority, command._dryRun },
            Details = $"If the other registry needs credentials, set {RegistryApiReader.UserInfoVariable} to USER:PASSWORD,\n"
                + $"or {RegistryApiReader.TokenVariable} to a bearer token.",
            Examples =
            [
                ("schema import http://registry:8081", "from Confluent's registry, Karapace, Redpanda or a LogBroker"),
                ("schema import --topic _schemas", "from the copy of its topic that a mirror made"),
            ],
            Run = command.RunAsync,
        };
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        await using LogBrokerClient client = context.CreateClient();
        SourceRegistry source = await ReadAsync(context, client, ct);
        var plan = new SchemaImportPlan(source);
        SourceVersion[] missing = await plan.FindMissingAsync(client.Schemas, ct);
        bool isDryRun = context.Arguments.GetValue(_dryRun);
        if (!isDryRun)
        {
            await WriteAsync(context, client.Schemas, missing, ct);
            foreach ((string subject, SchemaCompatibility level) in source.Levels)
            {
                await client.Schemas.SetCompatibilityAsync(subject == SourceRegistry.AllSubjects ? null : subject, level, ct);
            }
        }

        int subjects = missing.DistinctBy(v => v.Version.Subject).Count();
        int unchanged = plan.Versions.Count - missing.Length;
        context.ReportResult(
            new OutputRecord
            {
                { "versions", missing.Length }, { "subjects", subjects }, { "unchanged", unchanged }, { "dryRun", isDryRun },
            },
            $"{(isDryRun ? "would import" : "imported")} {HumanSize.Counted(missing.Length, "version")} of "
                + $"{HumanSize.Counted(subjects, "subject")}; {unchanged} already here");
        return ExitCode.Ok;
    }

    private async Task<SourceRegistry> ReadAsync(CommandContext context, LogBrokerClient client, CancellationToken ct)
    {
        string[] excluded = context.Arguments.GetValue(_exclude) ?? [];
        bool Includes(string subject) => subject == SourceRegistry.AllSubjects || !excluded.Any(pattern =>
            pattern.EndsWith('*') ? subject.StartsWith(pattern[..^1], StringComparison.Ordinal) : subject == pattern);

        switch (context.Arguments.GetValue(_url), context.Arguments.GetValue(_topic))
        {
            case ({ } url, null):
                using (var reader = new RegistryApiReader(context, url, context.Arguments.GetValue(_authority)))
                {
                    return await reader.ReadAsync(Includes, ct);
                }

            case (null, { } topic):
                Options.RejectIfGiven(context.Arguments, [_authority], "needs a URL, not --topic");
                SourceRegistry source = await SchemasTopicReader.ReadAsync(client, topic, ct);
                foreach (string subject in source.Subjects.Keys.Concat(source.Levels.Keys).Where(s => !Includes(s)).ToArray())
                {
                    source.Subjects.Remove(subject);
                    source.Levels.Remove(subject);
                }

                return source;
            default:
                throw CliException.Usage("give either a URL or --topic", "for example: logbroker schema import http://registry:8081");
        }
    }

    private static async Task WriteAsync(CommandContext context, SchemasAdmin registry, SourceVersion[] versions, CancellationToken ct)
    {
        for (int done = 0; done < versions.Length; done++)
        {
            try
            {
                await registry.ImportAsync(versions[done].Version, versions[done].Schema, versions[done].Guid, ct);
            }
            catch (LogBrokerException e)
            {
                throw new CliException(
                    done == 0 ? ErrorText.ExitOf(e) : ExitCode.Partial,
                    $"stopped at {versions[done].Name}, after {done} of {versions.Length} versions: {ErrorText.Of(e, context)}",
                    ErrorText.HintOf(e, context));
            }
        }
    }
}
