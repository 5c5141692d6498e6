using LogBroker.Protocol;
using static LogBroker.Simulator.Tests.TransactionScript;
using static LogBroker.Simulator.TransactionProtocol;

namespace LogBroker.Simulator.Tests;

/// <summary>Transactions in a topic with <c>durability=memory</c>, which waits for fsyncs only while it commits their batches.</summary>
public sealed class MemoryDurabilityTests
{
    [Fact]
    [Guarantee("Acknowledged means durable")]
    public void A_batch_just_before_a_transaction_is_not_reported_as_fsynced()
    {
        var s = new TransactionScript(new() { ["durability"] = "memory" });
        TransactionalClient producer = s.Producer(Version2);
        s.Write(producer, A, "first");
        for (int gap = 0; gap < 20; gap++)
        {
            var plain = new TaskCompletionSource<ProduceOutcome>();
            s.Script.Clients.Produce(new ClientLink(3), new NodeId(2), A, s.Script.Batch(1), (_, outcome) => plain.SetResult(outcome));
            s.Script.Run(gap * 0.1);
            Assert.True(s.Await(s.Send(producer, A, Batch(producer, A, "next"))).IsOk);
            Assert.Equal(ReachedDurability.QuorumMemory, s.Await(plain.Task).Durability);
        }
    }
}
