using LogBroker.EndToEnd.Tests;
using Xunit.Sdk;
using Xunit.v3;

// The tests mostly wait for elections, sessions and timeouts, so a few classes run in parallel.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
[assembly: TestCollectionOrderer(typeof(SharersFirst))]
[assembly: AssemblyFixture(typeof(IdleClusters))]

namespace LogBroker.EndToEnd.Tests;

/// <summary>Classes that share brokers run one after the other and take longest: they begin first.</summary>
public sealed class SharersFirst : ITestCollectionOrderer
{
    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
        [.. testCollections.OrderBy(static c => c.TestCollectionClassName is null).ThenBy(static c => c.UniqueID, StringComparer.Ordinal)];
}
