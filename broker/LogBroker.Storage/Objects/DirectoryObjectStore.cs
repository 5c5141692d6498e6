using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The settings of a <see cref="DirectoryObjectStore"/>. Immutable.</summary>
/// <param name="Path">The absolute path of the directory, without a trailing slash.</param>
public sealed record DirectoryStoreSettings(string Path)
{
    /// <summary>True to create the directory with the first object. Otherwise a missing one is an error: it may be unmounted.</summary>
    public bool CreatesDirectory { get; init; }

    /// <summary>The guard of the data disk, if the directory is on it. Objects then leave its headroom free.</summary>
    public DiskSpaceGuard? Headroom { get; init; }

    /// <summary>How long a call may make no progress.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The names that a listing holds in memory. It reads a directory with more of them several times.</summary>
    public int NamesMax { get; init; } = 32_768;
}

/// <summary>
/// Keeps each object in a file, at the path of its key. Several nodes may share the directory. An object is written to a hidden temporary
/// file, synced and renamed, so a failed sync costs only that file and need not end the process. Thread-safe.
/// </summary>
public sealed class DirectoryObjectStore(IDisk disk, DirectoryStoreSettings settings, TimeProvider time) : IObjectStore
{
    /// <summary>Followed by the file's creation time in milliseconds since 1970-01-01, '-', and a random id.</summary>
    private const string TemporaryPrefix = ".upload-";

    private const long TemporaryAgeMsMax = 30 * 60_000;

    /// <summary>Short syncs show progress, and do not hold up the logs' syncs on a shared disk.</summary>
    private const int SyncIntervalBytes = 8 * 1024 * 1024;

    /// <summary>Objects up to this size may use the headroom, because retention stores one before it frees any space.</summary>
    private const int MarkerBytesMax = 4096;

    private const int CreateAttemptsMax = 8;

    private readonly BlockingCalls _calls = new(settings.Path, settings.StallTimeout, time);

    public string Url => settings.Path;

    public bool CanBeUnmounted => true;

    public Task Put(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        Run("write", key, (call, path) => Write(call, path, content), cancellation);

    public Task<int> Read(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        Run("read", key, (call, path) =>
        {
            using IDiskFile file = OpenIfExists(path) ?? throw new ObjectNotFoundException(Url, key);
            int done = 0;
            for (int count = -1; count != 0 && done < destination.Length; done += count)
            {
                count = file.Read(position + done, call.Buffer.AsSpan(0, Math.Min(call.Buffer.Length, destination.Length - done)));
                call.Copy(call.Buffer.AsSpan(0, count), destination.Span[done..]);
            }

            return done;
        }, cancellation);

    public Task List(string prefix, KeyRange range, Func<StoredObject, bool> take, CancellationToken cancellation) =>
        Run("list", prefix.TrimEnd('/'), (call, path) => Collect(call, path, range, take), cancellation);

    public Task Delete(string key, CancellationToken cancellation) => Run("delete", key, (_, path) =>
    {
        RequireRoot();
        disk.DeleteFile(path);
        try
        {
            disk.SyncDirectory(ParentOf(path));
        }
        catch (DiskFailedException e) when (e.Errno == LinuxErrno.Enoent)
        {
            // The directory is gone, with all its files.
        }

        RemoveIfEmpty(ParentOf(path));
        return true;
    }, cancellation);

    public void Dispose() => _calls.Dispose();

    private static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOfAny(['/', Path.DirectorySeparatorChar]))];

    private Task<T> Run<T>(string verb, string key, Func<BlockingCall, string, T> work, CancellationToken cancellation) =>
        _calls.Run($"{verb} {key}", call =>
        {
            if (key.Split('/', '\\').Any(name => name.Length == 0 || name[0] == '.'))
            {
                throw new ObjectStoreException($"{Url}: the key {ShownValue.Of(key)} has an empty part, or one that begins with '.'");
            }

            try
            {
                return work(call, Url + "/" + key);
            }
            catch (DiskException e) when (e.Errno is LinuxErrno.Eacces or LinuxErrno.Eperm or LinuxErrno.Erofs)
            {
                throw new ObjectStoreException(
                    $"{Url}: cannot {verb} {key}: {e.Message}; let the broker's user read and write the directory "
                    + "(under systemd, add it to ReadWritePaths=)", e);
            }
        }, cancellation);

