using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Storage;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Server.Peers;

/// <summary>Whether this node dialed or accepted a stream.</summary>
internal enum LinkSide
{
    /// <summary>Outbound link: this node sends everything but responses, and receives responses.</summary>
    Dialed,

    /// <summary>Inbound link: this node sends responses, and receives everything else.</summary>
    Accepted,
}

/// <summary>
/// An authenticated stream to one peer, with its outbox, writer and reader. Failure policy: any failure ends only this link; queued frames
/// are released and lost. The reader task delivers messages; <see cref="Post"/> and <see cref="Close"/> are thread-safe.
/// </summary>
internal sealed class PeerLink
{
    /// <summary>Frames that arrive together wake their partition loops once, but an endless run of them must do so too.</summary>
    private const int FramesPerWakeupMax = 64;

    /// <summary>How long a large frame may stay in the buffers of HTTP/2 and the sockets after it was written.</summary>
    private static readonly TimeSpan LargeFrameTime = TimeSpan.FromMilliseconds(250);

    private readonly PeerTransportSettings _settings;
    private readonly IPeerReceiver _receiver;
    private readonly PeerOutbox _outbox;
    private readonly CancellationTokenSource _ended = new();

    /// <summary>
    /// Cancels a pending write, but only some time after the link ends: Kestrel resets a stream whose write is cancelled, and a peer that
    /// is still reading should receive the reason.
    /// </summary>
    private readonly CancellationTokenSource _writeCancellation;
    private readonly Action<PeerLink, ClusterId> _onClusterJoined;
    private RpcException? _closeReason;
    private long _largeWrittenAt; // 0 before the first large frame

    public PeerLink(
        LinkSide side, PeerInfo peer, PeerTransportSettings settings, IPeerReceiver receiver, Action<PeerLink, ClusterId> joined)
    {
        Side = side;
        Peer = peer.Identity;
        Cluster = peer.Cluster;
        Features = peer.Features;
        _settings = settings;
        _receiver = receiver;
        _onClusterJoined = joined;
        _outbox = new PeerOutbox(settings.MessagesMax);
        _writeCancellation = new CancellationTokenSource(Timeout.InfiniteTimeSpan, settings.Time);
    }

    /// <summary>Whether this node dialed or accepted the link.</summary>
    public LinkSide Side { get; }

    public PeerIdentity Peer { get; }

    /// <summary>The cluster that the peer last reported, or null.</summary>
    public ClusterId? Cluster { get; private set; }

    /// <summary>The features that the peer supports.</summary>
    public IReadOnlyCollection<string> Features { get; }

    /// <summary>Bytes of log entries queued for writing.</summary>
    public long EntryBytes => _outbox.EntryBytes;

    /// <summary>True until the link is closed or lost.</summary>
    public bool IsOpen => !_ended.IsCancellationRequested;

    /// <summary>Why this node closed the link, or null if it did not.</summary>
    public RpcException? CloseReason => Volatile.Read(ref _closeReason);

    /// <summary>True if a new frame would probably wait behind large ones.</summary>
    public bool CarriesLargeFrames
    {
        get
        {
            long writtenAt = Volatile.Read(ref _largeWrittenAt);
            return writtenAt != 0
                && (EntryBytes > ClusterSettings.SmallEntriesBytesMax || _settings.Time.GetElapsedTime(writtenAt) < LargeFrameTime);
        }
    }

    /// <summary>True for a frame that a link may carry in both directions.</summary>
    public static bool AllowsBothDirections(PeerFrame frame) => frame
        is { Kind: PeerFrameKind.Fetch or PeerFrameKind.FetchResponse, IsLarge: false }
        or { Message: PartitionMessage { Message: VoteResult } };

    /// <summary>Queues a frame; the link takes ownership.</summary>
    public void Post(PeerFrame frame)
    {
        if (!_outbox.TryAdd(frame))
        {
            Close(PeerRefusals.Overflow(Peer.Node, _settings.MessagesMax));
        }
    }

