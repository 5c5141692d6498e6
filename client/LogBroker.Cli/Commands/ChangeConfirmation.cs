using System.CommandLine;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Shared parts of the commands that change something: <c>--yes</c>, <c>--dry-run</c> and the diff on stderr.</summary>
internal sealed class ChangeConfirmation
{
    public Option<bool> Yes { get; } = Options.Switch("--yes", "-y", "Do not ask for confirmation. Required without a terminal.");

    public Option<bool> DryRun { get; } =
        Options.Switch("--dry-run", null, "Let the broker check everything and show the change, but change nothing.");

    /// <summary>Writes a diff line: red for a removal, green for an addition.</summary>
    public static void DiffLine(CommandContext context, char sign, string text)
    {
        bool hasColor = context.Host.StderrIsTerminal && CliHost.AllowsColor(context.Host.Environment) && context.WantsColor;
        string line = $"{sign} {text}";
        context.Info(sign switch
        {
            '-' when hasColor => $"\e[31m{line}\e[0m",
            '+' when hasColor => $"\e[32m{line}\e[0m",
            _ => line,
        });
    }

    /// <summary>Writes what a change of settings deletes, and its warnings.</summary>
    public static void Show(CommandContext context, SettingsPlan plan)
    {
        foreach (string deletion in plan.Deletions)
        {
            DiffLine(context, '-', "deletes " + OutputText.EscapeControlChars(deletion));
        }

        Warn(context, plan.Warnings);
    }

    public static void Warn(CommandContext context, IEnumerable<string> warnings)
    {
        foreach (string warning in warnings)
        {
            context.Info("warning: " + OutputText.EscapeControlChars(warning));
        }
    }

    /// <summary>Writes the configuration diff. Returns whether anything differs.</summary>
    public static bool ConfigDiff(CommandContext context, TopicDescription before, TopicDescription after)
    {
        bool differs = false;
        foreach (TopicConfigEntry now in after.Config)
        {
            TopicConfigEntry? was = before.Config.FirstOrDefault(e => e.Key == now.Key);
            if (was is not null && was.Value == now.Value && was.Origin == now.Origin)
            {
                continue;
            }

            differs = true;
            if (was is not null)
            {
                DiffLine(context, '-', $"{was.Key}={was.Value} ({TopicRecords.Origin(was.Origin)})");
            }

            DiffLine(context, '+', $"{now.Key}={now.Value} ({TopicRecords.Origin(now.Origin)})");
        }

        // A description lists some keys only while they are set.
        foreach (TopicConfigEntry was in before.Config.ExceptBy(after.Config.Select(e => e.Key), e => e.Key))
        {
            differs = true;
            DiffLine(context, '-', $"{was.Key}={was.Value} ({TopicRecords.Origin(was.Origin)})");
        }

        return differs;
    }
}
