using RocksDbSharp;

namespace LogBroker.Storage.Tests;

/// <summary>Runs alone, because garbage collections caused by parallel tests add to a thread's count of allocated bytes.</summary>
[CollectionDefinition(nameof(RocksDatabaseTests), DisableParallelization = true)]
[Collection(nameof(RocksDatabaseTests))]
public sealed class RocksDatabaseTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("logbroker-rocks-").FullName;

    [Fact]
    public void The_database_closes_when_its_last_iterator_is_disposed()
    {
        RocksDatabase database = Open();
        Put(database, [], [1]);
        Put(database, [2], []);
        using (RocksIterator at = database.NewIterator())
        {
            database.Dispose();
            at.Seek([]);
            Assert.Equal(0, at.Key.Length);
            Assert.Equal(1, at.Value[0]);
            at.Next();
            Assert.Equal(2, at.Key[0]);
            at.Next();
            Assert.False(at.Valid);
            Assert.Throws<RocksDbException>(Open); // its lock is held
        }

        using RocksDatabase again = Open();
        Assert.Empty(again.Get([2])!);
    }

    [Fact]
    public void A_closed_database_throws_instead_of_using_freed_memory()
    {
        RocksDatabase database = Open();
        database.Dispose();

        Assert.Throws<ObjectDisposedException>(() => database.Get([1]));
        Assert.Throws<ObjectDisposedException>(() => Put(database, [1], [1]));
        Assert.Throws<ObjectDisposedException>(() => database.NewIterator());
        Assert.Throws<ObjectDisposedException>(database.SyncLog);
    }

    [Fact]
    public void A_path_outside_ASCII_is_kept_on_disk_and_in_errors()
    {
        string directory = _root + "/Größe 日志 🪵";
        using RocksDatabase database = RocksDatabase.Open(directory, walBytesMax: 0, Recovery.PointInTime);

        Assert.True(File.Exists(directory + "/CURRENT"));
        var locked = Assert.Throws<RocksDbException>(() => RocksDatabase.Open(directory, walBytesMax: 0, Recovery.PointInTime));
        Platform.RequireUnix("on Windows, RocksDB's binding decodes the text of an error in the system's code page");
        Assert.Contains(directory, locked.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lookup_allocates_only_the_value()
    {
        using RocksDatabase database = Open();
        byte[] key = [1], absent = [2];
        Put(database, key, new byte[100]);

        Assert.Equal(0, AllocatedBy(() => database.Has(key)));
        Assert.Equal(0, AllocatedBy(() => database.Get(absent)));
        Assert.Equal(AllocatedBy(() => new byte[100]), AllocatedBy(() => database.Get(key)));
    }

    [Fact]
    public void Values_of_any_size_are_read_before_and_after_the_first_large_one()
    {
        using RocksDatabase database = Open();
        foreach (int length in (int[])[0, 1, 1024, 1025, 100_000, 1, 0])
        {
            byte[] value = new byte[length];
            new Random(length).NextBytes(value);
            Put(database, [], value);

            Assert.Equal(value, database.Get([]));
            Assert.True(database.Has([]));
            Assert.Null(database.Get([1]));
            Assert.False(database.Has([1]));
        }
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private static long AllocatedBy<T>(Func<T> call)
    {
        call(); // compiles it
        long before = GC.GetAllocatedBytesForCurrentThread();
        call();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static void Put(RocksDatabase database, byte[] key, byte[] value)
    {
        using var batch = new WriteBatch();
        batch.Put(key, value);
        database.Write(batch, isLogged: true);
    }

    private RocksDatabase Open() => RocksDatabase.Open(_root + "/db", walBytesMax: 0, Recovery.PointInTime);
}
