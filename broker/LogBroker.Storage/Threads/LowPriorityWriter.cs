using System.Runtime.ExceptionServices;

namespace LogBroker.Storage;

/// <summary>
/// Copies one thread's large appends into the page cache at a low CPU priority, while that thread waits. On busy cores, small writes then
/// go first. The owner cannot lower its own priority, because it could not raise it again, and pool threads that it starts would inherit
/// it. Used only by the thread that created it.
/// </summary>
public sealed class LowPriorityWriter : IDisposable
{
    [ThreadStatic]
    private static LowPriorityWriter? _current;

    private readonly AutoResetEvent _requested = new(false);
    private readonly AutoResetEvent _done = new(false);
    private Thread? _thread;
    private Action? _write; // null asks the thread to end
    private ExceptionDispatchInfo? _failure;

    public LowPriorityWriter() => _current = this;

    /// <summary>The calling thread's writer, if it has one.</summary>
    internal static LowPriorityWriter? Current => _current;

    /// <summary>Writes and fails as the file's own method does.</summary>
    internal void Write(IDiskFile file, long at, ReadOnlyMemory<byte>[] parts)
    {
        if (_thread is null)
        {
            _thread = new Thread(Serve) { IsBackground = true, Name = "bulk-writes" };
            _thread.Start();
        }

        _failure = null;
        _write = () => file.Write(at, parts);
        _requested.Set();
        _done.WaitOne();
        _write = null;
        _failure?.Throw();
    }

    public void Dispose()
    {
        _current = null;
        _requested.Set();
        _thread?.Join();
        _requested.Dispose();
        _done.Dispose();
    }

    private void Serve()
    {
        HostSystem.LowerThreadPriority();
        while (_requested.WaitOne() && _write is { } write)
        {
            try
            {
                write();
            }
            catch (Exception e)
            {
                _failure = ExceptionDispatchInfo.Capture(e);
            }

            _done.Set();
        }
    }
}
