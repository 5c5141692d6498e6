using System.Buffers.Binary;

namespace LogBroker.Storage.Tests;

/// <summary>
/// Faults 13 and 14 for the state store's RocksDB: with any one file damaged after a <c>kill -9</c>, it either opens with every synced
/// batch or reports the damage.
/// </summary>
public sealed class StateStoreDamageTests : IDisposable
{
    private const int Synced = 30;

    private readonly string _root;
    private readonly string _killed;

    /// <summary>Writes some state to a table file and some to the log, with unsynced batches between and after the synced ones.</summary>
    public StateStoreDamageTests()
    {
        Platform.RequireLinux("it copies the files of an open RocksDB, including its lock file");
        _root = Directory.CreateTempSubdirectory("logbroker-damage-").FullName;
        string state = _root + "/state";
        using (RocksStateStore first = RocksStateStore.Open(state))
        {
            Write(first, 0, Synced / 2);
        }

        using RocksStateStore second = RocksStateStore.Open(state);
        Write(second, Synced / 2, Synced);
        second.Write(new StateBatch().Put([9], new byte[100]), sync: false);
        _killed = Copy(state);
    }

    [Theory]
    [InlineData("*.log")]
    [InlineData("MANIFEST-*")]
    [InlineData("*.sst")]
    [InlineData("CURRENT")]
    [InlineData("OPTIONS-*")]
    [InlineData("SYNCED")]
    [Guarantee("Damage is repaired from any replica")]
    public void Fault13_a_flipped_bit_never_loses_synced_state_unreported(string files)
    {
        foreach (string file in Directory.GetFiles(_killed, files))
        {
            byte[] whole = File.ReadAllBytes(file);
            foreach (int at in Places(whole.Length))
            {
                byte[] damaged = [.. whole];
                damaged[at] ^= (byte)(1 << (at % 8));
                RequireWholeOrRefused(file, damaged, $"bit {at % 8} of byte {at} of {whole.Length}");
            }
        }
    }

    [Theory]
    [InlineData("*.log")]
    [InlineData("MANIFEST-*")]
    [InlineData("*.sst")]
    [InlineData("CURRENT")]
    [InlineData("OPTIONS-*")]
    [InlineData("SYNCED")]
    public void Fault14_a_truncated_file_never_loses_synced_state_unreported(string files)
    {
        foreach (string file in Directory.GetFiles(_killed, files))
        {
            byte[] whole = File.ReadAllBytes(file);
            foreach (int length in Places(whole.Length))
            {
                RequireWholeOrRefused(file, whole[..length], $"cut to {length} of {whole.Length}");
            }

            RequireWholeOrRefused(file, null, "missing");
        }
    }

    [Fact]
    public void Fault7_unsynced_writes_are_dropped_from_the_first_hole_on()
    {
        using RocksStateStore store = RocksStateStore.Open(_killed);
        string log = Directory.GetFiles(_killed, "*.log").MaxBy(File.GetLastWriteTimeUtc)!;
        Write(store, Synced, Synced + 1);
        long synced = new FileInfo(log).Length;
        for (int i = 0; i < 20; i++)
        {
            store.Write(new StateBatch().Put([1, (byte)i], new byte[4000]), sync: false);
        }

        string lostPower = Copy(_killed);
        byte[] bytes = File.ReadAllBytes(lostPower + "/" + Path.GetFileName(log));
        bytes.AsSpan((int)synced + 9000, 4096).Clear();
        File.WriteAllBytes(lostPower + "/" + Path.GetFileName(log), bytes);
        using RocksStateStore again = RocksStateStore.Open(lostPower);
        Assert.Null(Lost(again, Synced + 1));
        Assert.NotNull(again.Get([1, 0]));
        Assert.Null(again.Get([1, 19]));
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private static void Write(RocksStateStore store, int from, int to)
    {
        for (int i = from; i < to; i++)
        {
            store.Write(new StateBatch().Put([2, (byte)i], new byte[50]), sync: false);
            store.Write(new StateBatch().Put([0, (byte)i], Value(i)), sync: true);
        }
    }

    private static byte[] Value(int i)
    {
        var value = new byte[40];
        BinaryPrimitives.WriteInt32BigEndian(value, i);
        return value;
    }

    /// <summary>Both ends, where headers and the last records are, and places all over the file.</summary>
    private static IEnumerable<int> Places(int length)
    {
        int step = Math.Max(1, length / PlacesPerFile);
        return Enumerable.Range(0, length).Where(at => at < 2 || at >= length - 2 || at % step == 0);
    }

    private static int PlacesPerFile =>
        int.TryParse(Environment.GetEnvironmentVariable("LOGBROKER_DAMAGE_PLACES"), out int places) ? places : 6;

    private void RequireWholeOrRefused(string file, byte[]? damaged, string what)
    {
        string copy = Copy(_killed);
        string path = copy + "/" + Path.GetFileName(file);
        File.Delete(path);
        if (damaged is not null)
        {
            File.WriteAllBytes(path, damaged);
        }

        try
        {
            using RocksStateStore store = RocksStateStore.Open(copy);
            Assert.True(Lost(store, Synced) is null, $"{Path.GetFileName(file)}, {what}: {Lost(store, Synced)}");
        }
        catch (StateStoreDamagedException e)
        {
            Assert.Contains(copy, e.Message, StringComparison.Ordinal);
        }

        Directory.Delete(copy, recursive: true);
    }

    private static string? Lost(RocksStateStore store, int count)
    {
        int[] lost = [.. Enumerable.Range(0, count).Where(i => !Value(i).AsSpan().SequenceEqual(store.Get([0, (byte)i])))];
        return lost.Length == 0 ? null : "batches lost: " + string.Join(' ', lost);
    }

    private string Copy(string from)
    {
        string to = Directory.CreateDirectory($"{_root}/{Guid.NewGuid():N}").FullName;
        foreach (string file in Directory.GetFiles(from))
        {
            File.Copy(file, to + "/" + Path.GetFileName(file));
        }

        return to;
    }
}
