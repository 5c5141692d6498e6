using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>Chains of pages, made from names alone. Rules: docs/internals/archive.md.</summary>
public sealed class ObjectChainTests
{
    private const string Prefix = "cluster/topic/log-1/0/";

    [HeavyFact]
    public void A23_AMillionObjectsTakeFourThousandEntriesAndAnUploadCopiesNoneOfThem()
    {
        const int Objects = 1_000_000;
        var builder = new ChainBuilder(default, Prefix, ObjectPaging.Default, StableLog.Unlimited);
        for (int i = 0; i < Objects; i++)
        {
            ArchiveObject stored = ObjectOf(i, i + 1);
            builder.Add(new StoredObject(stored.Key, stored.Bytes));
        }

        ObjectChain chain = builder.Build();
        Assert.Equal((Objects, new Offset(Objects), 100L * Objects), (chain.Count, chain.End, chain.Bytes));
        Assert.InRange(chain.Objects.Count(), 1, 4_000);

        // Each round appends an object, extends it, and deletes the shorter one. A copy of the entries would take 64 KB or more.
        const int Rounds = 1_000;
        long allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < Rounds; i++)
        {
            long end = chain.End.Value;
            chain = chain.With(ObjectOf(end, end + 1), ObjectPaging.Default).With(ObjectOf(end, end + 2), ObjectPaging.Default);
            chain = chain.Without(new HashSet<string>(chain.Garbage));
        }

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - allocatedBefore) / Rounds, 1, 10_000);
        Assert.Equal(Objects + Rounds, chain.Count);
        Assert.InRange(chain.Objects.Count(), 1, 4_000);
    }

    /// <summary>redpanda#31081: the summary of a partition grew while retention kept its number of segments constant.</summary>
    [Fact]
    public void A23_AChainThatRetentionKeepsAtOneLengthStaysSmall()
    {
        const int Objects = 1_920;
        ObjectChain chain = ObjectChain.Empty;
        for (int end = 1; end < 4 * Objects; end++)
        {
            chain = chain.With(ObjectOf(end - 1, end), ObjectPaging.Default);
            var start = new Offset(Math.Max(0, end - Objects));
            chain = chain.From(start);
            if (chain.Ranges[0].Object is { IsPage: true } page)
            {
                var objects = ArchiveScript.Range(page.Name.First.Value, page.Objects).Select(first => ObjectOf(first, first + 1));
                chain = chain.Opened(page, objects).Folded(ObjectPaging.Default, start);
            }

            chain = chain.Without(new HashSet<string>(chain.Garbage));
            Assert.InRange(chain.Objects.Count(), 1, 45);
        }

        Assert.Equal(Objects, chain.Count);
    }

    [Fact]
    public async Task A4_PagesChangeNeitherWhichObjectServesAnOffsetNorWhichAreGarbage()
    {
        for (ulong seed = 1; seed <= 300; seed++)
        {
            var random = new SimRandom(seed);
            var store = new Names(new ObjectPaging((int)random.Between(2, 6), (int)random.Between(1, 3)));
            for (long first = 0; first < 150; first += random.Between(0, 4))
            {
                store.Add(ObjectOf(first, first + random.Between(1, 7), random.Between(0, 3)).Key);
            }

            store.Add(ArchiveKeys.Start(Prefix, new Offset(random.Between(0, 100))));
            var plain = ObjectChain.Of(default, Prefix, await store.List(Prefix));
            ObjectChain paged = await TieredListing.ListOne(store, default, Prefix, KeyRange.All, StableLog.Unlimited);
            Assert.Equal((plain.Start, plain.End), (paged.Start, paged.End));
            Assert.Equal(plain.Holes(plain.End), paged.Holes(paged.End));
            Assert.Contains(paged.Objects, stored => stored.IsPage);

            // The pages are opened in any order, and folded again in between.
            for (int step = 0; paged.Objects.Where(stored => stored.IsPage).ToArray() is [_, ..] pages; step++)
            {
                Assert.Empty(paged.Garbage.Except(plain.Garbage));
                ArchiveObject page = random.Pick(pages);
                paged = paged.Opened(page, await store.List(page));
                if (step < 10)
                {
                    paged = paged.Folded(store.Paging, paged.Start);
                }
            }

            Assert.Equal(plain.Ranges.ToArray(), paged.Ranges.ToArray());
            Assert.Equal(plain.Garbage.Order(StringComparer.Ordinal), paged.Garbage.Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    public void A4_UploadsAndDeletionsGiveTheChainThatAListingWould()
    {
        var random = new SimRandom(1);
        ObjectChain chain = ObjectChain.Empty;
        for (int step = 0; step < 500; step++)
        {
            long end = chain.End.Value;
            long first = random.Pick([end, end, end + 1, chain.LastOwn?.Name.First.Value ?? 0, Math.Max(0, end - random.Between(1, 9))]);
            chain = chain.With(ObjectOf(first, first + random.Between(1, 9)));
            if (random.Chance(0.3))
            {
                chain = chain.Without(new HashSet<string>(chain.Garbage.Take(2)));
            }

            var listed = ObjectChain.Of(chain.Objects, []);
            Assert.Equal((listed.End, listed.Bytes, listed.Count), (chain.End, chain.Bytes, chain.Count));
            Assert.Equal(listed.Ranges.ToArray(), chain.Ranges.ToArray());
            Assert.Equal(listed.Holes(listed.End), chain.Holes(chain.End));
            Assert.Equal(listed.Garbage.Order(StringComparer.Ordinal), chain.Garbage.Order(StringComparer.Ordinal));
        }
    }

    private static ArchiveObject ObjectOf(long first, long next, long crc = 0)
    {
        var name = new ObjectName(new Offset(first), new Offset(next), new Epoch(1), 0, next, next, (uint)crc);
        return new ArchiveObject(default, Prefix + name, name, 100);
    }

    private sealed class Names(ObjectPaging paging) : IObjectListing
    {
        private readonly SimObjectStore _store = new();

        public ObjectPaging Paging => paging;

        public void Add(string key) => _store.Objects[key] = new byte[100];

        public Task List(string prefix, KeyRange range, Func<StoredObject, bool> take) => _store.List(prefix, range, take, default);
    }
}
