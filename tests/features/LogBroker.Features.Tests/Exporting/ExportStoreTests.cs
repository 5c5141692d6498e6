using LogBroker.Export;
using LogBroker.Export.Files;
using LogBroker.Export.Running;
using LogBroker.Export.Stores;

namespace LogBroker.Features.Tests;

/// <summary>An export into stores that misbehave.</summary>
public sealed class ExportStoreTests(DecodingBroker broker) : IClassFixture<DecodingBroker>, IDisposable
{
    private const int Records = 200;

    private readonly ExportedDirectory _files = new();
    private readonly string _topic = $"t{Guid.NewGuid():N}";

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_store_that_creates_a_file_twice_is_refused_and_left_empty()
    {
        await CreateAsync();
        var refusal = await Assert.ThrowsAsync<ExportException>(() => ExportAsync(async (name, create) => await create() || true));

        Assert.Contains("ignores If-None-Match", refusal.Message);
        Assert.Empty(Directory.GetFiles(_files.Path));
    }

    [Fact]
    public async Task A_name_that_its_own_retried_write_has_taken_costs_no_record()
    {
        await CreateAsync();
        await ExportAsync(async (name, create) => await create() && await create());

        Assert.Equal(Enumerable.Range(0, Records).Select(n => (long)n), _files.Offsets);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_failed_write_no_later_file_is_stored_and_the_next_run_goes_on(bool isStoredAnyway)
    {
        await CreateAsync();
        int files = 0;
        await Assert.ThrowsAsync<IOException>(() => ExportAsync(async (name, create) =>
        {
            if (name == StartFile.Name || ++files != 3)
            {
                return await create();
            }

            await (isStoredAnyway ? create() : Task.CompletedTask);
            throw new IOException("no space left on the disk");
        }));
        Assert.Equal(isStoredAnyway ? 3 : 2, _files.Files.Length);

        await ExportAsync((name, create) => create());
        Assert.Equal(Enumerable.Range(0, Records).Select(n => (long)n), _files.Offsets);
    }

    [Fact]
    public async Task A_directory_loses_only_the_old_temporary_files_of_killed_runs()
    {
        await CreateAsync();
        Directory.CreateDirectory(Path.Combine(_files.Path, "empty"));
        foreach (string name in new[] { ".logbroker-export-old", ".logbroker-export-new", "1-notes.txt" })
        {
            File.WriteAllText(Path.Combine(_files.Path, name), "");
            File.SetLastWriteTimeUtc(Path.Combine(_files.Path, name), DateTime.UtcNow.AddDays(name.EndsWith('w') ? 0 : -1));
        }

        await ExportAsync((name, create) => create());

        Assert.Equal(
            [".logbroker-export-new", "1-notes.txt", "_export.json", "empty"],
            Directory.GetFileSystemEntries(_files.Path).Except(_files.Files).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    private async Task CreateAsync()
    {
        await broker.RunAsync($"topic create {_topic} --partitions 1");
        await broker.RunAsync($"produce {_topic}", string.Concat(Enumerable.Repeat("record\n", Records)));
    }

    private async Task ExportAsync(Func<string, Func<Task<bool>>, Task<bool>> create)
    {
        using var store = new FaultyStore(new DirectoryStore(_files.Path, TimeProvider.System), create);
        var options = new ExportOptions(_topic, FileBytes: 1024, TimeSpan.FromHours(1), false, false, null, RawParts.None);
        await ExportRun.RunAsync(broker.Client, store, options, new Unobserved(), TimeProvider.System, CancellationToken.None);
    }

    private sealed class FaultyStore(IExportStore store, Func<string, Func<Task<bool>>, Task<bool>> create) : IExportStore
    {
        public string Url => store.Url;

        public Task<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct) =>
            create(name, () => store.TryCreateAsync(name, content, ct));

        public Task<long?> SizeOfAsync(string name, CancellationToken ct) => store.SizeOfAsync(name, ct);

        public Task<byte[]> ReadAsync(string name, long position, int count, CancellationToken ct) =>
            store.ReadAsync(name, position, count, ct);

        public Task ListAsync(Action<string, long> take, CancellationToken ct) => store.ListAsync(take, ct);

        public Task DeleteAsync(string name, CancellationToken ct) => store.DeleteAsync(name, ct);

        public void Dispose() => store.Dispose();
    }

    private sealed class Unobserved : IExportObserver
    {
        public void OnStart(long offsets)
        {
        }

        public void OnProgress(long offsets)
        {
        }

        public void OnFile(int records, long bytes)
        {
        }

        public void OnUndecoded(UndecodedRecords records) => Assert.Fail(records.FirstReason);

        public void OnGap(int partition, long firstOffset, long nextOffset) => Assert.Fail($"a gap at {firstOffset}");

        public void OnCommitFailed(string reason) => Assert.Fail(reason);
    }
}
