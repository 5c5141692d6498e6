using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>An API call that has a session.</summary>
/// <param name="Exchange">The request and response.</param>
/// <param name="Session">The caller's session.</param>
/// <param name="Decoder">The node's cache of schemas.</param>
/// <param name="Time">The clock.</param>
/// <param name="Cancellation">Fires when the browser disconnects, the session ends or the call times out.</param>
internal sealed record ApiCall(Exchange Exchange, Session Session, RecordDecoder Decoder, TimeProvider Time, CancellationToken Cancellation)
{
    public LogBrokerClient Client => Session.Client;

    /// <summary>The node that serves the console.</summary>
    public required IConsoleHost Host { get; init; }

    public string Topic => Required("topic");

    /// <summary>A query parameter; null when it is missing or empty.</summary>
    public string? Text(string name) => Exchange.Context.Request.Query[name] is [{ Length: > 0 } text, ..] ? text : null;

    public string Required(string name) => Text(name) ?? throw new ArgumentException($"the parameter {name} is missing");

    /// <summary>A parameter that is a non-negative number.</summary>
    public long? Number(string name, long max = long.MaxValue - 1)
    {
        if (Text(name) is not { } text)
        {
            return null;
        }

        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number <= max
            ? number
            : throw new ArgumentException($"{name} is {ShownValue.Of(text)}; it must be a whole number from 0 to {max}");
    }

    /// <summary>A parameter that is the name of an enum's value.</summary>
    public T? Choice<T>(string name)
        where T : struct, Enum
    {
        if (Text(name) is not { } text)
        {
            return null;
        }

        return text.All(char.IsAsciiLetter) && Enum.TryParse(text, ignoreCase: true, out T value)
            ? value
            : throw new ArgumentException($"{name} is {ShownValue.Of(text)}; it must be one of {string.Join(", ", Enum.GetNames<T>())}");
    }

    /// <summary>The requested partition, or null for all.</summary>
    public int[]? Partitions => Number("partition", int.MaxValue) is { } one ? [(int)one] : null;

    /// <summary>A parameter that is a position, as the command line writes them. A time ago needs a unit that cannot be misread.</summary>
    public Position? PositionOf(string name)
    {
        if (Text(name)?.Trim() is not { } text)
        {
            return null;
        }

        if (AmbiguousDuration.ProblemOf(text) is { } problem)
        {
            throw new ArgumentException($"{problem}; {AmbiguousDuration.Hint}");
        }

        if (text is ['@', '-', not '-', ..] && decimal.TryParse(text.AsSpan(2), NumberStyles.Number, CultureInfo.InvariantCulture, out _))
        {
            throw new ArgumentException($"{ShownValue.Of(text)} needs a unit, as in @-30s, @-15m, @-12h or @-30d");
        }

        return Position.Parse(text, Time);
    }
}
