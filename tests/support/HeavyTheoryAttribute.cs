using System.Runtime.CompilerServices;
using Xunit.v3;

namespace LogBroker;

/// <summary>A <see cref="HeavyFactAttribute"/> with cases.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class HeavyTheoryAttribute : TheoryAttribute, ITraitAttribute
{
    public HeavyTheoryAttribute([CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
        : base(sourceFilePath, sourceLineNumber)
    {
        Skip = TestEffort.Skipped;
        SkipType = typeof(TestEffort);
        SkipUnless = nameof(TestEffort.IsHigh);
    }

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(TestTraits.Category, TestTraits.Heavy)];
}
