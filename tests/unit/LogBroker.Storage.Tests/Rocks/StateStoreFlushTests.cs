namespace LogBroker.Storage.Tests;

public sealed class StateStoreFlushTests : IDisposable
{
    private const int Writes = 4_000;
    private const int ValueBytes = 10_000;

    private readonly string _root = Directory.CreateTempSubdirectory("logbroker-flush-").FullName;

    /// <summary>The write-ahead logs hold what the memtables hold, and what the next start replays.</summary>
    [Fact]
    public void Overwritten_values_do_not_pile_up()
    {
        string directory = _root + "/state";
        using (RocksStateStore store = RocksStateStore.Open(directory))
        {
            for (int i = 1; i <= Writes; i++)
            {
                store.Write(new StateBatch().Put([1], [.. BitConverter.GetBytes(i), .. new byte[ValueBytes]]), sync: i % 100 == 0);
            }
        }

        Assert.InRange(new DirectoryInfo(directory).GetFiles("*.log").Sum(log => log.Length), 0, Writes * ValueBytes / 3);
        using RocksStateStore again = RocksStateStore.Open(directory);
        Assert.Equal(Writes, BitConverter.ToInt32(again.Get([1])));
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);
}
