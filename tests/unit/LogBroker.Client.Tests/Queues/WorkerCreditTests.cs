namespace LogBroker.Client.Tests;

public sealed class WorkerCreditTests
{
    [Theory]
    [InlineData(0, null, 4_000)]
    [InlineData(0, 1_000, 1_000)]
    [InlineData(1_000, null, 16)]
    public void The_window_grows_only_while_calls_are_short(int callMs, int? limit, int window)
    {
        var credit = new WorkerCredit(limit is { } max ? new HandlerOptions { PendingRecordsMax = max } : new HandlerOptions());
        for (int call = 0; call < 5_000; call++)
        {
            credit.OnCallEnded(TimeSpan.FromMilliseconds(call < 4_900 ? 0 : callMs));
        }

        Assert.Equal(window, credit.Window);
    }

    [Fact]
    public void Credit_moves_from_idle_nodes_to_the_busy_one()
    {
        var credit = new WorkerCredit(new HandlerOptions { Concurrency = 50 });
        StreamCredit[] nodes = [new(), new(), new()];
        Array.ForEach(nodes, credit.Add);
        foreach (StreamCredit busy in nodes)
        {
            for (int tick = 0; tick < 10; tick++)
            {
                busy.OnDelivery(busy.Records, 0, credit.Window);
                credit.OnTick(heldRecords: 0);
                credit.Distribute(heldRecords: 0, heldBytes: 0);
                Assert.InRange(nodes.Sum(n => n.Records), nodes.Length, credit.Window + nodes.Length);
            }

            Assert.Equal(nodes.Select(n => n == busy ? 98 : 1), nodes.Select(n => n.Records));
        }
    }

    [Fact]
    public void No_node_is_starved_by_a_window_that_is_smaller_than_the_cluster()
    {
        var credit = new WorkerCredit(new HandlerOptions { Concurrency = 1 });
        StreamCredit[] nodes = [new(), new(), new(), new()];
        Array.ForEach(nodes, credit.Add);
        credit.Distribute(heldRecords: 2, heldBytes: 0);
        Assert.All(nodes, node => Assert.Equal(0, node.Records));
        credit.Distribute(heldRecords: 1, heldBytes: 0);
        Assert.All(nodes, node => Assert.Equal(1, node.Records));
    }
}
