using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Simulator.Tests;

/// <summary>The packed form of aborted transactions, in memory and in the state store.</summary>
public sealed class AbortedIndexTests : IDisposable
{
    private static readonly PartitionId Partition = new(new TopicId(Guid.AllBitsSet), 0);
    private static readonly byte[] HeadKey = StateKey.Of(Partition, StateKind.OpenTransactions);

    private readonly MemoryStateStore _state = new();

    public void Dispose() => _state.Dispose();

    [HeavyTheory]
    [InlineData(0)]
    [InlineData(255)]
    [InlineData(256)]
    [InlineData(1_000)]
    public void EveryLookupEqualsThatOfAPlainList(int count)
    {
        AbortedTransaction[] all = Aborts(count);
        AbortedTransactions packed = IndexOf(all).Aborted;

        for (var from = Offset.Zero; from.Value <= (10 * count) + 30; from += 7)
        {
            Assert.Equal(all.Where(one => one.MarkerAt >= from), From(packed, from));
            Assert.Equal(From(packed, from), From(packed.WithoutThoseBefore(from), from));
        }
    }

    [Fact]
    public void AMillionAbortedTransactionsTakeLessThanEightBytesEach()
    {
        TransactionIndex index = IndexOf(Aborts(1_000_000));
        Store(new StoredTransactionIndex(_state, Partition), index);

        Assert.InRange(RetainedHeap.Of("index", Load()!).Total, 4_000_000, 8_000_000);
        Assert.InRange(_state.Scan([]).Count, 1, 4_000);
    }

    [Fact]
    public void TheStoreFollowsAdditionsAndDeletionsAcrossRestarts()
    {
        var random = new Random(1);
        var store = new StoredTransactionIndex(_state, Partition);
        var index = new TransactionIndex(Offset.Zero);
        foreach (AbortedTransaction[] added in Aborts(5_000).Chunk(97))
        {
            index.Aborted = added.Aggregate(index.Aborted, (all, one) => all.Add(one))
                .WithoutThoseBefore(added[^1].MarkerAt - random.Next(20_000));
            Store(store, index);
            Assert.Equal(From(index.Aborted, Offset.Zero), From(Load()!.Aborted, Offset.Zero));
            if (random.Next(4) == 0)
            {
                store = new StoredTransactionIndex(_state, Partition);
                index = store.Load()!;
            }
        }

        index.Aborted = index.Aborted.WithoutThoseBefore(StableLog.Unlimited);
        Store(store, index);
        Assert.Equal(HeadKey, Assert.Single(_state.Scan([])).Key);
    }

    [Fact]
    public void EntriesOfAnEarlierReleaseArePackedAndBlocksFromBeforeADowngradeAreDropped()
    {
        Store(new StoredTransactionIndex(_state, Partition), IndexOf(Aborts(1_000)));
        Assert.Equal(2, _state.Get(HeadKey)![0]);
        Assert.Empty(_state.Scan(StateKey.Of(Partition, StateKind.AbortedTransaction)));

        // An earlier release ignores version 2, and stores what it finds in the log.
        AbortedTransaction[] later = Aborts(2_000)[1_300..];
        var earlier = new StateBatch().Put(HeadKey, Convert.FromHexString("01" + "0000000000100000"));
        foreach (AbortedTransaction one in later)
        {
            earlier.Put(
                StateKey.Of(Partition, StateKind.AbortedTransaction, Convert.FromHexString($"{one.MarkerAt.Value:x16}")),
                Convert.FromHexString($"01{one.Producer.Value:x16}{one.First.Value:x16}{one.StableAfter.Value:x16}"));
        }

        _state.Write(earlier, sync: false);
        var store = new StoredTransactionIndex(_state, Partition);
        TransactionIndex index = store.Load()!;
        Assert.False(store.Has(index.Aborted));
        Store(store, index);

        Assert.Equal(later, From(Load()!.Aborted, Offset.Zero));
        Assert.Equal(1 + 3, _state.Scan([]).Count);
    }

    [Fact]
    public void ABlockKeepsItsFormat()
    {
        AbortedTransaction[] two = [new(new(7), new(90), new(100), new(101)), new(new(5), new(101), new(300), new(200))];
        byte[] stored = Convert.FromHexString(File.ReadAllText(Path.Combine(RepositoryRoot.Path, "tests/golden/aborted-block.hex")).Trim());

        Assert.Equal(stored, AbortedBlock.Pack(two).Bytes);
        Assert.Equal(two, From(new AbortedTransactions(new[] { new AbortedBlock(stored) }), Offset.Zero));
    }

    private static AbortedTransaction[] Aborts(int count)
    {
        var random = new Random(count);
        return
        [
            .. Enumerable.Range(2, count).Select(i => new AbortedTransaction(
                new ProducerId(random.Next(1_000)), new Offset((10L * i) - random.Next(1, 20)), new Offset(10L * i),
                new Offset((10L * i) + 1 - random.Next(20)))),
        ];
    }

    private static TransactionIndex IndexOf(AbortedTransaction[] aborts) =>
        new(Offset.Zero) { Aborted = aborts.Aggregate(default(AbortedTransactions), (all, one) => all.Add(one)) };

    private static List<AbortedTransaction> From(AbortedTransactions aborted, Offset from) => [.. aborted.From(from)];

    private TransactionIndex? Load() => new StoredTransactionIndex(_state, Partition).Load();

    private void Store(StoredTransactionIndex store, TransactionIndex index)
    {
        var batch = new StateBatch();
        store.Put(batch, index, index.Covered);
        _state.Write(batch, sync: false);
    }
}
