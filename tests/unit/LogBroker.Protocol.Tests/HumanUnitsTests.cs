namespace LogBroker.Protocol.Tests;

/// <summary>Sizes and durations have one format: every component parses what any other prints.</summary>
public sealed class HumanUnitsTests
{
    /// <summary>Regression: the command line refused the broker's "5min", and the broker refused the command line's "1d 1h".</summary>
    [Theory]
    [InlineData("5min", 300_000)]
    [InlineData("5m", 300_000)]
    [InlineData("1d 1h", 90_000_000)]
    [InlineData("1h30m", 5_400_000)]
    [InlineData("0.1s", 100)]
    [InlineData("2 weeks", 1_209_600_000)]
    [InlineData("30\u00a0s", 30_000)]
    [InlineData("00:00:45", 45_000)]
    [InlineData("1.02:00:00", 93_600_000)]
    [InlineData("1500", 1_500)]
    public void DurationsPrintedByAnyComponentAreParsed(string text, long milliseconds)
    {
        Assert.True(HumanUnits.TryParseMilliseconds(text, out long parsed));
        Assert.Equal(milliseconds, parsed);
    }

    [Theory]
    [InlineData("5 10s")]
    [InlineData("10s 5")]
    [InlineData("1h -5m")]
    [InlineData("12:30")]
    [InlineData("5minn")]
    [InlineData("1h,30m")]
    [InlineData("9000000000000000ms 9000000000000000d")]
    public void InvalidDurationsAreRefused(string text) => Assert.False(HumanUnits.TryParseMilliseconds(text, out _));

    [Fact]
    public void ANumberWithoutAUnitGetsTheDefaultUnit()
    {
        Assert.True(HumanUnits.TryParseMilliseconds("10", 1_000, out long seconds));
        Assert.True(HumanUnits.TryParseMilliseconds("10ms", 1_000, out long withUnit));
        Assert.Equal((10_000, 10), (seconds, withUnit));
    }

    [Fact]
    public void FormattedValuesRoundTrip()
    {
        foreach (long number in (long[])[-1, 0, 1, 999, 1_000, 1_024, 60_000, 86_400_000, 604_800_000, 1L << 30, 5L << 40, long.MaxValue])
        {
            Assert.True(HumanUnits.TryParseMilliseconds(HumanUnits.OfMilliseconds(number), out long milliseconds));
            Assert.True(HumanUnits.TryParseBytes(HumanUnits.OfBytes(number), out long bytes));
            Assert.Equal((number, number), (milliseconds, bytes));
        }
    }

    /// <summary>Users copy printed sizes such as 1.4 KiB.</summary>
    [Fact]
    public void FractionalSizesAreRoundedWithAUnitAndRefusedWithoutOne()
    {
        Assert.True(HumanUnits.TryParseBytes("1.4 KiB", out long bytes));
        Assert.Equal(1434, bytes);
        Assert.False(HumanUnits.TryParseBytes("1.5", out _));
    }
}
