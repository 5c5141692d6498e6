using System.CommandLine;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The <c>schema</c> command, with the subcommands that change nothing.</summary>
internal static class SchemaCommands
{
    /// <summary>Creates the command with its subcommands.</summary>
    public static CliCommand Create() => new("schema", "Register, check and import Avro, Protobuf and JSON schemas.")
    {
        List(),
        Versions(),
        Show(),
        SchemaChangeCommands.Register(),
        Check(),
        SchemaChangeCommands.Config(),
        SchemaChangeCommands.Delete(),
        SchemaImportCommand.Create(),
    };

    private static CliCommand List()
    {
        Argument<string?> prefix = SchemaArguments.Optional("PREFIX", "Lists only the subjects that begin with this.");
        Option<bool> deleted = SchemaArguments.Deleted();
        return new CliCommand("list", "List subjects with their latest versions.")
        {
            Arguments = { prefix },
            Options = { deleted },
            Examples = [("schema list", "all subjects"), ("schema list orders --deleted", "those of one topic, also soft-deleted ones")],
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                IReadOnlyList<SubjectSummary> subjects = await client.Schemas.ListSubjectsAsync(
                    context.Arguments.GetValue(prefix) ?? "", context.Arguments.GetValue(deleted), ct);
                context.List(
                    "subjects",
                    [.. subjects.Select(SchemaRecords.Of)],
                    "found no subjects; add one with: logbroker schema register SUBJECT FILE");
                return ExitCode.Ok;
            },
        };
    }

    private static CliCommand Versions()
    {
        Argument<string> subject = SchemaArguments.Subject();
        Option<bool> deleted = SchemaArguments.Deleted();
        return new CliCommand("versions", "List the versions of a subject, with the ids of their schemas.")
        {
            Arguments = { subject },
            Options = { deleted },
            Examples = [("schema versions orders-value", "oldest first")],
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                IReadOnlyList<SchemaVersion> versions = await client.Schemas.ListVersionsAsync(
                    context.Arguments.GetRequiredValue(subject), context.Arguments.GetValue(deleted), ct);
                context.Output.List("versions", versions.Select(SchemaRecords.Of));
                return ExitCode.Ok;
            },
        };
    }

    private static CliCommand Show()
    {
        Argument<string?> subject = SchemaArguments.Optional("SUBJECT", "The subject, unless --id is given.");
        Option<long?> version = SchemaArguments.Version("The version. Default: the latest.");
        Option<long?> id = Options.Number("--id", null, "ID", "The id of a schema, as records carry it.", 1, int.MaxValue);
        Option<bool> deleted = SchemaArguments.Deleted();
        return new CliCommand("show", "Print a schema. With -o, print its id, guid and references too.")
        {
            Arguments = { subject },
            Options = { version, id, deleted },
            Examples =
            [
                ("schema show orders-value > order.avsc", "the latest version, as a file that can be registered"),
                ("schema show --id 7 -o json", "the schema that a record names, with its references"),
            ],
            Run = async (context, ct) =>
            {
                string? name = context.Arguments.GetValue(subject);
                long? number = context.Arguments.GetValue(id);
                if ((name is null) == (number is null))
                {
                    throw CliException.Usage("give either a SUBJECT or --id", "see the subjects with: logbroker schema list");
                }

                if (name is null)
                {
                    Options.RejectIfGiven(context.Arguments, [version], "needs a SUBJECT, not --id");
                }

                await using LogBrokerClient client = context.CreateClient();
                SchemaVersionDescription? found = name is null ? null : await client.Schemas.GetVersionAsync(
                    name, (int?)context.Arguments.GetValue(version) ?? SchemaVersion.Latest, context.Arguments.GetValue(deleted), ct);
                Print(context, (found?.Resolved ?? await client.Schemas.GetAsync((int)number!.Value, ct)).Schema, found?.Version);
                return ExitCode.Ok;
            },
        };
    }

    private static void Print(CommandContext context, StoredSchema schema, SchemaVersion? version)
    {
        if (context.HasOutputFormat)
        {
            context.Output.Single(SchemaRecords.Of(schema, version));
            return;
        }

        string text = SchemaLayout.Indented(schema.Definition);
        if (context.Host.StdoutIsTerminal)
        {
            text = string.Join('\n', text.Split('\n').Select(OutputText.EscapeControlChars));
        }

        context.Host.Stdout.Write(Encoding.UTF8.GetBytes(text + "\n"));
    }

    private static CliCommand Check()
    {
        Argument<string> subject = SchemaArguments.Subject();
        var file = new SchemaFile();
        Option<long?> version = SchemaArguments.Version("Check against this version only. Default: as register would.");
        Option<string?> level = SchemaArguments.Level("Check at this level. Default: the subject's.");
        return new CliCommand("check", "Check that a schema could be registered. Exits with 4 if it is incompatible.")
        {
            Arguments = { subject, file.Path },
            Options = { file.Type, file.References, version, level },
            Examples =
            [
                ("schema check orders-value order.avsc", "in a build: fails if consumers would break"),
                ("schema check orders-value order.avsc --compatibility full_transitive", "both ways, against every version"),
            ],
            Run = async (context, ct) =>
            {
                string name = context.Arguments.GetRequiredValue(subject);
                SchemaCompatibility? chosen = SchemaArguments.LevelOf(context.Arguments.GetValue(level));
                SchemaDefinition schema = await file.ReadAsync(context, ct);
                await using LogBrokerClient client = context.CreateClient();
                IReadOnlyList<string> problems =
                    await client.Schemas.CheckAsync(name, schema, (int?)context.Arguments.GetValue(version), chosen, ct);
                bool isNew = (await client.Schemas.ListSubjectsAsync(name, cancellationToken: ct)).All(s => s.Name != name);
                if (context.HasOutputFormat)
                {
                    context.Output.Single(new OutputRecord
                    {
                        { "subject", name }, { "compatible", problems.Count == 0 }, { "problems", problems.ToArray() },
                    });
                    context.Host.Stdout.Flush();
                }

                if (problems.Count > 0)
                {
                    IEnumerable<string> lines = problems.Select(problem => "\n  " + OutputText.EscapeControlChars(problem));
                    throw new CliException(ExitCode.Conflict, $"the schema is not compatible with {name}:{string.Concat(lines)}");
                }

                // A misspelled subject must not look like a passed check.
                context.Info(isNew ? $"the schema is valid; {name} has no versions to compare it with" : $"compatible with {name}");
                return ExitCode.Ok;
            },
        };
    }
}
