using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Faults 42 and 43: a broker on file systems that lack a feature, or report impossible numbers.</summary>
public sealed class FileSystemTests : IDisposable
{
    /// <summary>Changes the results of system calls while a file with the fault's name exists in the directory FAULTS.</summary>
    private const string Shim = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <errno.h>
        #include <fcntl.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <sys/stat.h>
        #include <sys/statvfs.h>
        #include <sys/vfs.h>
        #include <unistd.h>

        #define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

        static int has(const char *fault) {
            char path[4096];
            snprintf(path, sizeof path, "%s/%s", getenv("FAULTS"), fault);
            int saved = errno, found = access(path, F_OK) == 0;
            errno = saved;
            return found;
        }

        static int unsupported(void) { errno = EOPNOTSUPP; return -1; }

        #define SPACE(name) int name(const char *path, struct name *status) { \
            if (has("unsupported")) return unsupported(); \
            int result = REAL(name)(path, status); \
            if (has("negative-space")) status->f_bavail = status->f_bfree = -32; \
            return result; \
        }
        SPACE(statfs) SPACE(statfs64) SPACE(statvfs) SPACE(statvfs64)

        off_t lseek(int file, off_t at, int whence) {
            if (whence == SEEK_DATA && has("unsupported")) return unsupported();
            if (whence == SEEK_DATA && has("hidden-holes")) {
                if (at < REAL(lseek)(file, 0, SEEK_END)) return at;
                errno = ENXIO;
                return -1;
            }
            return REAL(lseek)(file, at, whence);
        }

        int statx(int directory, const char *path, int flags, unsigned mask, struct statx *status) {
            int result = REAL(statx)(directory, path, flags, mask, status);
            if (has("allocated-holes")) status->stx_blocks = (status->stx_size + 511) / 512;
            return result;
        }

        int sync_file_range(int file, off64_t at, off64_t bytes, unsigned flags) {
            int waits = flags & SYNC_FILE_RANGE_WAIT_AFTER;
            if (waits) fputs("shim: write-back\n", stderr);
            if (has("unsupported") || (waits && has("failed-write-back"))) return unsupported();
            return REAL(sync_file_range)(file, at, bytes, flags);
        }
        """;

    private readonly TestDirectory _directory = new();
    private string? _library;

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("auto")]
    [InlineData("portable")]
    public async Task Fault42_negative_free_space_counts_as_a_full_disk_while_it_lasts(string disk)
    {
        await using var server = await StartAsync("--storage:disk", disk);
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("orders");

        Inject("negative-space");
        using var http = new HttpClient();
        Assert.Matches(@"(?m)^logbroker_disk_free_bytes\S* 0$", await http.GetStringAsync(server.HttpUri("/metrics")));
        var batch = new ProduceBatch { Topic = "orders", Records = TestClient.Batch("refused") };
        Assert.Equal("DISK_FULL", (await client.ProduceRefusedAsync(batch)).Reason);

        File.Delete(_directory.File("negative-space"));
        Assert.Equal(0, (await client.ProduceAsync("orders", 0, "taken")).Receipt.BaseOffset);
    }

    [Fact]
    public async Task Fault42_the_broker_works_without_unsupported_system_calls()
    {
        Inject("unsupported");
        await using var server = await StartAsync();
        await WriteUntilWriteBackAsync(server);
        Assert.Equal(0, await server.StopAsync());
    }

    /// <summary>A write-back consumes the error of a failed write, so the next fsync would succeed.</summary>
    [Fact]
    public async Task Fault9_a_write_that_the_device_does_not_support_ends_the_process()
    {
        Inject("failed-write-back");
        await using var server = await StartAsync();
        await Assert.ThrowsAsync<RpcException>(() => WriteUntilWriteBackAsync(server));
        Assert.Equal(74, await server.WaitForExitAsync(TestClient.CallTime));
    }

    [Theory]
    [InlineData("none", 1L << 30)]
    [InlineData("hidden-holes", 4096)]
    [InlineData("allocated-holes", 4096)]
    public async Task Fault43_a_segment_is_preallocated_only_where_holes_cost_nothing(string fault, long segmentBytesMax)
    {
        Inject(fault);
        for (int offset = 0; offset < 2; offset++)
        {
            await using var server = await StartAsync();
            await using var client = new TestClient(server);
            if (offset == 0)
            {
                await client.CreateTopicAsync("orders");
            }

            Assert.Equal(offset, (await client.ProduceAsync("orders", 0, "kept")).Receipt.BaseOffset);
            for (long read = 0; read <= offset; read++)
            {
                Assert.Equal((read, "kept"), TestClient.Records((await client.FetchAsync("orders", 0, read)).Batches)[0]);
            }

            // Another thread writes the log, and this event follows the one about holes.
            await server.WaitForErrorAsync(line => line.Contains("[1002]", StringComparison.Ordinal), TestClient.CallTime);
            await server.KillAsync();

            string topic = Assert.Single(Directory.GetDirectories(server.DataDirectory + "/topics", "orders~*"));
            long length = new FileInfo(Assert.Single(Directory.GetFiles(topic + "/0", "*.log"))).Length;
            Assert.InRange(length, fault == "none" ? segmentBytesMax : 1, segmentBytesMax);
            Assert.Equal(fault != "none", server.ErrorLines.Any(line => line.Contains("[3039]", StringComparison.Ordinal)));
        }
    }

    /// <summary>Large appends are written back in pieces only soon after small ones.</summary>
    private static async Task WriteUntilWriteBackAsync(ServerProcess server)
    {
        await using var client = new TestClient(server);
        await client.CreateTopicAsync("orders", partitions: 2);
        string large = new('x', 900_000);
        async Task WriteAsync()
        {
            Assert.NotNull((await client.ProduceAsync("orders", 1, "small")).Receipt);
            Assert.NotNull((await client.ProduceAsync("orders", 0, large)).Receipt);
        }

        await Wait.UntilAsync(async () =>
        {
            await WriteAsync();
            return server.ErrorLines.Contains("shim: write-back");
        });
        await WriteAsync();
    }

    private void Inject(string fault) => File.WriteAllText(_directory.File(fault), "");

    private async Task<ServerProcess> StartAsync(params string[] arguments)
    {
        _library ??= await Tools.CompileLibraryAsync(_directory, Shim);
        Dictionary<string, string> environment = new()
        {
            ["LD_PRELOAD"] = _library,
            ["LOGBROKER_LIBC"] = "preload",
            ["FAULTS"] = _directory.Path,
        };
        return await ServerProcess.StartAsync(_directory.File("data"), arguments, environment);
    }
}
