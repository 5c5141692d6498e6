using System.CommandLine;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Skips and counts the dead letters of deleted queues that had the same name, unless the user asks for them.</summary>
internal sealed class EarlierLetters(CommandContext context, Option<bool> include)
{
    public long Skipped { get; private set; }

    public bool AreIncluded => context.Arguments.GetValue(include);

    public static Option<bool> CreateOption() =>
        Options.Switch("--include-earlier", null, "Also the dead letters of a deleted queue that had the same name.");

    /// <summary>Reads the chosen dead letters that are not redriven yet.</summary>
    public IAsyncEnumerable<QueueDeadLetter> ReadAsync(
        LogBrokerClient client, string queue, Func<QueueDeadLetter, bool> isChosen, CancellationToken ct) =>
        client.Queues.ReadDeadLettersAsync(queue, includeEarlierQueues: true, ct).Where(isChosen).Where(Passes);

    public void ReportSkipped() => ReportSkipped(context, include, Skipped);

    public static void ReportSkipped(CommandContext context, Option<bool> include, long skipped)
    {
        if (skipped > 0)
        {
            context.Info($"skipped {HumanSize.Counted(skipped, "dead letter")} of a deleted queue that had the same name; "
                + $"{include.Name} includes them");
        }
    }

    private bool Passes(QueueDeadLetter dead)
    {
        if (dead.IsOfEarlierQueue && !AreIncluded)
        {
            Skipped++;
            return false;
        }

        return true;
    }
}
