using System.Diagnostics.CodeAnalysis;
using LogBroker.Protocol;

namespace LogBroker.Server.Peers;

/// <summary>
/// The send queue of one stream. Log entries and the state of work queues have a lower priority, so that a vote does not wait for
/// megabytes; message order carries no meaning. Any thread may add, without blocking; one thread takes. <see cref="Close"/> releases queued
/// frames, and later ones are released immediately.
/// </summary>
internal sealed class PeerOutbox(int messagesMax)
{
    // All guarded by the lock.
    private readonly Lock _lock = new();
    private readonly Queue<PeerFrame> _control = new();
    private readonly Queue<PeerFrame> _entries = new();
    private TaskCompletionSource? _waiter;
    private bool _isClosed;
    private long _entryBytes;

    /// <summary>Bytes of log entries queued and not yet written.</summary>
    public long EntryBytes => Interlocked.Read(ref _entryBytes);

    /// <summary>Adds a frame and takes ownership of it. False when the queue is full: the link must be closed.</summary>
    public bool TryAdd(PeerFrame frame)
    {
        int bytes = frame.EntryBytes;
        TaskCompletionSource? waiter = null;
        bool isAdded = false;
        bool isClosed;
        lock (_lock)
        {
            isClosed = _isClosed;
            if (!isClosed && _control.Count + _entries.Count < messagesMax)
            {
                isAdded = true;
                _entryBytes += bytes;
                (bytes > 0 || frame.Kind is PeerFrameKind.Queue or PeerFrameKind.Registry ? _entries : _control).Enqueue(frame);
                waiter = _waiter;
                _waiter = null;
            }
        }

        waiter?.SetResult();
        if (!isAdded)
        {
            frame.Release();
        }

        return isAdded || isClosed;
    }

    /// <summary>Waits until there is something to take; false when the outbox was closed.</summary>
    public async ValueTask<bool> WaitAsync()
    {
        while (true)
        {
            Task waiter;
            lock (_lock)
            {
                if (_isClosed)
                {
                    return false;
                }

                if (_control.Count + _entries.Count > 0)
                {
                    return true;
                }

                waiter = (_waiter ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await waiter;
        }
    }

    /// <summary>Takes the next frame, if any. The caller owns it and must call <see cref="OnWritten"/> afterwards.</summary>
    public bool TryTake([MaybeNullWhen(false)] out PeerFrame frame)
    {
        lock (_lock)
        {
            return _control.TryDequeue(out frame) || _entries.TryDequeue(out frame);
        }
    }

    /// <summary>
    /// Records written bytes of log entries. True when senders may resume: the backlog is empty, or has just dropped below half of
    /// <paramref name="entryBytesMax"/> or below an eighth of it, the limit for replicas that are catching up.
    /// </summary>
    public bool OnWritten(int entryBytes, long entryBytesMax)
    {
        if (entryBytes == 0)
        {
            return false;
        }

        lock (_lock)
        {
            if (_isClosed)
            {
                return false;
            }

            long before = _entryBytes;
            _entryBytes -= entryBytes;
            Invariant.Require(_entryBytes >= 0);
            return _entryBytes == 0 || Crossed(entryBytesMax / 2, before, _entryBytes) || Crossed(entryBytesMax / 8, before, _entryBytes);
        }
    }

    /// <summary>Closes the queue and releases its frames. True if it held log entries, whose sender may be waiting for capacity.</summary>
    public bool Close()
    {
        PeerFrame[] dropped;
        bool hadEntries;
        TaskCompletionSource? waiter;
        lock (_lock)
        {
            if (_isClosed)
            {
                return false;
            }

            _isClosed = true;
            dropped = [.. _control, .. _entries];
            _control.Clear();
            _entries.Clear();
            hadEntries = _entryBytes > 0;
            _entryBytes = 0;
            waiter = _waiter;
            _waiter = null;
        }

        waiter?.SetResult();
        foreach (var frame in dropped)
        {
            frame.Release();
        }

        return hadEntries;
    }

    private static bool Crossed(long mark, long before, long after) => before >= mark && after < mark;
}
