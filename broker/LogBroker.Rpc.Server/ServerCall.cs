using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Call state that Grpc.AspNetCore lacks: limits, pending waits, and cancellation by the server. <see cref="ForceEnd"/> is thread-safe;
/// everything else runs in the call's own async flow.
/// </summary>
internal sealed class ServerCall : IHttpRequestLifetimeFeature, IDisposable
{
    private readonly IFeatureCollection _features;
    private readonly IHttpRequestLifetimeFeature _lifetime;
    private readonly IHttpResponseBodyFeature _output;
    private readonly System.IO.Pipelines.PipeReader _input;
    private readonly Lock _lock = new();
    private CancellationTokenSource? _cancellation;
    private CancellationTokenRegistration _aborted;
    private ForcedEnd? _forced;
    private volatile DirectConnection? _direct;
    private bool _isFinished;

    /// <summary>Replaces Kestrel's request features, to intercept the call's pipes and lifetime.</summary>
    public ServerCall(HttpContext context, IMethod method, GrpcServerOptions options, CancellationToken stopping)
    {
        Method = method;
        Options = options;
        Stopping = stopping;
        StartedAt = options.TimeProvider.GetTimestamp();
        _features = context.Features;
        _lifetime = _features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        _output = _features.GetRequiredFeature<IHttpResponseBodyFeature>();
        _input = _features.GetRequiredFeature<IRequestBodyPipeFeature>().Reader;
        Request = new RequestPipe(_input, this);
        Response = new ResponsePipe(_output, this);
        _features.Set<IHttpRequestLifetimeFeature>(this);
        _features.Set<IRequestBodyPipeFeature>(Request);
        _features.Set<IHttpResponseBodyFeature>(Response);
        _features.Set(this);
    }

    public IMethod Method { get; }

    public GrpcServerOptions Options { get; }

    /// <summary>The call's authorization, or null.</summary>
    public IAuthorizedCall? Authorization { get; init; }

    /// <summary>Fires when the server begins to stop.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Timestamp of the call's arrival.</summary>
    public long StartedAt { get; }

    /// <summary>Kestrel's stream, which is reused for other calls after this one.</summary>
    public IFeatureCollection Features => _features;

    public RequestPipe Request { get; }

    public ResponsePipe Response { get; }

    /// <summary>The second socket that the client opened for this call (<see cref="DirectProtocol"/>), or null.</summary>
    public DirectConnection? Direct => _direct;

    /// <summary>True when the call has no timeout for idle requests.</summary>
    public bool AllowsIdleRequests { get; set; }

    /// <summary>The call's pending waits: set by its pipes, read by the timeout check of <see cref="CallRegistry"/>.</summary>
    public CallWaits Waits { get; } = new();

    /// <summary>Disposed when the call ends.</summary>
    public IDisposable? DisposedAtEnd { get; set; }

    /// <summary>The end that was forced on the call, if any; it replaces the handler's status.</summary>
    public ForcedEnd? Forced => Volatile.Read(ref _forced);

    /// <summary>True when the result is no longer needed: the client or the connection is gone, or an end was forced.</summary>
    public bool IsAborted => RequestAborted.IsCancellationRequested || _lifetime.RequestAborted.IsCancellationRequested;

    /// <summary>Fires when the result is no longer needed. Grpc.AspNetCore handles the deadline separately.</summary>
    public CancellationToken RequestAborted
    {
        // Grpc.AspNetCore reads this for each message.
        get => (Volatile.Read(ref _cancellation) ?? CreateTokenSource()).Token;
        set => throw new NotSupportedException("The token of a call is its own.");
    }

    public void Abort() => _lifetime.Abort();

    /// <summary>
    /// Returns the cancellation exception for a pipe that finds the call dead. The pipe may be the first to notice, so this also cancels
    /// the token for its other observers.
    /// </summary>
    public OperationCanceledException CancelAndGetException()
    {
        var token = RequestAborted;
        CancelToken();
        return new OperationCanceledException("The call is cancelled.", token);
    }

    /// <summary>Gives the call a direct connection, which it releases at its end. False when the call has ended. Any thread.</summary>
    public bool TryAttach(DirectConnection direct)
    {
        lock (_lock)
        {
            // Creating the token also makes a client reset close the connection.
            _direct = _isFinished || RequestAborted.IsCancellationRequested ? null : direct;
            return _direct is not null;
        }
    }

    /// <summary>Ends the call because its direct connection has ended. Returns the exception for the handler.</summary>
    public OperationCanceledException OnDirectLost()
    {
        ForceEnd(new(Grpc.Core.StatusCode.Unavailable, "The direct connection of the call was lost."));
        return CancelAndGetException();
    }

    /// <summary>Cancels the call from any thread, with this status or a stream reset. Only the first invocation has an effect.</summary>
    public void ForceEnd(Grpc.Core.Status status, bool resets = false)
    {
        var forced = new ForcedEnd(status, Options.TimeProvider.GetTimestamp());
        if (Interlocked.CompareExchange(ref _forced, forced, null) is not null)
        {
            return;
        }

        // Reset only after _forced is set: a flush that the reset wakes must find the call ended.
        if (resets)
        {
            Reset(GrpcProtocol.ErrorCancel);
        }

        lock (_lock)
        {
            // After the call's end the pipes belong to the connection's next call.
            if (_isFinished)
            {
                return;
            }

            try
            {
                _input.CancelPendingRead();
                _output.Writer.CancelPendingFlush();
            }
            catch (Exception)
            {
                // The client or a reset was faster: their errors in the pipes have already woken the reader and writer.
                // This runs on timers, where an exception would end the process.
            }
        }

        CancelToken();
    }

    /// <summary>Aborts the stream: the client sees a reset instead of a status.</summary>
    public void Reset(int errorCode)
    {
        lock (_lock)
        {
            if (!_isFinished)
            {
                _features.Get<IHttpResetFeature>()?.Reset(errorCode);
            }
        }
    }

    /// <summary>Finishes the call. After this, other threads no longer touch Kestrel's stream.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isFinished = true;
        }

        _aborted.Unregister();
        Request.ReleaseBuffer();
        _direct?.Release(Response.HasEndedDirectly);
        DisposedAtEnd?.Dispose();
    }

    private CancellationTokenSource CreateTokenSource()
    {
        lock (_lock)
        {
            if (_cancellation is not null)
            {
                return _cancellation;
            }

            // Stored before the registration, which may call back immediately.
            var source = new CancellationTokenSource();
            Volatile.Write(ref _cancellation, source);
            if (_forced is not null)
            {
                source.Cancel();
            }
            else if (!_isFinished)
            {
                _aborted = _lifetime.RequestAborted.UnsafeRegister(static call => ((ServerCall)call!).CancelToken(), this);
            }

            return source;
        }
    }

    private void CancelToken()
    {
        CancellationTokenSource? cancellation;
        DirectConnection? direct;
        lock (_lock)
        {
            cancellation = _cancellation;
            direct = _isFinished ? null : _direct;
        }

        // Asynchronously, because the callbacks are handler code and this may be a timer thread.
        _ = cancellation?.CancelAsync();
        direct?.Abort();
    }
}

/// <summary>The end of a call that the server cancelled, for example on a timeout or at shutdown.</summary>
/// <param name="Status">The status sent to the client.</param>
/// <param name="Timestamp">The timestamp of the cancellation.</param>
internal sealed record ForcedEnd(Grpc.Core.Status Status, long Timestamp);