    /// <summary>Closes the link; the first reason is kept.</summary>
    public void Close(RpcException reason)
    {
        if (Interlocked.CompareExchange(ref _closeReason, reason, null) is null)
        {
            End();
        }
    }

    /// <summary>Reads and writes until the link ends in whatever way.</summary>
    /// <returns>The failure that ended it, or null if either node closed it.</returns>
    public async Task<Exception?> RunAsync(IAsyncStreamReader<PeerFrame> input, IAsyncStreamWriter<PeerFrame> output)
    {
        // Started as a task, because its thread may go on to poll a replica.
        var reading = CaptureException(Task.Run(() => ReadAsync(input)));
        var writing = CaptureException(WriteAsync(output));
        if (await Task.WhenAny(reading, writing) == writing && IsOpen)
        {
            // Prefer the reader's error: a broken stream fails on both sides, but only the reader gets the status.
            await Task.WhenAny(reading, Task.Delay(_settings.ProbeTimeout, _settings.Time, _ended.Token));
        }

        End();
        var readFailure = await reading;

        // Always await the writer: it may be using stream memory that is valid only until this method returns.
        var writeFailure = await writing;
        return readFailure ?? writeFailure;
    }

    private static async Task<Exception?> CaptureException(Task task)
    {
        try
        {
            await task;
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }

    private void End()
    {
        // Cancel asynchronously: this may be a broker thread, and cancellation runs reader, writer and receiver code.
        _ = _ended.CancelAsync();
        _writeCancellation.CancelAfter(_settings.ProbeTimeout);
        if (_outbox.Close())
        {
            ThreadPool.UnsafeQueueUserWorkItem(static link => link._receiver.Drained(link.Peer.Node), this, preferLocal: false);
        }
    }

    private async Task ReadAsync(IAsyncStreamReader<PeerFrame> input)
    {
        var token = _ended.Token;
        try
        {
            for (long frames = 1; await new DeliveringAwaiter(input.MoveNext(token)); frames++)
            {
                Wakeups.Defer();
                HandleFrame(input.Current);
                bool isLarge = input.Current.IsLarge;
                if (isLarge || frames % FramesPerWakeupMax == 0)
                {
                    Wakeups.Deliver(mayBlock: false);
                }

                if (isLarge && _settings.Received.Capacity is { } capacity)
                {
                    await capacity.WaitAsync(token);
                }
            }
        }
        finally
        {
            Wakeups.Deliver(mayBlock: false);
        }
    }

    private void HandleFrame(PeerFrame frame)
    {
        if (frame.Message is { } message)
        {
            if (frame.IsResponse != (Side is LinkSide.Dialed) && !AllowsBothDirections(frame))
            {
                frame.Release();
                throw PeerViolation.Create($"a {frame.Kind} frame in the wrong direction");
            }

            _receiver.Received(Peer, message);
        }
        else if (frame.Body is Wire.ClusterJoined joined)
        {
            Cluster = new ClusterId(PeerTranslation.Id(joined.ClusterId, "cluster_id"));
            _onClusterJoined(this, Cluster.Value);
        }
        else if (frame.Kind is not PeerFrameKind.FetchResponse)
        {
            throw PeerViolation.Create($"a {frame.Kind} frame after the handshake");
        }
    }

    private async Task WriteAsync(IAsyncStreamWriter<PeerFrame> output)
    {
        var token = _writeCancellation.Token;
        while (!_outbox.IsClosed)
        {
            await _outbox.WaitAsync();
            bool hasWritten = false;
            while (_outbox.TryTake(out var frame))
            {
                int entryBytes = frame.EntryBytes;
                if (frame.IsLarge)
                {
                    Volatile.Write(ref _largeWrittenAt, _settings.Time.GetTimestamp());
                }

                await output.WriteAsync(frame, WriteHint.Buffer, token);
                hasWritten = true;
                if (_outbox.OnWritten(entryBytes, _settings.EntryBytesMax))
                {
                    _receiver.Drained(Peer.Node);
                }
            }

            if (hasWritten)
            {
                await output.FlushAsync(token);
            }
        }
    }
}
