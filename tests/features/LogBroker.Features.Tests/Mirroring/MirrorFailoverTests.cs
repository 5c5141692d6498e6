namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Mirrors into a cluster of three nodes.</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class MirrorFailoverTests() : MirrorScenario(nodes: 3)
{
    [HeavyFact]
    public async Task Two_concurrent_mirrors_copy_each_record_once_while_they_and_the_target_leader_are_killed()
    {
        FakeLog log = Source.Create();
        RunningMirror[] mirrors = [Start(), Start()];
        async Task WriteUntilCopiedAsync(RunningMirror mirror)
        {
            long goal = log.End + 50;
            await mirror.UntilAsync(s => log.Fill(10).End > goal && s.Partitions.Any(p => p.End >= goal));
        }

        for (int i = 0; i < mirrors.Length; i++)
        {
            await WriteUntilCopiedAsync(mirrors[i]);
            await mirrors[i].DisposeAsync();
            mirrors[i] = Start();
        }

        await using RunningMirror first = mirrors[0], second = mirrors[1];
        await WriteUntilCopiedAsync(second);
        int leader = (await Target.Topics.GetAsync("orders")).Partitions[0].LeaderNodeId;
        await Broker.Nodes.Single(n => n.Id == leader).KillAsync();
        await WriteUntilCopiedAsync(first);
        await Broker.Nodes.Single(n => n.Id == leader).StartAsync();
        await second.UntilEndAsync(log.End);
        await AssertCopiedAsync(FakeLog.Filled(0, (int)log.End));
        Assert.DoesNotContain(Messages, m => m.StartsWith("error", StringComparison.Ordinal));
    }
}
