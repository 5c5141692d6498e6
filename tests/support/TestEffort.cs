using System.Globalization;

namespace LogBroker;

/// <summary>
/// How long random searches go on: LOGBROKER_TEST_EFFORT, a whole number, 1 when it is not set. It multiplies seeds, scenes and lengths. A
/// part of every test project.
/// </summary>
internal static class TestEffort
{
    public const string Variable = "LOGBROKER_TEST_EFFORT";

    /// <summary>Why a test was skipped that has this as its <c>Skip</c>, and <see cref="IsHigh"/> as its <c>SkipUnless</c>.</summary>
    public const string Skipped = "runs only with " + Variable + "=2 or more";

    public static int Factor { get; } = Read(Environment.GetEnvironmentVariable(Variable));

    /// <summary>Whether tests run too that cost much and whose faults the simulator or a smaller test mostly finds as well.</summary>
    public static bool IsHigh => Factor >= 2;

    /// <summary>As many seeds, scenes or rounds as the effort asks for, from what the default run takes.</summary>
    public static int Seeds(int few) => checked(few * Factor);

    /// <summary>The same for a heavy test, which takes its few at the effort where it begins to run.</summary>
    public static int HeavySeeds(int few) => checked(few * Math.Max(1, Factor - 1));

    /// <summary>The step through a search of everything: each place from effort <paramref name="wide"/> on, fewer below.</summary>
    public static int Stride(int wide) => Math.Max(1, wide / Factor);

    /// <summary>As long as the effort asks for, from what the default run takes.</summary>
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
