using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace LogBroker;

/// <summary>A case of a theory that runs from LOGBROKER_TEST_EFFORT=2 on, as a <see cref="HeavyFactAttribute"/> does.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class HeavyDataAttribute(params object?[] data) : DataAttribute
{
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker)
    {
        var row = new TheoryDataRow(data) { Skip = TestEffort.IsHigh ? null : TestEffort.Skipped };
        return new([row.WithTrait(TestTraits.Category, TestTraits.Heavy)]);
    }

    public override bool SupportsDiscoveryEnumeration() => true;
}
