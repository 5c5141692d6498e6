using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary><c>user</c>, <c>acl</c> and <c>quota</c>.</summary>
public sealed class AccessCommandTests
{
    [Fact]
    public async Task APasswordGoesToTheControllerWhenItWasTypedTwice()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.Controller = 3;
        using var home = new UserHome();
        string line = $"user set shop -s {cluster.Node(1).Address}";
        Assert.Contains("not enforced", (await home.RunAsync(line, promptHidden: _ => "password")).MustSucceed().Error);
        Assert.Contains("differ", (await home.RunAsync(line, promptHidden: request => request)).Error);
        Assert.Equal("password", cluster.Node(3).Access.Passwords["shop"]);
    }

    [Fact]
    public async Task AclsAreDeletedWithTheArgumentsThatCreatedThem()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync();
        (await RunAsync(broker, "acl allow shop --producer -t orders")).MustSucceed();
        (await RunAsync(broker, "acl allow User:shop --consumer -t ord -g bill --prefix")).MustSucceed();
        (await RunAsync(broker, "acl deny * --operation AlterConfigs --cluster --host 127.0.0.2")).MustSucceed();
        Assert.Equal(5, (await RunAsync(broker, "acl list -t orders")).Output.Count('\n'));
        Assert.Equal(2, (await RunAsync(broker, "acl delete shop")).ExitCode);
        (await RunAsync(broker, "acl delete shop --dry-run")).MustSucceed();
        (await RunAsync(broker, "acl delete shop --producer -t orders -y")).MustSucceed();
        Assert.Equal(3, (await RunAsync(broker, "acl delete -t orders -y")).ExitCode);
        Assert.Equal(
            """
            User:shop allow read topic ord prefixed *
            User:shop allow describe topic ord prefixed *
            User:shop allow read group bill prefixed *
            User:* deny alter-configs cluster kafka-cluster literal 127.0.0.2

            """,
            (await RunAsync(broker, "acl list")).Output.Replace('\t', ' '));
        await using LogBrokerClient client = Clients.Of(broker);
        await Assert.ThrowsAsync<ArgumentException>(() => client.Access.DeleteRulesAsync(new AccessRuleFilter { Name = "" }));
    }

    [Fact]
    public async Task QuotasHaveUnitsAndDefaults()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync();
        (await RunAsync(broker, "quota set user=shop client-id=* producer_byte_rate=1MiB request_percentage=2.5")).MustSucceed();
        Assert.Equal(2.5, broker.Access.Quotas[(new QuotaEntity("shop", QuotaEntity.Default), QuotaKeys.RequestPercentage)]);
        (await RunAsync(broker, "quota delete user=shop client-id=* request_percentage")).MustSucceed();
        Assert.Equal(3, (await RunAsync(broker, "quota delete user=shop")).ExitCode);
        Assert.Equal("shop\t*\t\tproducer_byte_rate\t1048576\n", (await RunAsync(broker, "quota list")).Output);
    }

    [Theory]
    [InlineData("acl allow u -t t", "no operation")]
    [InlineData("acl allow u --operation read", "no resource")]
    [InlineData("acl allow u --operation 3 -t t", "is not one of")]
    [InlineData("acl allow u --operation write -g g", "--group has none")]
    [InlineData("acl allow u --consumer -g g", "add --topic")]
    [InlineData("acl deny u --producer -t t*", "--prefix")]
    [InlineData("acl delete -y", "--all")]
    [InlineData("acl delete -y -t ", "--topic is empty")]
    [InlineData("quota set user= max_connections=1", "has no name")]
    [InlineData("quota set max_connections=1", "no entity is named")]
    [InlineData("quota set user=u max_connections=NaN", "not a number")]
    [InlineData("quota delete user=u speed", "is not one of")]
    public async Task BadInputIsRefusedWithoutABroker(string line, string words)
    {
        await using var stopped = new FakeBroker();
        CliCall call = await RunAsync(stopped, line);
        Assert.Contains(words, call.Error);
        Assert.Equal(2, call.ExitCode);
    }

    private static Task<CliCall> RunAsync(FakeBroker broker, string line) => CliCall.RunAsync(broker, line.Split(' '));
}
