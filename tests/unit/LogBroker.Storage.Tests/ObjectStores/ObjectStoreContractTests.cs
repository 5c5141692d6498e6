using LogBroker.Archive.S3;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests.ObjectStores;

/// <summary>The contract of every <see cref="IObjectStore"/> implementation. Each test gets an empty store.</summary>
public abstract class ObjectStoreContractTests : IDisposable
{
    private IObjectStore? _store;

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private IObjectStore Store => _store ??= Open();

    [Theory]
    [InlineData(1)]
    [InlineData(256 * 1024)]
    [InlineData((9 * 1024 * 1024) + 3)]
    public async Task An_object_is_read_back_whole_and_in_ranges(int size)
    {
        var content = new byte[size + 2];
        new Random(size).NextBytes(content);
        ReadOnlyMemory<byte> stored = content.AsMemory(1, size);
        await Store.Put("c/t/0/a.log", stored, Cancellation);

        foreach ((int position, int length) in new[] { (0, size), (0, size + 10), (size / 2, 1), (size / 3, size), (size - 1, 5) })
        {
            var read = new byte[length];
            int count = await Store.Read("c/t/0/a.log", position, read, Cancellation);
            Assert.Equal(Math.Min(length, size - position), count);
            Assert.True(stored.Span.Slice(position, count).SequenceEqual(read.AsSpan(0, count)));
        }
    }

    [Fact]
    public async Task A_read_at_or_after_the_end_has_no_bytes()
    {
        await Store.Put("c/empty", default, Cancellation);
        await Store.Put("c/three", new byte[3], Cancellation);

        Assert.Equal(0, await Store.Read("c/empty", 0, new byte[8], Cancellation));
        Assert.Equal(0, await Store.Read("c/empty", 4, new byte[8], Cancellation));
        Assert.Equal(0, await Store.Read("c/three", 3, new byte[8], Cancellation));
        Assert.Equal(0, await Store.Read("c/three", 1L << 33, new byte[8], Cancellation));
    }

    [Fact]
    public async Task A_missing_object_is_reported_by_name()
    {
        await Store.Put("c/there", new byte[1], Cancellation);
        foreach (string key in (string[])["c/missing", "other/t/missing"])
        {
            var missing = await Assert.ThrowsAsync<ObjectNotFoundException>(() => Store.Read(key, 0, new byte[1], Cancellation));
            Assert.Equal($"{Store.Url}/{key} does not exist", missing.Message);
        }
    }

    [Fact]
    public async Task A_listing_has_all_below_its_prefix_in_ordinal_order()
    {
        string[] keys = ["c/t-1/b", "c/t.x", "c/t/0/Z", "c/t/0/a", "c/t/10/a", "c/t/2/a", "c/t0/a"];
        foreach (string key in keys.Reverse().Append("c2/a"))
        {
            await Store.Put(key, new byte[key.Length], Cancellation);
        }

        Assert.Equal(keys.Select(key => new StoredObject(key, key.Length)), await Store.List("c/", Cancellation));
        Assert.Equal(keys[2..6], await KeysAsync("c/t/"));
        Assert.Empty(await KeysAsync("c/t/1/"));
        Assert.Empty(await KeysAsync("nothing/at/all/"));
    }

    [Fact]
    public async Task A_listing_keeps_to_its_range_and_stops_on_request()
    {
        string[] keys = ["c/a", "c/t-1/b", "c/t/0/a", "c/t/0/b", "c/t/0/c", "c/t/0/d", "c/t/1/a", "c/t0", "c/u"];
        foreach (string key in keys)
        {
            await Store.Put(key, new byte[1], Cancellation);
        }

        Assert.Equal(keys[3..], await TakeAsync(new KeyRange(After: "c/t/0/a")));
        Assert.Equal(keys[..5], await TakeAsync(new KeyRange(Last: "c/t/0/c")));
        Assert.Equal(keys[2..7], await TakeAsync(new KeyRange("c/t/", "c/t/9")));
        Assert.Equal(keys[1..4], await TakeAsync(new KeyRange(After: "c/b"), count: 3));

        async Task<List<string>> TakeAsync(KeyRange range, int count = int.MaxValue)
        {
            List<string> taken = [];
            await Store.List("c/", range, stored =>
            {
                taken.Add(stored.Key);
                return taken.Count < count;
            }, Cancellation);
            return taken;
        }
    }

