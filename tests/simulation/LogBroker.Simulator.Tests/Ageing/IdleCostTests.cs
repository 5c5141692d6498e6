using LogBroker.Protocol;

namespace LogBroker.Simulator.Tests;

/// <summary>The heap that one more idle queue or group takes on its node, without the connections of its clients.</summary>
public sealed class IdleCostTests(ITestOutputHelper output) : IDisposable
{
    private const int Count = 200;

    private readonly QueueScript _node = new();

    public void Dispose() => _node.Dispose();

    [Fact]
    public void AQueueOfOnePartitionWithAWorkerTakesLessThan12KB()
    {
        _node.Produce(1);
        AssertBytesEach(12_000, name =>
        {
            _node.AddQueue(name, "share.auto.offset.reset=earliest");
            ScriptedWorker worker = _node.Worker(name, queue: name);
            worker.Settle(SettleAction.Accept, worker.Fetch());
            worker.Send(null, ScriptedWorker.FetchOf(1, Limits.FetchWaitMsMax));
        });
    }

    [Fact]
    public void AGroupWithAMemberAndAnOffsetTakesLessThan8KB() => AssertBytesEach(8_000, name =>
    {
        _node.Script.Request(b => b.Groups.FindCoordinator(name, default));
        var join = new MemberHeartbeat(name, name, 0) { Topics = [QueueScript.Jobs.Topic], RebalanceTimeoutMs = 1_000, Held = [] };
        int epoch = _node.Script.Request(b => b.Groups.Heartbeat(join, default)).MemberEpoch;
        var commit = new OffsetCommit(name, name, epoch, [new(QueueScript.Jobs, 0, -1, "")]);
        Assert.Null(_node.Script.Request(b => b.Groups.Commit(commit, default)).Single());
    });

    private void AssertBytesEach(int bytesMax, Action<string> add)
    {
        long Heap() => RetainedHeap.Of("heap", _node.Script.Node(1).Broker!).Total;
        add("the-first");
        long before = Heap();
        for (int i = 0; i < Count; i++)
        {
            add($"idle-{i:D4}");
        }

        long bytesEach = (Heap() - before) / Count;
        output.WriteLine($"{bytesEach} bytes each");
        Assert.InRange(bytesEach, 100, bytesMax);
    }
}
