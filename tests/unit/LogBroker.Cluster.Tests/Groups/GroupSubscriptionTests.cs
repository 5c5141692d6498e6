using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Subscriptions by topic name and by regular expression.</summary>
public sealed class GroupSubscriptionTests
{
    private readonly GroupScript _script = new(
        GroupScript.Topic("orders", 1),
        GroupScript.Topic("orders-eu", 1),
        GroupScript.Topic("my-orders", 1),
        GroupScript.Topic("__consumer_offsets", 1));

    [Theory]
    [InlineData("orders", "orders/0")]
    [InlineData("orders.*", "orders-eu/0 orders/0")]
    [InlineData("orders|orders-eu", "orders-eu/0 orders/0")]
    [InlineData(".*orders", "my-orders/0 orders/0")]
    [InlineData(".*", "my-orders/0 orders-eu/0 orders/0")]
    [InlineData("(?i)ORDERS", "orders/0")]
    [InlineData("[a-z]{6}", "orders/0")]
    [InlineData("none", "")]
    public void AnExpressionMatchesWholeNamesThatAreNotInternal(string pattern, string expected)
    {
        Assert.Null(Subscribe(pattern));
        Assert.Equal(expected, string.Join(' ', _script.LastAssigned["a"].Topics.Select(t => t.ToString()).Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData("(", "does not parse")]
    [InlineData("a)|(b", "does not parse")]
    [InlineData("(?x)a#", "does not parse")]
    [InlineData(@"(a)\1", "is not allowed")]
    [InlineData("(?=a)a", "is not allowed")]
    [InlineData("(?<!a)b", "is not allowed")]
    [InlineData("(a{100}){100}", "10000 > 256")]
    [InlineData("((a{1,1000}){1,1000}){1,1000}", "1000000000 > 256")]
    [InlineData("a{99999999999}", "2147483647 > 256")]
    [InlineData("(abc){86}", "258 > 256")]
    [InlineData(
        @"(\w{1,30}){1,30}b|(a{0,2147483647}){0,2147483647}(a{0,2147483647}){0,2147483647}(a{0,2147483647}){0,2147483647}",
        "2147483647 > 256")]
    [InlineData("[[:a:][](a{100}){100}", "> 256")]
    [InlineData("[a-z-[a]](a{100}){100}", "> 256")]
    [InlineData(@"\c[(a{100}){100}", "> 256")]
    [InlineData("(?x)#[\n(a{100}){100}", "> 256")]
    [InlineData("(?#[)(a{100}){100}", "> 256")]
    [InlineData(@"[]\]](a{100}){100}", "> 256")]
    public void AnExpressionThatIsWrongOrNotAllowedIsRefusedByName(string pattern, string problem)
    {
        BrokerError error = Subscribe(pattern)!;
        Assert.Equal(ErrorCode.InvalidSubscription, error.Code);
        Assert.Contains("topic_regex", error.Message, StringComparison.Ordinal);
        Assert.Contains(problem, error.Message, StringComparison.Ordinal);
        Assert.Equal(0, _script.Machine.MembersCount);
    }

    [Fact]
    public void AnExpressionHasAtMost256Bytes()
    {
        Assert.Null(Subscribe(new string('x', 256)));
        BrokerError error = Subscribe(new string('ü', 129))!;
        Assert.Equal(ErrorCode.InvalidSubscription, error.Code);
        Assert.Contains("258 > 256", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Regression: the counts were multiplied, so an expression for topic names with a UUID was refused.</summary>
    [Theory]
    [InlineData("[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}", "9b2f1c1e-03c4-4d57-8f0a-d1a2b3c4d5e6")]
    [InlineData(@"(?:eu|us)-[a-z]{1,100}-\p{Nd}{1,100}", "eu-orders-2024")]
    [InlineData(@"[\w{}]{1,200}[]]{0,1}", "orders")]
    public void ConsecutiveRepetitionCountsAreAddedAndNotMultiplied(string pattern, string topic)
    {
        var script = new GroupScript(GroupScript.Topic(topic, 1), GroupScript.Topic("-", 1));
        Assert.Null(script.Join("a", j => j with { Topics = [], TopicRegex = pattern }));
        Assert.Equal(topic, Assert.Single(script.LastAssigned["a"].Topics).Name);
    }

    [Theory]
    [InlineData("(\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?){10}b")]
    [InlineData("(a+)+b")]
    [InlineData("(a|aa)+b")]
    [InlineData("(.*)(.*)(.*)(.*)(.*)(.*)b")]
    [InlineData("(\\w{1,10}){1,10}b")]
    [InlineData("((\\w{1,5}){1,5}){1,4}b")]
    [InlineData("(a?){50}b")]
    [InlineData("\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?\\w?b")]
    [InlineData(".*a.{90}b.*")]
    public void NoExpressionTakesLong(string pattern)
    {
        Platform.RequireLinux("it reads the thread's CPU time from libc");
        var script = new GroupScript(
            [.. Enumerable.Range(0, 200).Select(i => GroupScript.Topic($"{i:000}" + new string('a', 240), 1))]);
        TimeSpan start = ThreadCpu.Now;
        Assert.Null(script.Join("a", j => j with { Topics = [], TopicRegex = pattern }));
        Assert.True(ThreadCpu.Now - start < TimeSpan.FromSeconds(3), $"{ThreadCpu.Now - start}");
    }

    [Fact]
    public void ASubscriptionIsTheUnionOfItsNamesAndItsExpression()
    {
        _script.Join("a", j => j with { Topics = ["orders", "__consumer_offsets", "later", "orders"], TopicRegex = "orders-.*" });
        Assert.Equal(3, _script.LastAssigned["a"].Partitions.Count);
        Assert.Equal(["__consumer_offsets", "later", "orders"], _script.Machine.DescribeAt(0).Members[0].Metadata.Topics);
        Assert.True(_script.Machine.IsSubscribedTo("later"));
        Assert.True(_script.Machine.IsSubscribedTo("orders-us"));
        Assert.False(_script.Machine.IsSubscribedTo("xorders-us"));
        Assert.False(_script.Machine.IsSubscribedTo("my-orders"));
    }

    [Fact]
    public void ATopicThatMatchesLaterIsPickedUp()
    {
        Subscribe("orders.*");
        _script.Topics = new GroupTopics([.. _script.Topics.All, GroupScript.Topic("orders-us", 2)]);
        _script.Apply(new GroupEvent.TopicsChanged());
        Assert.Equal(4, _script.LastAssigned["a"].Partitions.Count);
    }

    [Fact]
    public void AnEmptyOrOversizedSubscriptionIsRefused()
    {
        Assert.Equal(ErrorCode.InvalidSubscription, Subscribe("")!.Code);
        string[] many = [.. Enumerable.Range(0, 10_001).Select(i => $"t{i}")];
        BrokerError error = _script.Join("a", j => j with { Topics = many })!;
        Assert.Equal(ErrorCode.InvalidSubscription, error.Code);
        Assert.Contains("10001 > 10000", error.Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.InvalidTopic, _script.Join("a", j => j with { Topics = ["a b"] })!.Code);
    }

    [Fact]
    public void TheNumberOfExpressionsInAGroupIsLimited()
    {
        var script = new GroupScript(new GroupLimits { RegexesPerGroupMax = 2, AssignmentIntervalMs = 0 });
        Assert.Null(script.Join("a", j => j with { TopicRegex = "x" }));
        Assert.Null(script.Join("b", j => j with { TopicRegex = "y" }));
        Assert.Null(script.Join("c", j => j with { TopicRegex = "y" }));
        Assert.Equal(ErrorCode.InvalidSubscription, script.Join("d", j => j with { TopicRegex = "z" })!.Code);
    }

    [Fact]
    public void AReconnectingMemberMayChangeItsSubscription()
    {
        Subscribe("orders.*");
        int epoch = _script.Machine.Epoch;
        _script.Join("a", j => j with { MemberEpoch = 1, Held = _script.LastAssigned["a"].Partitions }, topic: "my-orders");
        Assert.Equal(epoch + 1, _script.Machine.Epoch);
        Assert.Empty(_script.LastAssigned["a"].Partitions);
        _script.Ack("a");
        Assert.Equal("my-orders/0", GroupScript.Show(_script.LastAssigned["a"].Topics));
    }

    private BrokerError? Subscribe(string pattern) => _script.Join("a", j => j with { Topics = [], TopicRegex = pattern });
}
