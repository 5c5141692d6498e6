using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Reports that a time without a zone is read as UTC, because users often mean local time.</summary>
internal static class TimeZoneNotice
{
    /// <summary>Writes the notice if the option's value is a time without a zone.</summary>
    public static void Write(CommandContext context, string option, string? text)
    {
        if (text is not null && LacksZone(text) && PositionRange.TryParse(text, out PositionRange range, context.Host.Time))
        {
            string until = range.Until is { } end ? $" to {end}" : "";
            context.Info($"{option} {text} names no time zone and is taken as UTC: {range.From}{until}");
        }
    }

    /// <summary>True when the text still parses with a zone appended, which means that it has none.</summary>
    internal static bool LacksZone(string text) =>
        PositionRange.TryParse(text + "Z", out _) || PositionRange.TryParse(text + "T00:00Z", out _);
}
