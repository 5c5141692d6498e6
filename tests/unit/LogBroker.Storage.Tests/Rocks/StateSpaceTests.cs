using System.Diagnostics;

namespace LogBroker.Storage.Tests;

/// <summary>
/// Fault 11 for the state store, on a small disk that another file fills. RocksDB aborts the process if it finds the disk full twice.
/// Needs root, to mount.
/// </summary>
public sealed class StateSpaceTests : IDisposable
{
    /// <summary>
    /// Enough to exceed the space that the store frees when it reopens: 4 MiB of its MANIFEST, and the rest of its log.
    /// </summary>
    private const int Batches = 1000;

    private readonly string _root;
    private readonly bool _isMounted;

    public StateSpaceTests()
    {
        Platform.RequireLinux("it mounts a tmpfs");
        _root = Directory.CreateTempSubdirectory("logbroker-room-").FullName;
        _isMounted = Environment.IsPrivilegedProcess && Run("mount", "-t", "tmpfs", "-o", "size=32m", "tmpfs", _root);
        if (!_isMounted)
        {
            Assert.Skip("mounting a tmpfs needs root");
        }
    }

    [Fact]
    [Guarantee("Overload does not stop a broker")]
    public async Task Fault11_a_write_on_a_full_disk_waits_and_resumes_when_space_is_free()
    {
        using (RocksStateStore store = RocksStateStore.Open(_root + "/state"))
        {
            store.Write(new StateBatch().Put([0], [1]), sync: true);
            Fill();
            long written = 0;
            Task writing = Task.Run(() =>
            {
                for (int i = 0; i < Batches; i++)
                {
                    var value = new byte[10_000];
                    new Random(i).NextBytes(value); // incompressible
                    store.Write(new StateBatch().Put([1, (byte)i, (byte)(i >> 8)], value), sync: i % 3 == 0);
                    Interlocked.Increment(ref written);
                }
            });
            await WaitUntilUnchangedAsync(() => Interlocked.Read(ref written));
            Assert.False(writing.IsCompleted, writing.Exception?.ToString() ?? "the disk had room for all");
            File.Delete(_root + "/others");
            await writing.WaitAsync(TimeSpan.FromSeconds(30));
        }

        using RocksStateStore again = RocksStateStore.Open(_root + "/state");
        Assert.Equal(Batches, again.Scan([1]).Count);
        Assert.NotNull(again.Get([0]));
    }

    [Fact]
    public async Task Fault11_a_full_disk_is_written_to_until_the_preallocated_log_is_used_up()
    {
        Assert.True(Run("mount", "-o", "remount,size=256m", _root)); // the log gets 8 MiB
        using RocksStateStore store = RocksStateStore.Open(_root + "/state");
        store.Write(new StateBatch().Put([0], [1]), sync: true);
        Fill();

        Task writing = Task.Run(() =>
        {
            for (int i = 0; i < 700; i++)
            {
                store.Write(new StateBatch().Put([1], new byte[10_000]), sync: true);
            }
        });

        await writing.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Empty(Directory.GetFiles(_root + "/state", "*.sst"));
    }

    [Fact]
    public void Fault11_opening_the_store_on_a_full_disk_throws_DiskFullException()
    {
        using (RocksStateStore store = RocksStateStore.Open(_root + "/state"))
        {
            store.Write(new StateBatch().Put([0], new byte[100_000]), sync: true);
        }

        Fill();
        Assert.Throws<DiskFullException>(() => RocksStateStore.Open(_root + "/state"));
        File.Delete(_root + "/others");
        using RocksStateStore again = RocksStateStore.Open(_root + "/state");
        Assert.NotNull(again.Get([0]));
    }

    public void Dispose()
    {
        if (_isMounted)
        {
            Assert.True(Run("umount", "-l", _root));
        }

        Directory.Delete(_root);
    }

    /// <summary>Waits until a number stays unchanged for longer than the store's interval between checks for free space.</summary>
    private static async Task WaitUntilUnchangedAsync(Func<long> number)
    {
        long before = -1;
        while (number() is var now && now != before)
        {
            before = now;
            await Task.Delay(300); // because the store checks for free space in real time
        }
    }

    private void Fill()
    {
        using FileStream others = File.Create(_root + "/others", bufferSize: 1);
        var block = new byte[4096];
        try
        {
            while (true)
            {
                others.Write(block);
            }
        }
        catch (IOException)
        {
            // The disk is full.
        }
    }

    private static bool Run(string program, params string[] arguments) =>
        ProgramRun.Capture(new ProcessStartInfo(program, arguments)).ExitCode == 0;
}
