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
        context.Info(!hasColor ? line : sign == '-' ? $"\e[31m{line}\e[0m" : sign == '+' ? $"\e[32m{line}\e[0m" : line);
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

        return differs;
    }

    /// <summary>Reads <c>key=value</c> pairs.</summary>
    /// <exception cref="CliException">A pair has no equals sign, or a key is repeated.</exception>
    public static Dictionary<string, string> ParsePairs(IEnumerable<string> pairs, string option)
    {
        var parsed = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string pair in pairs)
        {
            int equals = pair.IndexOf('=');
            if (equals <= 0)
            {
                throw CliException.Usage($"{option}: '{pair}' is not KEY=VALUE", "for example retention.ms=86400000");
            }

            if (!parsed.TryAdd(pair[..equals].Trim(), pair[(equals + 1)..].Trim()))
            {
                throw CliException.Usage($"{option}: {pair[..equals]} is given twice");
            }
        }

        return parsed;
    }
}
