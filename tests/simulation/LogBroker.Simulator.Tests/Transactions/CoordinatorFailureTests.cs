using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.TransactionScript;
using static LogBroker.Simulator.TransactionProtocol;

namespace LogBroker.Simulator.Tests;

/// <summary>Coordinators, leaders and producers that fail during a transaction.</summary>
[Guarantee("A transaction is atomic")]
public sealed class CoordinatorFailureTests
{
    private readonly TransactionScript _s = new();

    /// <summary>redpanda#3616; Jepsen on Redpanda 21.10.1.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void X7_A_commit_is_repeated_after_its_coordinator_died(bool isVersion2)
    {
        TransactionalClient producer = _s.Producer(isVersion2 ? Version2 : Version1);
        _s.Write(producer, A, "a");
        _s.Write(producer, B, "b");
        _s.Network.Withholds = message => message is MarkerRequest;
        Task<BrokerError?> commit = producer.End(commits: true);
        _s.Script.RunUntil(() => _s.Network.Withheld.Count > 0);
        Assert.False(commit.IsCompleted);
        KillCoordinator();
        _s.Succeed(commit);
        _s.AssertHas(A, "a");
        _s.AssertHas(B, "b");
    }

    /// <summary>redpanda#14624.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void X8_An_early_admission_is_lost_with_its_coordinator(bool producerSurvives)
    {
        TransactionalClient producer = _s.Producer(Sdk, timeoutMs: 5_000);
        _s.Write(producer, A, "first");
        _s.End(producer, commits: true);
        _s.Script.Converge();
        PartitionId coordinator = _s.Model(Coordinator).Id;
        _s.Network.Withholds = message => message is PartitionMessage raft && raft.Partition == coordinator;
        byte[] batch = Batch(producer, A, "second");
        Task<Result<Offset>> write = _s.Send(producer, A, batch);
        _s.Script.RunUntil(() => _s.Model(A).FirstOpen is not null);
        Assert.False(write.IsCompleted);
        KillCoordinator();
        if (producerSurvives)
        {
            _s.Succeed(producer.Write(A, batch));
            _s.End(producer, commits: true);
        }

        _s.AssertHas(A, producerSurvives ? ["first", "second"] : ["first"]);
    }

    /// <summary>KAFKA-6119, KAFKA-19690.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void X9_A_producer_continues_after_its_transaction_times_out(bool isVersion2)
    {
        TransactionalClient producer = _s.Producer(isVersion2 ? Version2 : Version1, timeoutMs: 1_000);
        _s.Write(producer, A, "first");
        _s.Script.Run(1_100);
        Assert.Null(_s.Model(A).FirstOpen);
        Assert.Equal(ErrorCode.ProducerFenced, _s.Await(producer.Write(A, Batch(producer, A, "late")))?.Code);
        _s.Succeed(isVersion2 ? producer.End(commits: false) : producer.Init(isSameProducer: true));
        _s.Write(producer, A, "second");
        _s.End(producer, commits: true);
        _s.AssertHas(A, "second");
    }

    /// <summary>KAFKA-5610, KAFKA-9749.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void X13_A_marker_reaches_a_partition_without_a_leader_or_space(bool isDiskFull)
    {
        TransactionalClient producer = _s.Producer(Version2);
        _s.Write(producer, A, "a");
        _s.Write(producer, B, "b");
        if (isDiskFull)
        {
            _s.Script.Node(3).MayDie = true;
            _s.Script.Node(3).Disk.TotalBytes = 1;
        }
        else
        {
            _s.Script.Node(3).Kill(LossMode.LoseUnsynced);
        }

        _s.End(producer, commits: true);
        Assert.Equal(["b"], _s.Read(B, Enumerable.Range(1, 3).First(node => _s.Replica(B, node).Serves)));
    }

    /// <summary>redpanda#18120. The script's partitions remember ten producers.</summary>
    [Fact]
    public void X14_Other_producers_do_not_evict_one_with_an_open_transaction()
    {
        TransactionalClient producer = _s.Producer(Version2);
        _s.Write(producer, A, "first");
        for (int i = 0; i < 11; i++)
        {
            _s.Script.Send(A, _s.Script.Batch(1, _s.Script.Request(b => b.InitProducer(null, default)), sequence: 0));
        }

        _s.Write(producer, A, "last");
        _s.End(producer, commits: true);
        Assert.Equal(["first", "last"], _s.Read(A, 2).Where(value => value is "first" or "last"));
    }

    /// <summary>KIP-664. In Kafka this breaks the transaction's atomicity.</summary>
    [Fact]
    public void X23_An_abort_in_one_partition_aborts_all()
    {
        TransactionalClient producer = _s.Producer(Version2);
        _s.Write(producer, A, "a");
        _s.Write(producer, B, "b");
        _s.Script.Request<bool>(async b => await b.Transactions.Abort(A, producer.Identity, default) is { } error ? error : true);
        Assert.Equal(ErrorCode.ProducerFenced, _s.Await(producer.End(commits: true))?.Code);
        _s.AssertHas(A);
        _s.AssertHas(B);
    }

    [Fact]
    public void Ids_beyond_the_limit_are_refused_and_known_ones_keep_working()
    {
        Assert.All(["x", "y", "z"], id => _s.Producer(Sdk, id));
        Assert.Contains("has 3 ids, the limit", _s.Await(new TransactionalClient(_s.Script.Clients, "more", Sdk, 1_000).Init())?.Message);
        _s.Producer(Sdk, "x");
    }

    /// <summary>The script's ids expire after a minute, and the coordinator looks for them every ten minutes.</summary>
    [Fact]
    public void An_idle_id_expires_and_one_with_an_open_transaction_does_not()
    {
        (TransactionalClient idle, TransactionalClient open) = (_s.Producer(Version2, "idle"), _s.Producer(Version2, "open", 900_000));
        _s.Write(open, A, "a");
        _s.Script.Run(700_000);
        Assert.Equal(ErrorCode.InvalidProducerIdMapping, _s.Await(idle.End(commits: false))?.Code);
        _s.End(open, commits: true);
        _s.AssertHas(A, "a");
    }

    [Fact]
    public void A_batch_waits_one_second_for_an_unreachable_coordinator()
    {
        TransactionalClient producer = _s.Producer(Version2);
        _s.Network.Withholds = message => message is AdmissionRequest;
        BrokerError? error = _s.Await(_s.Send(producer, A, Batch(producer, A, "a"))).Error;
        Assert.Equal(ErrorCode.Busy, error?.Code);
        Assert.Contains("its coordinator is unreachable", error?.Message);
    }

    private void KillCoordinator()
    {
        _s.Script.Node(1).Kill(LossMode.LoseUnsynced);
        _s.Network.Withholds = null;
        _s.Script.RunUntil(() => _s.Replica(Coordinator, 2).Serves || _s.Replica(Coordinator, 3).Serves);
        _s.Script.Node(1).Start();
    }
}
