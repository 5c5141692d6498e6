using System.CommandLine;

namespace LogBroker.Cli;

/// <summary>The options that select which records of a topic a command reads.</summary>
/// <param name="untilDefault">The end without <c>--until</c>, for the help.</param>
internal sealed class RangeOptions(string untilDefault = "the end as it is now")
{
    public Option<string?> From { get; } = Options.Text("--from", null, "POSITION", "Where to begin. Default: start.");

    public Option<string?> Until { get; } = Options.Text("--until", null, "POSITION", $"Where to end. Default: {untilDefault}.");

    public Option<string[]> Partitions { get; } = Options.Repeatable("--partition", "-p", "N", "Only these partitions: 0, 0,2 or 0-5.");

    /// <summary>Builds the plan, and tells the user in which time zone a time was interpreted.</summary>
    /// <exception cref="CliException">An option is malformed, or two contradict each other.</exception>
    public ConsumePlan Read(CommandContext context, bool follows)
    {
        string? from = context.Arguments.GetValue(From);
        string? until = context.Arguments.GetValue(Until);
        var plan = ConsumePlan.Parse(from, until, context.Arguments.GetRequiredValue(Partitions), follows, context.Host.Time);
        TimeZoneNotice.Write(context, From.Name, from);
        TimeZoneNotice.Write(context, Until.Name, until);
        return plan;
    }
}
