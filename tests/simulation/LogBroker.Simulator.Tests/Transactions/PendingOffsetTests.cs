using static LogBroker.Simulator.Tests.TransactionScript;
using static LogBroker.Simulator.TransactionProtocol;

namespace LogBroker.Simulator.Tests;

/// <summary>Offsets that a group commits in a transaction.</summary>
[Guarantee("A transaction is atomic")]
public sealed class PendingOffsetTests
{
    private readonly TransactionScript _s = new();

    /// <summary>KIP-447.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void X20_A_successor_with_another_id_waits_for_pending_offsets(bool commits)
    {
        TransactionalClient frozen = _s.Producer(Version1, timeoutMs: 10_000);
        _s.CommitOffset(frozen, 5);
        Task<long> start = _s.Producer(Version1, "successor").FetchOffset("group", A);
        _s.Script.Run(5_000);
        Assert.False(start.IsCompleted);
        if (commits)
        {
            _s.End(frozen, commits: true);
        }

        Assert.Equal(commits ? 5 : 0, _s.Await(start));
    }

    /// <summary>KAFKA-14505, redpanda#31483.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void X21_The_later_commit_wins_wherever_the_marker_is(bool isPlainLater)
    {
        TransactionalClient producer = _s.Producer(Version2);
        void CommitPlain() =>
            _s.Script.Request(b => b.Groups.Commit(new OffsetCommit("group", "", 0, [new OffsetToStore(A, 0, -1, "7")]), default));
        CommitPlain();
        _s.CommitOffset(producer, 5);
        if (isPlainLater)
        {
            CommitPlain();
        }

        _s.Lead(Offsets, 3);
        _s.End(producer, commits: true);
        Assert.All([3, 1, 2], node =>
        {
            _s.Lead(Offsets, node);
            Assert.Equal(isPlainLater ? 7 : 5, _s.Await(producer.FetchOffset("group", A)));
        });
    }

    /// <summary>KAFKA-19163, redpanda#6423. The script's groups expire after a minute.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void X22_A_group_with_only_pending_offsets_does_not_expire(bool producerReturns)
    {
        TransactionalClient producer = _s.Producer(Version2, timeoutMs: 80_000);
        _s.CommitOffset(producer, 5);
        _s.Script.Run(70_000);
        Assert.True(_s.Script.Request(b => b.Groups.FetchCommitted(new OffsetFetch("group", "", -1, [A]), default))[0].IsUnstable);
        if (producerReturns)
        {
            _s.End(producer, commits: true);
        }

        Assert.Equal(producerReturns ? 5 : 0, _s.Await(producer.FetchOffset("group", A)));
    }
}
