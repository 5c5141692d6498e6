namespace LogBroker.EndToEnd.Tests;

/// <summary>Tests that start <c>logbroker dev</c> run one after the other: it may choose the ports of a node that is down.</summary>
[CollectionDefinition(Name)]
public sealed class DevClusterDefinition
{
    public const string Name = "dev clusters";
}
