using System.Runtime.Versioning;

namespace LogBroker.Storage;

/// <summary>
/// Owns the descriptor of an flock. Closing it would not release the lock while a copy is open, and a child process has copies of all
/// descriptors until its exec. Thread-safe.
/// </summary>
[SupportedOSPlatform("linux")]
internal sealed class OsFileLock(int handle) : IDisposable
{
    private int _handle = handle;

    public void Dispose()
    {
        int open = Interlocked.Exchange(ref _handle, -1);
        if (open >= 0)
        {
            _ = Posix.FLock(open, Posix.LockRelease);
            _ = Posix.Close(open);
        }
    }
}