    private bool Write(BlockingCall call, string path, ReadOnlyMemory<byte> content)
    {
        RequireSpace(content.Length);
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        string temporary = string.Create(CultureInfo.InvariantCulture, $"{ParentOf(path)}/{TemporaryPrefix}{nowMs}-{Guid.NewGuid():N}");
        try
        {
            using (IDiskFile file = Create(temporary))
            {
                for (int at = 0; at < content.Length; at += call.Buffer.Length)
                {
                    int count = Math.Min(call.Buffer.Length, content.Length - at);
                    call.Copy(content.Span.Slice(at, count), call.Buffer);
                    file.Write(at, call.Buffer.AsSpan(0, count));
                    if ((at + count) % SyncIntervalBytes == 0)
                    {
                        file.SyncData();
                    }
                }

                file.Sync();
            }

            call.Step();
            disk.Rename(temporary, path);
        }
        catch (Exception e) when (e is DiskException or OperationCanceledException)
        {
            TryChange(() => disk.DeleteFile(temporary));
            throw;
        }

        // Existing directories too, because the process that created one may have died before it synced the name.
        int topLength = settings.CreatesDirectory ? ParentOf(Url).Length : Url.Length;
        for (string directory = path; directory.Length > topLength;)
        {
            call.Step();
            directory = ParentOf(directory);
            disk.SyncDirectory(directory);
        }

        return true;
    }

    private void RequireSpace(int bytes)
    {
        if (settings.Headroom is not { } guard || bytes <= MarkerBytesMax)
        {
            return;
        }

        var space = guard.Space;
        if (space.FreeBytes - bytes < guard.HeadroomBytes(space.TotalBytes))
        {
            throw new ObjectStoreException(
                $"{Url} is on the data disk, where another {bytes} bytes would use the space that Storage:DiskHeadroom keeps free; "
                + "free some space, shorten retention, or move the archive and set Archive:Url");
        }
    }

