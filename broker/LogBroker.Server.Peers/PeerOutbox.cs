using System.Diagnostics.CodeAnalysis;
using LogBroker.Protocol;
using LogBroker.Rpc;
using LogBroker.Storage;

namespace LogBroker.Server.Peers;

/// <summary>
/// The send queue of one stream. Control frames go first, then small log entries, then large ones and the state of work queues, so that
/// neither a vote nor a small write waits for megabytes; message order carries no meaning. Any thread may add, without blocking; one thread
/// takes. <see cref="Close"/> releases queued frames, and later ones are released immediately.
/// </summary>
internal sealed class PeerOutbox(int messagesMax) : IWakeable
{
    /// <summary>After this many bytes of small entries a large frame is sent, so that those never starve.</summary>
    private const int OvertakingBytesMax = 1024 * 1024;

    private readonly AsyncSignal _signal = new();

    // All guarded by the lock.
    private readonly Lock _lock = new();
    private readonly Queue<PeerFrame> _control = new();
    private readonly Queue<PeerFrame> _small = new();
    private readonly Queue<PeerFrame> _large = new();
    private long _overtakingBytes;
    private bool _isClosed;
    private long _entryBytes;

    /// <summary>Bytes of log entries queued and not yet written.</summary>
    public long EntryBytes => Interlocked.Read(ref _entryBytes);

    public bool IsClosed => Volatile.Read(ref _isClosed);

    private int Count => _control.Count + _small.Count + _large.Count;

    /// <summary>Adds a frame and takes ownership of it. False when the queue is full: the link must be closed.</summary>
    public bool TryAdd(PeerFrame frame)
    {
        int bytes = frame.EntryBytes;
        bool isAdded = false;
        bool isClosed;
        lock (_lock)
        {
            isClosed = _isClosed;
            if (!isClosed && Count < messagesMax)
            {
                isAdded = true;
                _entryBytes += bytes;
                QueueOf(frame).Enqueue(frame);
            }
        }

        Wakeups.Wake(this);
        if (!isAdded)
        {
            frame.Release();
        }

        return isAdded || isClosed;
    }

    /// <summary>Waits until there may be something to take, or the outbox was closed.</summary>
    public ValueTask WaitAsync() => _signal.WaitAsync();

    public void Wake(bool mayRunInline) => _signal.Set(inline: mayRunInline);

    /// <summary>Takes the next frame, if any. The caller owns it and must call <see cref="OnWritten"/> afterwards.</summary>
    public bool TryTake([MaybeNullWhen(false)] out PeerFrame frame)
    {
        lock (_lock)
        {
            if (_control.TryDequeue(out frame))
            {
                return true;
            }

            if (_large.Count == 0)
            {
                return _small.TryDequeue(out frame);
            }

            if (_overtakingBytes < OvertakingBytesMax && _small.TryDequeue(out frame))
            {
                _overtakingBytes += frame.EntryBytes;
                return true;
            }

            _overtakingBytes = 0;
            return _large.TryDequeue(out frame);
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
        lock (_lock)
        {
            if (_isClosed)
            {
                return false;
            }

            _isClosed = true;
            dropped = [.. _control, .. _small, .. _large];
            _control.Clear();
            _small.Clear();
            _large.Clear();
            hadEntries = _entryBytes > 0;
            _entryBytes = 0;
        }

        _signal.Set();
        foreach (var frame in dropped)
        {
            frame.Release();
        }

        return hadEntries;
    }

    private Queue<PeerFrame> QueueOf(PeerFrame frame) => frame switch
    {
        { Kind: PeerFrameKind.Queue or PeerFrameKind.Registry or PeerFrameKind.CopiesResponse } => _large,
        { IsLarge: true } => _large,
        { EntryBytes: > 0 } => _small,
        _ => _control,
    };

    private static bool Crossed(long mark, long before, long after) => before >= mark && after < mark;
}
