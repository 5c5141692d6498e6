using System.Runtime.CompilerServices;

namespace LogBroker;

/// <summary>Costs much, and another test or the simulator finds most of its faults too: runs from LOGBROKER_TEST_EFFORT=2 on.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class HeavyFactAttribute : FactAttribute
{
    public HeavyFactAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber)
    {
        Skip = TestEffort.Skipped;
        SkipType = typeof(TestEffort);
        SkipUnless = nameof(TestEffort.IsHigh);
    }
}
