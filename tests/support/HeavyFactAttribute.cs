using System.Runtime.CompilerServices;
using Xunit.v3;

namespace LogBroker;

/// <summary>A test that is too slow for the first tier. Runs with LOGBROKER_TEST_EFFORT=2 or more, as in .ci/run.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class HeavyFactAttribute : FactAttribute, ITraitAttribute
{
    public HeavyFactAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber)
    {
        Skip = TestEffort.Skipped;
        SkipType = typeof(TestEffort);
        SkipUnless = nameof(TestEffort.IsHigh);
    }

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(TestTraits.Category, TestTraits.Heavy)];
}
