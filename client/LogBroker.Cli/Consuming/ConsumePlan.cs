using System.Globalization;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>
/// The range that <c>consume</c> reads. <c>--from</c> is a position, a range <c>A:B</c>, or a list such as <c>0=120,1=98,start</c>: offsets
/// by partition, and a position for all other partitions. An interrupted run prints such a list for resuming.
/// </summary>
internal sealed record ConsumePlan
{
    /// <summary>Where to begin in partitions that <see cref="Offsets"/> does not name.</summary>
    public Position From { get; init; } = Position.Start;

    /// <summary>The end position; null follows indefinitely.</summary>
    public Position? Until { get; init; }

    /// <summary>The end that the user gave explicitly, or null.</summary>
    public Position? GivenUntil { get; init; }

    /// <summary>Where to begin, by partition.</summary>
    public IReadOnlyDictionary<int, long> Offsets { get; init; } = new Dictionary<int, long>();

    /// <summary>The partitions to read; null is all.</summary>
    public IReadOnlyList<int>? Partitions { get; init; }

    /// <summary>True when partitions that <see cref="Offsets"/> does not name are read too.</summary>
    public bool ReadsUnlistedPartitions { get; init; } = true;

    /// <summary>Builds a plan from the options.</summary>
    /// <exception cref="CliException">An option is malformed, or two contradict each other.</exception>
    public static ConsumePlan Parse(string? from, string? until, IEnumerable<string> partitions, bool follows, TimeProvider time)
    {
        var plan = new ConsumePlan { Partitions = ParsePartitions(partitions) };
        if (from is not null && from.Contains('='))
        {
            plan = ParseOffsets(plan, from, "--from", time);
        }
        else if (from is not null)
        {
            DurationText.RefuseCapitalM(from, "--from");
            if (!PositionRange.TryParse(from, out PositionRange range, time))
            {
                ParsePosition(from, "--from", time);
            }

            plan = plan with { From = range.From, Until = range.Until };
        }

        if (until is not null)
        {
            plan = plan.Until is null
                ? plan with { Until = ParsePosition(until, "--until", time) }
                : throw CliException.Usage($"--until: --from {from} has an end already");
        }

        if (follows && plan.Until is not null)
        {
            throw CliException.Usage("--follow has no end", "leave out --until, or --follow");
        }

        return follows ? plan : plan with { GivenUntil = plan.Until, Until = plan.Until ?? Position.End };
    }

    /// <summary>Reads one position.</summary>
    /// <exception cref="CliException">The text is not a position.</exception>
    public static Position ParsePosition(string text, string option, TimeProvider time)
    {
        DurationText.RefuseCapitalM(text, option);
        return Position.TryParse(text, out Position position, time)
            ? position
            : throw CliException.Usage(
                $"{option}: '{text}' is not a position",
                "expected start, end, an offset such as 47, +10 after the start, -10 before the end, @-1h, 2026-02-14 or "
                + "'2026-02-14 08:30' (UTC; or with a zone: 2026-02-14T08:30+02:00)");
    }

    /// <summary>Reads <c>-p 0 -p 2,4-6</c>; null when the option is absent.</summary>
    /// <exception cref="CliException">An entry is not a number or a range of numbers.</exception>
    public static int[]? ParsePartitions(IEnumerable<string> texts)
    {
        var partitions = new SortedSet<int>();
        bool isGiven = false;
        foreach (string part in texts.SelectMany(t => t.Split(',')))
        {
            isGiven = true;
            string[] bounds = part.Split('-');
            if (bounds.Length > 2 || !TryNumber(bounds[0], out int first) || !TryNumber(bounds[^1], out int last) || last < first
                || last - first > 100_000)
            {
                throw CliException.Usage($"--partition: '{part}' is not a partition", "for example -p 0, -p 0,2 or -p 0-5");
            }

            for (int partition = first; partition <= last; partition++)
            {
                partitions.Add(partition);
            }
        }

        return isGiven ? [.. partitions] : null;
    }

    /// <summary>Reads a list such as <c>0=120,1=98,start</c> into a plan.</summary>
    /// <exception cref="CliException">It is malformed.</exception>
    public static ConsumePlan ParseOffsets(ConsumePlan plan, string text, string option, TimeProvider time)
    {
        var offsets = new Dictionary<int, long>();
        Position? others = null;
        foreach (string part in text.Split(','))
        {
            int equals = part.IndexOf('=');
            if (equals < 0)
            {
                others = ParsePosition(part, option, time);
            }
            else if (!TryNumber(part[..equals], out int partition)
                || !long.TryParse(part.AsSpan(equals + 1), NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
                || !offsets.TryAdd(partition, offset))
            {
                throw CliException.Usage($"{option}: '{part}' is not PARTITION=OFFSET", $"for example {option} 0=120,1=98");
            }
        }

        return plan with { Offsets = offsets, From = others ?? Position.Start, ReadsUnlistedPartitions = others is not null };
    }

    private static bool TryNumber(string text, out int number) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