    [Fact]
    public async Task A_put_replaces_and_a_delete_can_be_repeated()
    {
        await Store.Put("c/t/a", new byte[5], Cancellation);
        await Store.Put("c/t/a", new byte[2], Cancellation);
        Assert.Equal([new StoredObject("c/t/a", 2)], await Store.List("c/", Cancellation));

        await Store.Delete("c/t/a", Cancellation);
        await Store.Delete("c/t/a", Cancellation);
        await Store.Delete("never/there", Cancellation);
        Assert.Empty(await KeysAsync("c/"));
        await Assert.ThrowsAsync<ObjectNotFoundException>(() => Store.Read("c/t/a", 0, new byte[1], Cancellation));
    }

    [Fact]
    public async Task Readers_see_one_whole_version_while_writers_compete()
    {
        const int Size = 600_000;
        await Store.Put("c/a", new byte[Size], Cancellation);
        Task writers = Task.WhenAll(
            Enumerable.Range(1, 6).Select(n => Store.Put("c/a", Enumerable.Repeat((byte)n, Size).ToArray(), Cancellation)));
        var read = new byte[Size + 1];
        do
        {
            Assert.Equal(Size, await Store.Read("c/a", 0, read, Cancellation));
            Assert.Equal(-1, read.AsSpan(0, Size).IndexOfAnyExcept(read[0]));
            Assert.Equal(["c/a"], await KeysAsync("c/"));
        }
        while (!writers.IsCompleted);
        await writers;
    }

    [Fact]
    public async Task A_cancelled_call_ends_by_cancellation()
    {
        var cancelled = new CancellationToken(canceled: true);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.Put("c/a", new byte[1], cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.Read("c/a", 0, new byte[1], cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.List("c/", cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.Delete("c/a", cancelled));
    }

    [HeavyFact]
    public async Task A_listing_is_longer_than_one_page_of_S3()
    {
        string[] keys = [.. Enumerable.Range(0, 1_050).Select(n => $"c/{n:D5}")];
        var options = new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = Cancellation };
        IObjectStore store = Store;
        await Parallel.ForEachAsync(keys, options, async (key, token) => await store.Put(key, default, token));

        Assert.Equal(keys, await KeysAsync("c/"));
    }

    public virtual void Dispose()
    {
        _store?.Dispose();
        GC.SuppressFinalize(this);
    }

    protected abstract IObjectStore Open();

    private async Task<IEnumerable<string>> KeysAsync(string prefix) => (await Store.List(prefix, Cancellation)).Select(o => o.Key);
}

public sealed class SimulatedStoreContractTests : ObjectStoreContractTests
{
    protected override IObjectStore Open() => new SimObjectStore();
}

public abstract class RealDirectoryContractTests(IDisk disk) : ObjectStoreContractTests
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("logbroker-objects-");

    public override void Dispose()
    {
        base.Dispose();
        _directory.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Most listings have to read their directories several times.</summary>
    protected override IObjectStore Open() =>
        new DirectoryObjectStore(disk, new(_directory.FullName) { NamesMax = 3 }, TimeProvider.System);
}

public sealed class DirectoryContractTests() : RealDirectoryContractTests(LinuxDisk())
{
    private static OsDisk LinuxDisk()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        return new OsDisk();
    }
}

public sealed class PortableDirectoryContractTests() : RealDirectoryContractTests(new PortableDisk());

/// <summary>A single node's default, whose directory does not exist yet.</summary>
public sealed class DefaultDirectoryContractTests : ObjectStoreContractTests
{
    protected override IObjectStore Open() =>
        new DirectoryObjectStore(new SimDisk(new SimMachine()), new("/archive") { CreatesDirectory = true }, TimeProvider.System);
}

[Collection(nameof(MinioFixture))]
public sealed class MinioContractTests(MinioFixture minio) : ObjectStoreContractTests
{
    protected override IObjectStore Open() => new S3ObjectStore(minio.NewSettings());
}
