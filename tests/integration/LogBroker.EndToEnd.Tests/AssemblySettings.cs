using LogBroker.EndToEnd.Tests;
using Xunit.Sdk;
using Xunit.v3;

// Most of the time they wait for elections, sessions and timeouts of brokers: a few classes do so beside each other.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
[assembly: TestCollectionOrderer(typeof(SharersFirst))]
[assembly: AssemblyFixture(typeof(IdleStages))]

namespace LogBroker.EndToEnd.Tests;

/// <summary>Classes that share brokers run one after the other and take longest: they begin first.</summary>
public sealed class SharersFirst : ITestCollectionOrderer
{
    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
        [.. testCollections.OrderBy(static c => c.TestCollectionClassName is null).ThenBy(static c => c.UniqueID, StringComparer.Ordinal)];
}
