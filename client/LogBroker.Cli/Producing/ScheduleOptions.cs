using System.CommandLine;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary><c>produce --delay</c> and <c>--deliver-at</c>.</summary>
internal sealed class ScheduleOptions
{
    private readonly Option<string?> _delay = Options.Text(
        "--delay", null, "DURATION", "Queues deliver each record this long after it is sent. Other readers see it at once.");

    private readonly Option<string?> _deliverAt = Options.Text(
        "--deliver-at", null, "TIME", "Queues deliver the records at this time, such as 2030-02-14T08:30+02:00.");

    public Option[] All => [_delay, _deliverAt];

    /// <summary>Returns a function that makes a source schedule its records; without these options it returns the same source.</summary>
    /// <exception cref="CliException">A value is malformed, or both options are given.</exception>
    public async Task<Func<IRecordSource, IRecordSource>> ReadAsync(CommandContext context, string topic, CancellationToken ct)
    {
        TimeProvider time = context.Host.Time;
        if (context.Arguments.GetValue(_delay) is { } delayText)
        {
            Options.RejectIfGiven(context.Arguments, [_deliverAt], "excludes --delay");
            TimeSpan delay = DurationText.Parse(delayText, _delay.Name);
            await QueueRetention.WarnOfDelayAsync(context, topic, delay, ct);
            return source => new ScheduledSource(source, () => time.GetUtcNow() + delay);
        }

        if (context.Arguments.GetValue(_deliverAt) is not { } text)
        {
            return source => source;
        }

        DurationText.RefuseCapitalM(text, _deliverAt.Name);
        if (!Position.TryParse(text, out Position position, time) || position.Kind != PositionKind.Timestamp
            || position.Value < 0 || position.Value > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        {
            throw CliException.Usage(
                $"--deliver-at: '{text}' is not a time from 1970 to 9999",
                "expected '2030-02-14 08:30' (UTC), 2030-02-14T08:30+02:00 or Unix time such as @1897288200; for a duration use --delay");
        }

        TimeZoneNotice.Write(context, _deliverAt.Name, text);
        var at = DateTimeOffset.FromUnixTimeMilliseconds(position.Value);
        if (at < time.GetUtcNow())
        {
            context.Info($"warning: --deliver-at {TimestampText.Of(position.Value)} has passed, so queues deliver the records at once");
        }
        else
        {
            await QueueRetention.WarnOfDelayAsync(context, topic, at - time.GetUtcNow(), ct);
        }

        return source => new ScheduledSource(source, () => at);
    }
}
