using System.Runtime.InteropServices;
using LogBroker.Storage;

namespace LogBroker.Export.Stores;

/// <summary>
/// A directory, which is created with its first file. A file is written under a hidden name and synced, and then gets its own name by a
/// call that cannot replace another. Other files and subdirectories are left alone.
/// </summary>
/// <param name="path">The absolute path.</param>
/// <param name="time">Tells the age of the hidden files that killed runs have left.</param>
internal sealed partial class DirectoryStore(string path, TimeProvider time) : IExportStore
{
    private const string TemporaryPrefix = ".logbroker-export-";

    // The same on Linux and macOS.
    private const int Eperm = 1;
    private const int Eexist = 17;

    private static readonly TimeSpan TemporaryAgeMax = TimeSpan.FromHours(1);

    private readonly IDisk _disk = HostSystem.Disk;

    public string Url => path;

    public Task<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct) => Run($"write {name}", () =>
    {
        CreateDirectory(path);
        string temporary = PathOf(TemporaryPrefix + Guid.NewGuid().ToString("N"));

        // Not created by the disk, which would hide the file from other users whatever the umask is.
        File.OpenHandle(temporary, FileMode.CreateNew, FileAccess.Write).Dispose();
        try
        {
            using (IDiskFile file = _disk.Open(temporary, DiskAccess.ReadWrite))
            {
                file.Write(0, content.Span);
                file.Sync();
            }

            bool isCreated = TryGiveName(temporary, PathOf(name));
            _disk.SyncDirectory(path);
            return isCreated;
        }
        finally
        {
            File.Delete(temporary);
        }
    }, ct);

    public Task<long?> SizeOfAsync(string name, CancellationToken ct) =>
        Run($"read {name}", () => new FileInfo(PathOf(name)) is { Exists: true } file ? file.Length : (long?)null, ct);

    public Task<byte[]> ReadAsync(string name, long position, int count, CancellationToken ct) => Run($"read {name}", () =>
    {
        using FileStream file = File.OpenRead(PathOf(name));
        byte[] bytes = new byte[count];
        file.Position = position;
        file.ReadExactly(bytes);
        return bytes;
    }, ct);

    public Task ListAsync(Action<string, long> take, CancellationToken ct) => Run("list its files", () =>
    {
        foreach (FileInfo file in Directory.Exists(path) ? new DirectoryInfo(path).EnumerateFiles() : [])
        {
            if (char.IsAsciiDigit(file.Name[0]) && file.Exists)
            {
                take(file.Name, file.Length);
            }
            else if (file.Name.StartsWith(TemporaryPrefix, StringComparison.Ordinal) && file.Exists
                && time.GetUtcNow() - file.LastWriteTimeUtc > TemporaryAgeMax)
            {
                file.Delete();
            }
        }

        return true;
    }, ct);

    public Task DeleteAsync(string name, CancellationToken ct) => Run($"delete {name}", () =>
    {
        File.Delete(PathOf(name));
        return true;
    }, ct);

    public void Dispose()
    {
    }

    /// <summary>Only on Windows does <see cref="File.Move(string, string)"/> check the name and take it in one step.</summary>
    private static bool TryGiveName(string temporary, string name)
    {
        if (OperatingSystem.IsWindows())
        {
            try
            {
                File.Move(temporary, name);
                return true;
            }
            catch (IOException) when (File.Exists(name))
            {
                return false;
            }
        }

        return Link(temporary, name) == 0 || Marshal.GetLastPInvokeError() switch
        {
            Eexist => false,
            Eperm => throw new IOException("its file system has no hard links, which keep two runs apart; export to another one"),
            _ => throw new IOException($"link: {Marshal.GetLastPInvokeErrorMessage()}"),
        };
    }

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string existing, string name);

    private string PathOf(string name) => Path.Combine(path, name);

    private void CreateDirectory(string directory)
    {
        if (!Directory.Exists(directory) && Path.GetDirectoryName(directory) is { } parent)
        {
            CreateDirectory(parent);
            Directory.CreateDirectory(directory);
            _disk.SyncDirectory(parent);
        }
    }

    private Task<T> Run<T>(string what, Func<T> work, CancellationToken ct) => Task.Run(() =>
    {
        try
        {
            return work();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"{path}: cannot {what}: {e.Message}", e);
        }
    }, ct);
}
