using LogBroker.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Storage.Tests.ObjectStores;

/// <summary>The directory store through crashes, failed syncs, a hanging mount, and beside other nodes.</summary>
public sealed class DirectoryFaultTests
{
    private static readonly DirectoryStoreSettings Default = new("/archive") { CreatesDirectory = true };

    private readonly FakeTimeProvider _time = new();
    private readonly SimDisk _disk = new(new SimMachine());

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>The process is killed at each I/O, the next one repeats the put, and then the machine loses power.</summary>
    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public async Task After_a_crash_at_any_step_an_object_is_whole_or_absent_and_a_stored_one_stays(LossMode mode)
    {
        byte[] content = [.. Enumerable.Range(0, 300_000).Select(n => (byte)(n | 1))];
        for (int step = 1, crashes = 1; crashes > 0; step++)
        {
            var disk = new SimDisk(new SimMachine { CrashAt = step });
            using var store = new DirectoryObjectStore(disk, Default, _time);
            crashes = await Record.ExceptionAsync(() => store.Put("c/t/a", content, Cancellation)) is null ? 0 : 1;
            disk.Machine.Restart(mode, new Random(step));
            IReadOnlyList<StoredObject> found = await store.List("c/", Cancellation);
            Assert.InRange(found.Count, 1 - crashes, 1);
            Assert.All(found, o => Assert.Equal(content, disk.ReadAll("/archive/" + o.Key)));

            await store.Put("c/t/b", content, Cancellation);
            disk.Machine.Restart(LossMode.LoseUnsynced, new Random(step));
            Assert.Equal(content, disk.ReadAll("/archive/c/t/b"));
        }
    }

    [Fact]
    public async Task A_failed_sync_stores_nothing_and_the_next_put_works()
    {
        using var store = new DirectoryObjectStore(_disk, Default, _time);
        _disk.Fault = (operation, path) => operation is "fsync" or "fdatasync" ? new DiskFailedException(operation, path, 5, "lost") : null;
        await AssertFailsAsync(store.Put("c/a", new byte[9], Cancellation), "/archive: cannot write c/a: ");
        Assert.Empty(_disk.AllFiles);

        _disk.Fault = null;
        await store.Put("c/a", new byte[9], Cancellation);
        Assert.Equal(["/archive/c/a"], _disk.AllFiles);
    }

    [Fact]
    public async Task A_configured_directory_that_does_not_exist_is_named_and_not_created()
    {
        using var store = new DirectoryObjectStore(_disk, new("/mnt"), _time);
        Task[] calls =
        [
            store.Put("c/a", new byte[1], Cancellation), store.Read("c/a", 0, new byte[1], Cancellation),
            store.List("c/t/", Cancellation), store.Delete("c/a", Cancellation),
        ];

        await Assert.AllAsync(calls, call => AssertFailsAsync(call, "the directory /mnt does not exist"));
        Assert.Empty(_disk.List("/"));
    }

    [Fact]
    public async Task The_default_directory_appears_with_the_first_object_and_leaves_the_headroom_to_markers()
    {
        _disk.TotalBytes = 4 << 20;
        using var store = new DirectoryObjectStore(_disk, Default with { Headroom = new DiskSpaceGuard(_disk, "/", 4 << 20) }, _time);
        Assert.Empty(await store.List("c/", Cancellation));
        await AssertFailsAsync(store.Put("c/a", new byte[100_000], Cancellation), "Storage:DiskHeadroom");
        Assert.Empty(_disk.List("/"));

        await store.Put("c/start-5", default, Cancellation);
        Assert.Equal(["/archive/c/start-5"], _disk.AllFiles);
    }

    [Fact]
    public async Task A_listing_hides_temporary_files_and_later_removes_them_with_their_directories()
    {
        using var store = new DirectoryObjectStore(_disk, Default, _time);
        _disk.Fault = (operation, path) => operation is "rename" or "unlink" ? new DiskFailedException(operation, path, 5, "lost") : null;
        await AssertFailsAsync(store.Put("c/t/0/a", new byte[1], Cancellation), "cannot write");
        _disk.Fault = null;

        Assert.Empty(await store.List("c/", Cancellation));
        Assert.Single(_disk.AllFiles);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Empty(await store.List("c/", Cancellation));
        Assert.Empty(_disk.List("/archive"));
    }

    [Theory]
    [InlineData("../meta.json")]
    [InlineData("c//a")]
    [InlineData("c/.upload-1-a")]
    public async Task A_key_cannot_escape_the_directory_or_name_a_hidden_file(string key)
    {
        using var store = new DirectoryObjectStore(_disk, Default, _time);
        await AssertFailsAsync(store.Put(key, new byte[1], Cancellation), "has an empty part, or one that begins with '.'");
        Assert.Empty(_disk.List("/"));
    }

    [Fact]
    public async Task Calls_into_a_hanging_mount_end_at_the_deadline_and_do_not_touch_the_callers_memory()
    {
        using var store = new DirectoryObjectStore(_disk, Default, _time);
        await store.Put("c/a", "text"u8.ToArray(), Cancellation);
        var mounted = new TaskCompletionSource();
        int hanging = 0;
        _disk.Fault = (_, _) =>
        {
            Interlocked.Increment(ref hanging);
            mounted.Task.Wait();
            return null;
        };
        var destination = new byte[4];
        Task[] reads = [.. Enumerable.Range(0, 20).Select(_ => store.Read("c/a", 0, destination, Cancellation))];
        await Wait.UntilAsync(() => Volatile.Read(ref hanging) > 0);
        await Wait.UntilAsync(() =>
        {
            _time.Advance(Default.StallTimeout);
            return reads.All(read => read.IsCompleted);
        });
        await Assert.AllAsync(reads, read => AssertFailsAsync(read, "has not responded for 1m"));

        mounted.SetResult();
        Assert.Equal(4, await store.Read("c/a", 0, new byte[4], Cancellation));
        await Wait.UntilAsync(() => _disk.OpenFiles == 0);
        Assert.Equal(new byte[4], destination);
    }

    [Fact]
    public async Task Nodes_share_a_directory_although_each_removes_empty_subdirectories()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        DirectoryInfo directory = Directory.CreateTempSubdirectory("logbroker-objects-");
        await Task.WhenAll(Enumerable.Range(1, 3).Select(async node =>
        {
            using var store = new DirectoryObjectStore(new OsDisk(), new(directory.FullName), TimeProvider.System);
            for (int i = 0; i < 30; i++)
            {
                string key = $"c/t/0/{node}-{i}";
                await store.Put(key, new byte[1], Cancellation);
                Assert.Contains(new StoredObject(key, 1), await store.List("c/", Cancellation));
                await store.Delete(key, Cancellation);
                await store.List("c/t/0/", Cancellation);
            }
        }));

        Assert.Empty(directory.GetFiles("*", SearchOption.AllDirectories));
        directory.Delete(recursive: true);
    }

    private static async Task AssertFailsAsync(Task call, string expected)
    {
        string message = (await Assert.ThrowsAsync<ObjectStoreException>(() => call)).Message;
        Assert.True(message.Contains(expected, StringComparison.Ordinal), message);
    }
}