    /// <summary>Creates a file with its directories, which another thread or node may remove at any time while they are empty.</summary>
    private IDiskFile Create(string path)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                CreateDirectories(ParentOf(path));
                return disk.Open(path, DiskAccess.CreateNew);
            }
            catch (DiskFailedException e) when (e.Errno == LinuxErrno.Enoent && attempt < CreateAttemptsMax)
            {
                // The next attempt creates the directory again.
            }
        }
    }

    private void CreateDirectories(string directory)
    {
        if (disk.DirectoryExists(directory))
        {
            return;
        }

        if (directory == Url)
        {
            RequireRoot();
        }
        else
        {
            CreateDirectories(ParentOf(directory));
        }

        disk.CreateDirectory(directory);
    }

    private IDiskFile? OpenIfExists(string path)
    {
        try
        {
            return disk.Open(path, DiskAccess.ReadOnly);
        }
        catch (DiskFailedException e) when (e.Errno == LinuxErrno.Enoent)
        {
            RequireRoot();
            return null;
        }
    }

    /// <summary>Lists a directory and those below it. Returns false once <paramref name="take"/> has.</summary>
    private bool Collect(BlockingCall call, string directory, KeyRange range, Func<StoredObject, bool> take)
    {
        string after = "";
        while (ListIfExists(directory, _ => NextNames(call, directory, range, after)) is { } names)
        {
            foreach (string name in names)
            {
                call.Step();
                if (!CollectEntry(call, directory, name, range, take))
                {
                    return false;
                }
            }

            if (names.Length < settings.NamesMax)
            {
                // A directory with a subdirectory or a temporary file may be empty by now.
                if (after.Length == 0 && Array.TrueForAll(names, name => name.EndsWith('/') || IsOldTemporary(name)))
                {
                    RemoveIfEmpty(directory);
                }

                break;
            }

            after = names[^1];
        }

        return true;
    }

    private bool CollectEntry(BlockingCall call, string directory, string name, KeyRange range, Func<StoredObject, bool> take)
    {
        string path = directory + "/" + name.TrimEnd('/');
        if (IsOldTemporary(name))
        {
            TryChange(() => disk.DeleteFile(path));
            return true;
        }

        if (VolumeEntry.IsKnown(name.TrimEnd('/')))
        {
            return true;
        }

        if (name.EndsWith('/'))
        {
            return Collect(call, path, range, take);
        }

        using IDiskFile? file = OpenIfExists(path);
        return file is null || take(new StoredObject(path[(Url.Length + 1)..], file.Length));
    }

    /// <summary>
    /// Returns the lowest names after one that may have keys in a range, in order. A directory's name ends with '/', so that it sorts as
    /// its keys do.
    /// </summary>
    private string[] NextNames(BlockingCall call, string directory, KeyRange range, string after)
    {
        string prefix = directory[(Url.Length + 1)..] + "/";
        string? Within(string? bound) => bound?.StartsWith(prefix, StringComparison.Ordinal) == true ? bound[prefix.Length..] : null;
        var names = new KeyRange(Within(range.After), Within(range.Last));
        var lowest = new PriorityQueue<string, string>(Comparer<string>.Create(static (a, b) => string.CompareOrdinal(b, a)));
        disk.Scan(directory, entry =>
        {
            call.Step();
            string name = entry.IsDirectory ? entry.Name + "/" : entry.Name;
            bool isInRange = names.Has(name) || (entry.IsDirectory && names.After?.StartsWith(name, StringComparison.Ordinal) == true);
            if (!isInRange || string.CompareOrdinal(name, after) <= 0)
            {
                return;
            }

            if (lowest.Count < settings.NamesMax)
            {
                lowest.Enqueue(name, name);
            }
            else
            {
                lowest.EnqueueDequeue(name, name);
            }
        });
        return [.. lowest.UnorderedItems.Select(item => item.Element).Order(StringComparer.Ordinal)];
    }

    /// <summary>
    /// Null only if the parent's listing lacks the directory. <see cref="IDisk.DirectoryExists"/> is also false after an I/O error, which
    /// must not look like an empty archive.
    /// </summary>
    private T? ListIfExists<T>(string directory, Func<string, T> list)
        where T : class
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return list(directory);
            }
            catch (DiskReadException)
            {
                if (directory == Url)
                {
                    RequireRoot();
                }

                string name = directory[ParentOf(directory).Length..].TrimStart('/', '\\');
                var siblings = directory == Url ? disk.List(ParentOf(Url)) : ListIfExists(ParentOf(directory), disk.List);
                if (siblings?.Any(e => e.Name == name) != true)
                {
                    return null;
                }

                if (attempt == CreateAttemptsMax)
                {
                    throw;
                }
            }
        }
    }

    private bool IsOldTemporary(string name) => name.StartsWith(TemporaryPrefix, StringComparison.Ordinal)
        && long.TryParse(name.Split('-')[1], NumberStyles.None, CultureInfo.InvariantCulture, out long createdMs)
        && time.GetUtcNow().ToUnixTimeMilliseconds() - createdMs > TemporaryAgeMsMax;

    /// <summary>Removes a directory, and then its parents below the root, for as long as they are empty.</summary>
    private void RemoveIfEmpty(string directory)
    {
        while (directory.Length > Url.Length && TryChange(() => disk.DeleteDirectory(directory)))
        {
            directory = ParentOf(directory);
        }
    }

    /// <summary>Makes a change whose failure is harmless, because a later listing tries again.</summary>
    private static bool TryChange(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (DiskException)
        {
            return false;
        }
    }

    private void RequireRoot()
    {
        if (!settings.CreatesDirectory && !disk.DirectoryExists(Url))
        {
            throw new ObjectStoreException(
                $"the directory {Url} does not exist, or the broker's user cannot reach it; create or mount it, or correct Archive:Url");
        }
    }
}
