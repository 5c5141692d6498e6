using LogBroker.Protocol;
using static LogBroker.Simulator.Tests.TransactionScript;
using static LogBroker.Simulator.TransactionProtocol;

namespace LogBroker.Simulator.Tests;

/// <summary>Requests and markers that come late, twice or out of order. The numbers are those of docs/internals/transactions.md.</summary>
[Guarantee("A transaction is atomic")]
public sealed class LateMessageTests
{
    private readonly TransactionScript _s = new();

    /// <summary>KAFKA-17754.</summary>
    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void X1_A_late_end_request_on_an_old_connection_does_not_end_the_next_transaction(bool commits, bool coordinatorMoves)
    {
        TransactionalClient producer = _s.Producer(Version1);
        _s.Write(producer, A, "first");
        TransactionCaller old = producer.Caller;
        producer.Reconnect();
        _s.End(producer, commits);
        _s.Write(producer, A, "second");
        if (coordinatorMoves)
        {
            _s.Lead(Coordinator, 2);
            _s.Lead(Coordinator, 1);
            _s.Script.Request(b => b.Transactions.Describe("id", default));
        }

        Result<ProducerIdentity>? late = _s.Script.RequestOnce(
            1, b => b.Transactions.End(old, new TransactionEnd(commits, false), default));
        Assert.True(TransactionCaller.IsLate(late?.Error));
        _s.End(producer, !commits);
        _s.AssertHas(A, commits ? "first" : "second");
    }

    /// <summary>KIP-890, KIP-664.</summary>
    [Theory]
    [InlineData(false, ErrorCode.InvalidTransactionState)]
    [InlineData(true, ErrorCode.ProducerFenced)]
    public void X2_A_batch_after_its_abort_opens_no_transaction(bool isVersion2, ErrorCode expected)
    {
        TransactionalClient producer = _s.Producer(isVersion2 ? Version2 : Version1);
        _s.Write(producer, A, "first");
        byte[] late = Batch(producer, A, "late");
        _s.End(producer, commits: false);
        Assert.Equal(expected, _s.Await(producer.Write(A, late))?.Code);
        Assert.Null(_s.Model(A).FirstOpen);
    }

    /// <summary>KAFKA-14884, KAFKA-15784.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void X3_An_abort_between_admission_and_append_leaves_no_open_transaction(bool isVersion2)
    {
        TransactionalClient producer = _s.Producer(isVersion2 ? Version2 : Version1);
        _s.Succeed(producer.Add(A));
        _s.Network.Withholds = message => message is AdmissionResponse;
        Task<Result<Offset>> write = _s.Send(producer, A, Batch(producer, A, "late"));
        _s.Script.RunUntil(() => _s.Network.Withheld.Count > 0);
        _s.End(producer, commits: false);
        _s.Script.RunUntil(() => _s.Model(A).CommittedEnd > Offset.Zero);
        _s.Network.Release();
        Assert.False(_s.Await(write).IsOk);
        _s.AssertHas(A);
        Assert.Equal(1, _s.Model(A).CommittedEnd.Value);
    }

    /// <summary>redpanda#1384, KAFKA-19446.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void X4_A_repeated_marker_does_not_end_the_next_transaction(bool isVersion2, bool leaderChanges)
    {
        TransactionalClient producer = _s.Producer(isVersion2 ? Version2 : Version1);
        _s.Write(producer, A, "first");
        _s.Network.Withholds = message => message is MarkerRequest && _s.Network.Withheld.Count == 0;
        _s.End(producer, commits: true);
        _s.Write(producer, A, "second");
        if (leaderChanges)
        {
            _s.Lead(A, 3);
            _s.Lead(A, 2);
        }

        _s.Network.Release();
        _s.Script.Run(500);
        Assert.NotNull(_s.Model(A).FirstOpen);
        _s.End(producer, commits: false);
        _s.AssertHas(A, "first");
    }

    /// <summary>KAFKA-19999, redpanda#17827.</summary>
    [Fact]
    public void X5_A_new_coordinator_does_not_duplicate_a_marker_that_is_already_written()
    {
        TransactionalClient producer = _s.Producer(Version2);
        _s.Write(producer, A, "first");
        _s.Network.Withholds = message => message is MarkerResponse;
        _s.End(producer, commits: true);
        _s.Lead(Coordinator, 3);
        _s.Network.Withholds = null;
        _s.Succeed(producer.Init());
        _s.AssertHas(A, "first");
        Assert.Equal(2, _s.Model(A).CommittedEnd.Value);
    }

    /// <summary>redpanda#3232, KAFKA-18575.</summary>
    [Fact]
    public void X6_A_batch_of_the_next_epoch_waits_for_the_marker()
    {
        TransactionalClient producer = _s.Producer(Sdk);
        _s.Write(producer, A, "first");
        _s.Network.Withholds = message => message is MarkerRequest or OutcomeResponse;
        _s.Succeed(producer.End(commits: true));
        Task<BrokerError?> write = producer.Write(A, Batch(producer, A, "second"));
        _s.Script.Run(500);
        Assert.False(write.IsCompleted);
        _s.Network.Release();
        _s.Succeed(write);
        _s.End(producer, commits: false);
        _s.AssertHas(A, "first");
    }

    /// <summary>FLINK-40689.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void X11_Another_process_can_commit_with_the_old_protocol_version(bool wasCommitted)
    {
        TransactionalClient writer = _s.Producer(Version2);
        _s.End(writer, commits: false); // so that the next epoch holds one transaction
        _s.Write(writer, A, "first");
        var committer = new TransactionalClient(_s.Script.Clients, "id", Version1, 60_000) { Identity = writer.Identity };
        if (wasCommitted)
        {
            _s.End(writer, commits: true);
        }

        _s.End(committer, commits: true);
        _s.AssertHas(A, "first");
    }

    /// <summary>KAFKA-14904.</summary>
    [Fact]
    public void X12_Batches_that_wait_for_admission_keep_their_order()
    {
        TransactionalClient producer = _s.Producer(Version2);
        var link = new ClientLink(3);
        _s.Network.Withholds = message => message is AdmissionResponse;
        Task<Result<Offset>> first = _s.Send(producer, A, Batch(producer, A, "first"), link);
        _s.Script.RunUntil(() => _s.Network.Withheld.Count > 0);
        Task<Result<Offset>> second = _s.Send(producer, A, Batch(producer, A, "second"), link);
        Assert.Equal(0, _s.Script.Send(A, _s.Script.Batch(1)).BaseOffset.Value); // others do not wait
        _s.Network.Release();
        Assert.Equal((1, 2), (_s.Await(first).Value.Value, _s.Await(second).Value.Value));
    }
}
