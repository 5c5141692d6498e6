using System.Text;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// The node's store, used only while it has the object that identifies it as this cluster's (A8). Counts all requests. Calls throw
/// <see cref="IOException"/>. Thread-safe. Rules: docs/internals/archive.md.
/// </summary>
public sealed class ClusterStore(
    LocalNode self, ArchiveSettings settings, ClusterView cluster, DataDirectory directory, StoreNotes notes, ArchiveCounters counters)
    : IObjectListing, IDisposable
{
    /// <summary>How long a failed check stands, so that many partitions cause few requests.</summary>
    private const int RecheckMs = 500;

    /// <summary>Listings and deletions that the node has in flight.</summary>
    private const int CallsMax = 32;

    private readonly CancellationTokenSource _stop = new();
    private readonly Budget _calls = new(CallsMax);
    private readonly Lock _lock = new();
    private IObjectStore? _store;
    private Task<Guid>? _check;
    private long _checkedMs;
    private volatile StoreId? _id;
    private volatile StoreId? _recoveredId;

    public ArchiveKeys Keys => new(directory.Meta.ClusterId);

    internal StoreNotes Notes => notes;

    public ObjectPaging Paging => settings.Paging;

    /// <summary>Why the last check of the store failed; null if it passed, or there was none.</summary>
    public string? Problem { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>True if the store works, and the problem is only that the controller has not created the cluster's object.</summary>
    public bool AwaitsController => Problem is { } problem && problem == NotUsedYet;

    private string NotUsedYet =>
        $"{settings.Url} has nothing below {Keys.StoreIds}: the controller has not used it yet, or this node sees another store";

    private Guid? RecordedId => cluster.MetadataIfBootstrapped?.State.Archive.StoreId ?? _recoveredId?.Value;

    private IObjectStore Store => Volatile.Read(ref _store)!;

    /// <summary>Sets the id that the metadata names, for a recovery, during which the node has not opened its metadata log.</summary>
    internal void Expect(Guid id) => _recoveredId = new StoreId(id);

    /// <summary>Returns the store's id. Makes requests only at first, after a failure, and if the metadata names another.</summary>
    public async Task<Guid> Connect()
    {
        TaskCompletionSource<Guid>? started = null;
        Task<Guid> check;
        lock (_lock)
        {
            bool isStale = _check is null
                || (_check.IsCompletedSuccessfully ? _check.Result != (RecordedId ?? _check.Result)
                    : _check.IsCompleted && self.MonotonicMs - _checkedMs >= RecheckMs);
            started = isStale ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null;
            check = _check = started?.Task ?? _check!;
        }

        if (started is not null)
        {
            await Check(started);
        }

        return await check;
    }

    internal async Task Put(string key, ReadOnlyMemory<byte> content)
    {
        await Connect();
        await CheckMounted();
        await PutUnchecked(key, content);
        await CheckMounted();

        // The directory may have been unmounted only between the two checks, such as while this process was paused.
        if (Store.CanBeUnmounted)
        {
            await ReadUnchecked(key, 0, new byte[1]);
        }
    }

    /// <summary>Fills the destination from a position, or throws. A missing object throws <see cref="ObjectNotFoundException"/>.</summary>
    /// <returns>The number of bytes; fewer only if the object is shorter than it should be.</returns>
    internal async Task<int> Read(string key, long position, Memory<byte> destination)
    {
        await Connect();
        try
        {
            return await ReadUnchecked(key, position, destination);
        }
        catch (ObjectNotFoundException)
        {
            await CheckMounted();
            throw;
        }
    }

    /// <summary>An empty listing is trusted only from a store that still has the cluster's object.</summary>
    public Task List(string prefix, KeyRange range, Func<StoredObject, bool> take) => _calls.Run(async () =>
    {
        await Connect();
        await CheckMounted();
        await Count("list", Store.List(prefix, range, take, _stop.Token));
        await CheckMounted();
        return true;
    });

    internal Task Delete(string key) => _calls.Run(async () =>
    {
        await Connect();
        await Count("delete", Store.Delete(key, _stop.Token));
        return true;
    });

    /// <summary>Cancels all calls.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        lock (_lock)
        {
            _store?.Dispose();
        }
    }

    private async Task Check(TaskCompletionSource<Guid> result)
    {
        try
        {
            Guid id = await Identify();
            if (Store.CanBeUnmounted && settings.StoresBackups && notes.StoreId != id)
            {
                notes.NoteStoreId(id); // backups alone put no id into the metadata
            }

            if (_id?.Value != id || Problem is not null)
            {
                ArchiveLog.ArchiveConnected(self.Log, settings.Url);
            }

            _id = new StoreId(id);
            Problem = null;
            result.SetResult(id);
        }
        catch (Exception e)
        {
            Problem = e.Message;
            Volatile.Write(ref _checkedMs, self.MonotonicMs);
            result.SetException(e);
        }
    }

    /// <summary>Until the metadata names an id, any will do, and the controller creates one. The first that a record uses wins.</summary>
    private async Task<Guid> Identify()
    {
        Open();
        string prefix = Keys.StoreIds;
        Guid[] found =
        [
            .. (await Count("list", Store.List(prefix, _stop.Token)))
                .Select(stored => Guid.TryParseExact(stored.Key.AsSpan(prefix.Length), "N", out Guid id) ? id : (Guid?)null).OfType<Guid>(),
        ];
        if ((RecordedId ?? _id?.Value ?? notes.StoreId) is { } known)
        {
            return found.Contains(known) ? known : throw NotThisStore(known);
        }

        if (found.Length > 0)
        {
            return found[0];
        }

        if (!cluster.IsController || cluster.NotReady is not null)
        {
            throw new ArchiveException(NotUsedYet);
        }

        Guid created = self.Settings.NewId();
        await PutUnchecked(KeyOf(created), Encoding.UTF8.GetBytes($"The archive of LogBroker cluster {Keys.Cluster}. Do not delete.\n"));
        return created;
    }

    private void Open()
    {
        if (Volatile.Read(ref _store) is not null)
        {
            return;
        }

        IObjectStore opened = settings.OpenStore?.Invoke()
            ?? throw new ArchiveException($"node {self.Id} has no store; start it with the Archive:Url of the other nodes");
        lock (_lock)
        {
            _store = opened;
            if (_stop.IsCancellationRequested)
            {
                opened.Dispose();
            }
        }

        _stop.Token.ThrowIfCancellationRequested();
    }

    /// <summary>Throws if the directory is an empty mount point now.</summary>
    private async Task CheckMounted()
    {
        Guid id = _id!.Value;
        try
        {
            if (Store.CanBeUnmounted)
            {
                await ReadUnchecked(KeyOf(id), 0, new byte[1]);
            }
        }
        catch (ObjectNotFoundException)
        {
            lock (_lock)
            {
                if (_check?.IsCompletedSuccessfully == true)
                {
                    _check = null;
                }
            }

            throw NotThisStore(id);
        }
    }

    private string KeyOf(Guid id) => $"{Keys.StoreIds}{id:N}";

    private ArchiveException NotThisStore(Guid id) => new(
        $"{settings.Url} lacks {KeyOf(id)}, so it is not this cluster's archive: mount it, or give all nodes the same Archive:Url");

    private async Task PutUnchecked(string key, ReadOnlyMemory<byte> content)
    {
        await Count("put", Store.Put(key, content, _stop.Token));
        counters.Bytes.Add(content.Length, new KeyValuePair<string, object?>("operation", "put"));
    }

    private async Task<int> ReadUnchecked(string key, long position, Memory<byte> destination)
    {
        int bytes = await Count("get", Store.Read(key, position, destination, _stop.Token));
        counters.Bytes.Add(bytes, new KeyValuePair<string, object?>("operation", "get"));
        return bytes;
    }

    private async Task<T> Count<T>(string operation, Task<T> call)
    {
        await Count(operation, (Task)call);
        return await call;
    }

    private async Task Count(string operation, Task call)
    {
        try
        {
            await call;
        }
        finally
        {
            counters.Requests.Add(1, new("operation", operation), new("outcome", call.IsCompletedSuccessfully ? "ok" : "failed"));
        }
    }

    private sealed record StoreId(Guid Value);
}
