using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>schema register</c>, <c>config</c> and <c>delete</c>.</summary>
internal static class SchemaChangeCommands
{
    public static CliCommand Register()
    {
        Argument<string> subject = SchemaArguments.Subject();
        var file = new SchemaFile();
        Option<bool> normalize = Options.Switch("--normalize", null, "Ignore the order of a JSON Schema's keys.");
        return new CliCommand("register", "Add a version to a subject. Safe to repeat.")
        {
            Arguments = { subject, file.Path },
            Options = { file.Type, file.References, normalize },
            Examples =
            [
                ("schema register orders-value order.avsc", "the schema of the values of topic orders"),
                ("schema register orders-value order.proto --reference money.proto=money", "with an import from the subject money"),
            ],
            Run = async (context, ct) =>
            {
                SchemaDefinition schema = await file.ReadAsync(context, ct);
                await using LogBrokerClient client = context.CreateClient();
                (SchemaVersion version, bool isNew) = await client.Schemas.RegisterAsync(
                    context.Arguments.GetRequiredValue(subject), schema, context.Arguments.GetValue(normalize), ct);
                OutputRecord result = SchemaRecords.Of(version);
                result.Add("created", isNew);
                context.ReportResult(
                    result,
                    $"{(isNew ? "registered" : "already registered:")} {version.Subject} version {version.Version}, id {version.Id}");
                return ExitCode.Ok;
            },
        };
    }

    public static CliCommand Config()
    {
        const string Resets = $"'{SchemaArguments.Default}' removes the setting.";
        Argument<string?> subject = SchemaArguments.Optional("SUBJECT", "The subject. Default: the settings that all subjects inherit.");
        Option<string?> level = SchemaArguments.Level(Resets);
        Option<string?> mode = SchemaArguments.Mode(Resets);
        return new CliCommand("config", "Show or change the compatibility level and the mode.")
        {
            Arguments = { subject },
            Options = { level, mode },
            Examples =
            [
                ("schema config orders-value", "the settings in effect"),
                ("schema config --compatibility full", "for each subject without a level of its own"),
                ("schema config orders-value --mode readonly", "no further versions"),
            ],
            Run = async (context, ct) =>
            {
                string? name = context.Arguments.GetValue(subject);
                string? levelText = context.Arguments.GetValue(level);
                string? modeText = context.Arguments.GetValue(mode);
                SchemaCompatibility? newLevel = SchemaArguments.LevelOf(levelText);
                SchemaMode? newMode = SchemaArguments.ModeOf(modeText);
                if (name is "" || (levelText is not null && modeText is not null))
                {
                    throw CliException.Usage(name is "" ? "SUBJECT is empty" : "--compatibility and --mode: change one at a time");
                }

                await using LogBrokerClient client = context.CreateClient();
                if (levelText is not null)
                {
                    await client.Schemas.SetCompatibilityAsync(name, newLevel, ct);
                }
                else if (modeText is not null)
                {
                    await client.Schemas.SetModeAsync(name, newMode, force: true, ct);
                }

                context.Output.Single(SchemaRecords.Of(await client.Schemas.GetSettingsAsync(name, ct)));
                return ExitCode.Ok;
            },
        };
    }

    public static CliCommand Delete()
    {
        Argument<string> subject = SchemaArguments.Subject();
        Option<long?> version = SchemaArguments.Version("Delete only this version. Default: all.");
        Option<bool> permanent = Options.Switch("--permanent", null, "Remove versions that are soft-deleted already. Cannot be undone.");
        Option<bool> yes = new ChangeConfirmation().Yes;
        return new CliCommand("delete", "Soft-delete a subject or a version: its records can still be decoded.")
        {
            Arguments = { subject },
            Options = { version, permanent, yes },
            Examples =
            [
                ("schema delete orders-value --version 3", "hide a version from lists and checks"),
                ("schema delete orders-value --version 3 --permanent", "then remove it, so that its records may become unreadable"),
            ],
            Run = async (context, ct) =>
            {
                string name = context.Arguments.GetRequiredValue(subject);
                int? number = (int?)context.Arguments.GetValue(version);
                bool isPermanent = context.Arguments.GetValue(permanent);
                await using LogBrokerClient client = context.CreateClient();

                // Fails before the prompt if there is nothing to delete.
                await client.Schemas.GetVersionAsync(name, number ?? SchemaVersion.Latest, includeDeleted: isPermanent, ct);
                string what = number is null ? $"all versions of {name}" : $"version {number} of {name}";
                await context.ConfirmAsync(
                    context.Arguments.GetValue(yes),
                    isPermanent ? $"Permanently delete {what}? Records with these schemas may become unreadable." : $"Soft-delete {what}?",
                    ct);
                IReadOnlyList<int> deleted = await client.Schemas.DeleteAsync(name, number, isPermanent, ct);
                context.ReportResult(
                    new OutputRecord { { "subject", name }, { "versions", deleted.ToArray() }, { "permanent", isPermanent } },
                    $"{(isPermanent ? "permanently deleted" : "soft-deleted")} {HumanSize.Counted(deleted.Count, "version")} of {name}");
                return ExitCode.Ok;
            },
        };
    }
}
