using Xunit.v3;

namespace LogBroker;

/// <summary>Marks a test, or all tests of a class, that fail if a guarantee breaks. <c>.ci/run</c> runs them, and allows no skip.</summary>
/// <param name="heading">The guarantee's heading in docs/reference/guarantees.md.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method, AllowMultiple = true)]
internal sealed class GuaranteeAttribute(string heading) : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new(TestTraits.Category, TestTraits.Guarantee), new(TestTraits.Guarantee, heading)];
}
