using System.Diagnostics.CodeAnalysis;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>
/// The send queue of one stream. Responses with log entries have a separate, lower-priority queue, so that a vote does not wait for
/// megabytes; message order carries no meaning. Any thread may add, without blocking; one thread takes. <see cref="Close"/> releases queued
/// frames, and later ones are released immediately.
/// </summary>
internal sealed class PeerOutbox(int messagesMax)
{
    // All guarded by the lock.
    private readonly Lock _lock = new();
    private readonly Queue<PeerFrame> _light = new();
    private readonly Queue<PeerFrame> _heavy = new();
    private TaskCompletionSource? _wanted;
    private bool _isClosed;
    private long _entryBytes;

    /// <summary>Bytes of log entries queued and not yet written.</summary>
    public long EntryBytes => Interlocked.Read(ref _entryBytes);

    /// <summary>Adds a frame and takes ownership of it. False when the queue is full: the link must be closed.</summary>
    public bool TryAdd(PeerFrame frame)
    {
        int bytes = frame.EntryBytes;
        TaskCompletionSource? wanted = null;
        bool isAdded = false;
        bool isClosed;
        lock (_lock)
        {
            isClosed = _isClosed;
            if (!isClosed && _light.Count + _heavy.Count < messagesMax)
            {
                isAdded = true;
                _entryBytes += bytes;
                (bytes > 0 ? _heavy : _light).Enqueue(frame);
                (wanted, _wanted) = (_wanted, null);
            }
        }

        wanted?.SetResult();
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
            Task wanted;
            lock (_lock)
            {
                if (_isClosed)
                {
                    return false;
                }

                if (_light.Count + _heavy.Count > 0)
                {
                    return true;
                }

                wanted = (_wanted ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await wanted;
        }
    }

    /// <summary>Takes the next frame, if any. The caller owns it and must call <see cref="Written"/> afterwards.</summary>
    public bool TryTake([MaybeNullWhen(false)] out PeerFrame frame)
    {
        lock (_lock)
        {
            return _light.TryDequeue(out frame) || _heavy.TryDequeue(out frame);
        }
    }

    /// <summary>
    /// Records written bytes of log entries. True when senders may resume: the backlog is empty, or has just dropped below half of
    /// <paramref name="entryBytesMax"/> or below an eighth of it, the limit for replicas that are catching up.
    /// </summary>
    public bool Written(int entryBytes, long entryBytesMax)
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
            return _entryBytes == 0 || IsPassed(entryBytesMax / 2, before, _entryBytes) || IsPassed(entryBytesMax / 8, before, _entryBytes);
        }
    }

    /// <summary>Closes the queue and releases its frames. True if it held log entries, whose sender may be waiting for capacity.</summary>
    public bool Close()
    {
        PeerFrame[] dropped;
        bool hadEntries;
        TaskCompletionSource? wanted;
        lock (_lock)
        {
            if (_isClosed)
            {
                return false;
            }

            _isClosed = true;
            dropped = [.. _light, .. _heavy];
            _light.Clear();
            _heavy.Clear();
            hadEntries = _entryBytes > 0;
            _entryBytes = 0;
            (wanted, _wanted) = (_wanted, null);
        }

        wanted?.SetResult();
        foreach (var frame in dropped)
        {
            frame.Release();
        }

        return hadEntries;
    }

    private static bool IsPassed(long mark, long before, long after) => before >= mark && after < mark;
}
