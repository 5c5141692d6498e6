using LogBroker.Kafka;

namespace LogBroker.Cluster.Tests;

/// <summary>A client with a long client id requested member ids and never used one, until the node ran out of memory.</summary>
[Guarantee("Overload does not stop a broker")]
public sealed class UnusedMemberIdTests
{
    private const string Group = "readers";
    private const int LongIdChars = 30_000;
    private const int IdsOverBudget = (int)(MemberIdBudget.BytesMax / (sizeof(char) * LongIdChars)) + 1;

    [Fact]
    public async Task TheOldestIdsAreForgottenAndANewOneStillJoins()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        string[] ids = await RequestIds(broker, Group, IdsOverBudget);
        Assert.Equal(KafkaError.UnknownMemberId, (await Pumped(broker, Join(broker, Group, ids[0]))).Error);

        // The rebalance waits for the other ids.
        Task<ClassicJoinResponse> joining = Join(broker, Group, ids[^1]);
        await Pumped(broker, broker.Broker.Groups.Classic.Leave(Group, [.. ids[..^1].Select(IdentityOf)], default).AsTask());
        Assert.Equal(KafkaError.None, (await Pumped(broker, joining)).Error);
    }

    [Fact]
    public async Task ARebalanceThatWaitsOnlyForAForgottenIdCompletes()
    {
        await using TestBroker broker = await OpenWithOneCoordinator();
        string[] ids = await RequestIds(broker, Group, 2);
        Task<ClassicJoinResponse> joining = Join(broker, Group, ids[1]);
        broker.Pump();
        Assert.False(joining.IsCompleted);
        await RequestIds(broker, "other", IdsOverBudget);
        Assert.Equal(KafkaError.None, (await Pumped(broker, joining)).Error);
    }

    [Fact]
    public async Task AStableGroupDoesNotRebalanceWhenItsIdsAreForgotten()
    {
        await using TestBroker broker = await ClassicTester.Open(Group);
        var member = new ClassicClient(broker.Broker.Groups, Group, "c");
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, member.Join(4)));
        await RequestIds(broker, Group, IdsOverBudget);
        Assert.Equal(KafkaError.None, await ClassicTester.Run(broker, member.Beat()));
    }

    [Fact]
    public void ACoordinatorKeepsItsFewIdsWhileAnotherFillsTheBudgetAndUsedIdsFreeIt()
    {
        var budget = new MemberIdBudget();
        bool areUnused = true;
        var flooded = new IssuedMemberIds(budget, _ => areUnused);
        var quiet = new IssuedMemberIds(budget, _ => true);
        flooded.Add(new IssuedMemberId(Group, new string('c', (int)MemberIdBudget.BytesMax / sizeof(char))));
        quiet.Add(new IssuedMemberId(Group, "c"));
        Assert.True(budget.IsExceeded);
        Assert.False(quiet.TryTakeExcess(out _));
        areUnused = false;
        Assert.False(flooded.TryTakeExcess(out _));
        Assert.False(budget.IsExceeded);
    }

    private static async Task<TestBroker> OpenWithOneCoordinator()
    {
        TestBroker broker = await TestBroker.Open(
            with: s => s with { Groups = s.Groups with { OffsetsPartitions = 1, InitialRebalanceDelayMs = 0 } });
        await broker.Broker.Groups.Coordinate(Group);
        return broker;
    }

    private static ClassicIdentity IdentityOf(string id) => new(id, null);

    private static async Task<string[]> RequestIds(TestBroker broker, string group, int count)
    {
        var ids = new string[count];
        for (int i = 0; i < count; i++)
        {
            ClassicJoinResponse response = await Pumped(broker, Join(broker, group, "", new string('c', LongIdChars)));
            Assert.Equal(KafkaError.MemberIdRequired, response.Error);
            ids[i] = response.MemberId;
        }

        return ids;
    }

    private static Task<ClassicJoinResponse> Join(TestBroker broker, string group, string id, string clientId = "c")
    {
        ClassicProtocol[] protocols = [new ClassicProtocol("range", ClassicScript.Wants("t"))];
        var join = new ClassicJoin(group, IdentityOf(id), clientId, "/127.0.0.1", 60_000, 60_000, "consumer", protocols);
        return broker.Broker.Groups.Classic.Join(join with { RequiresMemberId = true }, default).AsTask();
    }

    private static Task<T> Pumped<T>(TestBroker broker, Task<T> call)
    {
        broker.Pump();
        return call.WaitAsync(TimeSpan.FromSeconds(30));
    }
}
