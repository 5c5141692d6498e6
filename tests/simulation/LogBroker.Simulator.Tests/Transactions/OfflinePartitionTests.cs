using LogBroker.Protocol;
using static LogBroker.Simulator.Tests.TransactionScript;
using static LogBroker.Simulator.TransactionProtocol;

namespace LogBroker.Simulator.Tests;

/// <summary>Partition B does not get the marker of a committed transaction, and the producer's next one writes to A (T27).</summary>
public sealed class OfflinePartitionTests
{
    private const int TimeoutMs = 3_000;

    private readonly TransactionScript _s = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_transaction_opens_while_a_marker_is_overdue(bool isSdk)
    {
        TransactionalClient producer = _s.Producer(isSdk ? Sdk : Version2, timeoutMs: 60_000);
        _s.Write(producer, B, "first");
        _s.Network.Withholds = message => message is MarkerRequest;
        _s.Succeed(producer.End(commits: true));

        byte[] batch = Batch(producer, A, "second");
        BrokerError? refusal = _s.Await(_s.Send(producer, A, batch)).Error;
        Assert.Equal(ErrorCode.Busy, refusal?.Code);
        Assert.Contains("its previous transaction has not ended", refusal?.Message);
        Assert.Null(_s.Model(A).FirstOpen);

        _s.Network.Withholds = null;
        _s.Succeed(producer.Write(A, batch));
        _s.End(producer, commits: true);
        _s.AssertHas(A, "second");
        _s.AssertHas(B, "first");
    }

    [Theory]
    [InlineData("timeout")]
    [InlineData("operator")]
    [InlineData("timeout and failover")]
    public void A_transaction_that_opened_before_the_marker_was_overdue_is_aborted(string end)
    {
        TransactionalClient producer = _s.Producer(Version2, timeoutMs: end == "operator" ? 60_000 : TimeoutMs);
        _s.Write(producer, B, "first");
        _s.Network.Withholds = message => message is MarkerResponse { IsCommitted: true };
        _s.Succeed(producer.End(commits: true));
        _s.Write(producer, A, "second");
        _s.Script.RunUntil(() => _s.Model(A).FirstOpen is not null);
        if (end == "operator")
        {
            _s.Succeed(producer.Abort());
        }

        Assert.True(_s.Script.Cluster.RunUntil(() => _s.Model(A).FirstOpen is null, TestKit.SimScheduler.Ms(TimeoutMs + 6_000)));
        Assert.Equal(TransactionPhase.PrepareAbort, _s.Await(producer.Describe()).Value.Phase);
        if (end == "timeout and failover")
        {
            _s.Lead(Coordinator, 3);
        }

        Task<BrokerError?> commit = producer.End(commits: true);
        _s.Network.Withholds = null;
        Assert.Equal(ErrorCode.InvalidTransactionState, _s.Await(commit)?.Code);
        _s.Succeed(producer.End(commits: false));
        _s.Write(producer, A, "third");
        _s.End(producer, commits: true);
        _s.AssertHas(A, "third");
        _s.AssertHas(B, "first");
    }
}
