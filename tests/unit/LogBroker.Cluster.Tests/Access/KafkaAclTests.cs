using System.Net;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>ACLs that Kafka stores although they match nothing here.</summary>
public sealed class KafkaAclTests
{
    [Theory]
    [InlineData("Role:ann", "*", 2, "orders", 3, true, false)]
    [InlineData("Group:*", "*", 2, "orders", 3, true, false)]
    [InlineData("User:ann", "localhost", 2, "orders", 3, true, false)]
    [InlineData("User:ann", "*", 2, "ord*", 3, true, false)]
    [InlineData("User:ann", "*", 6, "orders", 3, true, true)]
    [InlineData("User:ann", "*", 7, "orders", 13, true, true)]
    [InlineData("User:ann", "*", 5, "orders", 15, true, true)]
    [InlineData("ann", "*", 2, "orders", 3, false, false)]
    [InlineData("User:ann", "*", 2, "", 3, false, false)]
    [InlineData("User:ann", "*", 4, "orders", 3, false, false)]
    public void AKafkaAclThatMatchesNothingIsAcceptedUnlessItIsAMisleadingDeny(
        string principal, string host, int resource, string name, int operation, bool mayAllow, bool mayDeny)
    {
        var rule = new AccessRule(principal, (AccessOperation)operation, (AccessResource)resource, name) { Host = host };
        Assert.Equal((mayAllow, mayDeny), (IsAccepted(rule, true), IsAccepted(rule with { Permission = AccessPermission.Deny }, true)));
        Assert.False(IsAccepted(rule, isFromKafka: false));
        var ann = new Principals("ann", ["ann"]);
        Assert.Equal(0, AccessRules.Empty.With(rule, true).OperationsOn(ann, IPAddress.Loopback, AccessResource.Topic, "orders"));
    }

    private static bool IsAccepted(AccessRule rule, bool isFromKafka) =>
        AccessChecks.Check(new AccessChange.OfRule(rule, true) { IsFromKafka = isFromKafka }) is null;
}
