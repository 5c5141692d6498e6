using System.Globalization;

namespace LogBroker.Rpc;

/// <summary>The <c>grpc-timeout</c> header: 1 to 8 digits and a unit (source: grpc/doc/PROTOCOL-HTTP2.md, "Timeout").</summary>
internal static class TimeoutCoding
{
    private const long DigitsMax = 99_999_999;

    /// <summary>The finest unit that fits, rounded up, so that the server never gives up before the client.</summary>
    public static string Encode(TimeSpan timeout)
    {
        if (timeout <= TimeSpan.Zero)
        {
            return "1n";
        }

        return TryUnit(timeout, TimeSpan.TicksPerMicrosecond, 'u')
            ?? TryUnit(timeout, TimeSpan.TicksPerMillisecond, 'm')
            ?? TryUnit(timeout, TimeSpan.TicksPerSecond, 'S')
            ?? TryUnit(timeout, TimeSpan.TicksPerMinute, 'M')
            ?? TryUnit(timeout, TimeSpan.TicksPerHour, 'H')
            ?? $"{DigitsMax}H";
    }

    private static string? TryUnit(TimeSpan timeout, long ticksPerUnit, char unit)
    {
        var value = timeout.Ticks / ticksPerUnit + (timeout.Ticks % ticksPerUnit == 0 ? 0 : 1);
        return value <= DigitsMax ? string.Create(CultureInfo.InvariantCulture, $"{value}{unit}") : null;
    }
}
