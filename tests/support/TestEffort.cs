using System.Globalization;

namespace LogBroker;

/// <summary>
/// Scales randomized tests by LOGBROKER_TEST_EFFORT, an integer that defaults to 1. It multiplies seeds, scenarios and durations. Compiled
/// into every test project.
/// </summary>
internal static class TestEffort
{
    public const string Variable = "LOGBROKER_TEST_EFFORT";

    /// <summary>The <c>Skip</c> reason for tests that have <see cref="IsHigh"/> as their <c>SkipUnless</c>.</summary>
    public const string Skipped = "runs only with " + Variable + "=2 or more";

    public static int Factor { get; } = Read(Environment.GetEnvironmentVariable(Variable));

    /// <summary>Whether to run the heavy tests.</summary>
    public static bool IsHigh => Factor >= 2;

    /// <summary>Scales a default number of seeds, scenarios or rounds by the effort.</summary>
    public static int Seeds(int few) => checked(few * Factor);

    /// <summary>The same for a heavy test, which uses the default number at effort 2.</summary>
    public static int HeavySeeds(int few) => checked(few * Math.Max(1, Factor - 1));

    /// <summary>The same, but a quarter of them at effort 1. The test needs the trait <see cref="TestTraits.Sampled"/>.</summary>
    public static int Sample(int seeds) => IsHigh ? HeavySeeds(seeds) : (seeds + 3) / 4;

    /// <summary>
    /// The stride of an exhaustive search: the given one at effort 2, four times as wide at effort 1, and 1 from effort
    /// 100 on. The test needs the trait <see cref="TestTraits.CrashPoints"/>.
    /// </summary>
    public static int Stride(int stride) => Factor switch
    {
        1 => 4 * stride,
        < 100 => Math.Max(1, stride / (Factor - 1)),
        _ => 1,
    };

    /// <summary>Scales a default duration by the effort.</summary>
    public static TimeSpan Length(TimeSpan brief) => brief * Factor;

    private static int Read(string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return 1;
        }

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int factor) && factor is >= 1 and <= 10_000
            ? factor
            : throw new InvalidOperationException($"{Variable} is '{text}'; it must be a whole number from 1 to 10000");
    }
}
