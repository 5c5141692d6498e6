namespace LogBroker.Rpc;

/// <summary>
/// The client's side of one call: sends the request, receives the response headers, and ends exactly once, with the status of the server or
/// one of its own (cancelled, deadline, connection lost). Thread-safe.
/// </summary>
internal abstract class ClientCall : IDisposable
{
    /// <summary>The longest timer; a longer deadline is left to the server.</summary>
    private static readonly TimeSpan TimerMax = TimeSpan.FromDays(40);

    private readonly CancellationTokenSource _cancellation = new();
    private readonly TaskCompletionSource<Metadata> _headers = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private readonly ChannelConnections _connections;
    private CancellationTokenRegistration _registration;
    private CancellationTokenRegistration _closing;
    private ITimer? _timer;
    private CallEnd? _end;
    private HttpResponseMessage? _response;
    private Stream? _responseStream;
    private Task _started = Task.CompletedTask;
    private TimeSpan _timeout = TimeSpan.MaxValue;
    private long _startedAt;
    private volatile int _receiveBytesMax;
    private bool _awaitsCredentials;

    protected ClientCall(GrpcChannel channel, Method method, RequestContent content)
    {
        Channel = channel;
        Method = method;
        Content = content;
        _receiveBytesMax = channel.Options.ReceiveBytesMax;
        _awaitsCredentials = channel.Options.Authorization is not null;
        _connections = channel.AcquireConnections();
    }

    private static Status DeadlineStatus => new(StatusCode.DeadlineExceeded, "The deadline of the call passed.");

    public GrpcChannel Channel { get; }

    public Method Method { get; }

    public RequestContent Content { get; }

    /// <summary>The largest response accepted, in bytes. A change applies from the next response on.</summary>
    public int ReceiveBytesMax
    {
        get => _receiveBytesMax;
        set => _receiveBytesMax = value;
    }

    public Task<Metadata> ResponseHeadersAsync => _headers.Task;

    /// <summary>Fires when the call ends for any reason other than the server's trailers.</summary>
    public CancellationToken Cancelled => _cancellation.Token;

    /// <summary>Status and trailers; null while the call runs.</summary>
    public CallEnd? CurrentEnd => Volatile.Read(ref _end);

    /// <summary>Null when the call may not move its messages to a direct connection (<see cref="DirectProtocol"/>).</summary>
    public DirectUpgrade? Direct { get; protected set; }

    /// <summary>The ticket for a direct connection, or null. Read it only after the response headers have arrived.</summary>
    public string? DirectTicket => ResponseHead.First(_response!.Headers, DirectProtocol.TicketHeader);

    /// <summary>True when the trailers have another status than OK. Only after the body was read to its end.</summary>
    public bool HasFailureInTrailers => ResponseHead.StatusOf(_response!.TrailingHeaders) is { IsOk: false };

    private HttpMessageInvoker Invoker =>
        Method.Type == MethodType.Unary && Channel.Options.UnaryInvoker is { } inProcess ? inProcess : _connections.Invoker;

    public CallEnd RequireEnd() =>
        CurrentEnd ?? throw new InvalidOperationException("The call has not ended, or its end was not read yet.");

    public void Dispose() => End(new Status(StatusCode.Cancelled, "The call was disposed before its end."));

    /// <summary>Ends the call, unless it has ended: everything that waits for it wakes with the status.</summary>
    public void End(Status status, Metadata? trailers = null, Exception? cause = null, bool byServer = false)
    {
        var end = new CallEnd(Method, status, trailers ?? Metadata.None, cause);
        if (Interlocked.CompareExchange(ref _end, end, null) is not null)
        {
            return;
        }

        _registration.Unregister();
        _closing.Unregister();
        _timer?.Dispose();
        if (!_headers.Task.IsCompleted && _headers.TrySetException(end.ToException()))
        {
            _ = _headers.Task.Exception;
        }

        Content.Release();
        if (!byServer)
        {
            _cancellation.Cancel();
        }

        Direct?.Close();
        lock (_lock)
        {
            _response?.Dispose();
        }

        _connections.Release();
    }

    /// <summary>Ends the call after an exception of the transport, and makes the exception that the caller gets.</summary>
    public RpcException Fail(Exception exception)
    {
        if (CurrentEnd is null)
        {
            var status = HttpErrors.StatusOf(exception, Channel.Address);
            // The server's deadline runs out a little later than ours, but its reset may be faster than our timer.
            End(status.StatusCode == StatusCode.Cancelled && DeadlinePassed() ? DeadlineStatus : status, cause: exception);
        }
        return CurrentEnd!.ToException();
    }

    /// <summary>Waits for the response body; null if the call ended with OK without one.</summary>
    /// <exception cref="RpcException">The call ended before, with another status.</exception>
    public async ValueTask<Stream?> ResponseStreamAsync()
    {
        await _started.ConfigureAwait(false);
        if (_responseStream is null && !RequireEnd().Status.IsOk)
        {
            throw RequireEnd().ToException();
        }

        return _responseStream;
    }

    /// <summary>Ends the call with the status in the trailers. Call it once the body was read to its end.</summary>
    public CallEnd EndByTrailers(bool partialMessage)
    {
        var trailers = _response!.TrailingHeaders;
        if (!partialMessage && ResponseHead.StatusOf(trailers) is { } status)
        {
            End(status, ResponseHead.MetadataOf(trailers), byServer: true);
        }
        else if (partialMessage)
        {
            End(new Status(StatusCode.Internal, "The response ended within a message."), cause: EndedEarly());
        }
        else
        {
            End(
                new Status(StatusCode.Unknown, "The response ended without a grpc-status."),
                ResponseHead.MetadataOf(trailers), EndedEarly(), byServer: true);
        }
        return RequireEnd();
    }

    protected void Begin(in CallOptions options)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, Channel.UriOf(Method))
        {
            Version = System.Net.HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = Content,
        };
        Content.Headers.TryAddWithoutValidation(GrpcProtocol.ContentTypeHeader, GrpcProtocol.ContentType);
        request.Headers.TryAddWithoutValidation(GrpcProtocol.TeHeader, "trailers");
        request.Headers.TryAddWithoutValidation(GrpcProtocol.UserAgentHeader, GrpcProtocol.UserAgent);
        request.Headers.TryAddWithoutValidation(GrpcProtocol.AcceptEncodingHeader, GrpcProtocol.IdentityEncoding);
        AddHeaders(request, Channel.Options.Headers);
        AddHeaders(request, options.Headers);
        if (Direct is not null)
        {
            request.Headers.TryAddWithoutValidation(DirectProtocol.RequestHeader, DirectProtocol.Version);
        }
        if (options.Timeout is { } timeout)
        {
            request.Headers.TryAddWithoutValidation(GrpcProtocol.TimeoutHeader, TimeoutCoding.Encode(timeout));
            StartDeadline(timeout);
        }
        if (options.CancellationToken.CanBeCanceled)
        {
            _registration = options.CancellationToken.UnsafeRegister(
                static state => ((ClientCall)state!).End(Status.Cancelled), this);
            if (CurrentEnd is not null)
            {
                _registration.Unregister();
            }
        }
        _closing = Channel.Closed.UnsafeRegister(
            static state => ((ClientCall)state!).End(new Status(StatusCode.Cancelled, "The channel was disposed.")), this);
        if (CurrentEnd is not null)
        {
            _closing.Unregister();
        }
        else
        {
            _started = SendAsync(request);
        }
    }

    private static HttpIOException EndedEarly() => new(HttpRequestError.ResponseEnded);

    private static void AddHeaders(HttpRequestMessage request, Metadata? headers)
    {
        for (var i = 0; headers is not null && i < headers.Count; i++)
        {
            request.Headers.TryAddWithoutValidation(headers[i].Key, MetadataCoding.Encode(headers[i]));
        }
    }

    private void StartDeadline(TimeSpan timeout)
    {
        _timeout = timeout;
        _startedAt = Channel.Options.TimeProvider.GetTimestamp();
        if (timeout <= TimeSpan.Zero)
        {
            EndByDeadline();
        }
        else if (timeout < TimerMax)
        {
            _timer = Channel.Options.TimeProvider.CreateTimer(
                static state => ((ClientCall)state!).EndByDeadline(), this, timeout, Timeout.InfiniteTimeSpan);
            if (CurrentEnd is not null)
            {
                _timer.Dispose();
            }
        }
    }

    private void EndByDeadline()
    {
        if (Interlocked.Exchange(ref _awaitsCredentials, false))
        {
            EndWithoutCredentials();
        }
        else
        {
            End(DeadlineStatus);
        }
    }

    /// <summary>Ends a call whose credentials did not arrive in time. As after a connect timeout, nothing was sent.</summary>
    private void EndWithoutCredentials() => End(
        new Status(StatusCode.Unavailable, $"Cannot call {Channel.Address.Authority}: timed out waiting for credentials."),
        cause: new TimeoutException());

    private bool DeadlinePassed() =>
        _timeout != TimeSpan.MaxValue && Channel.Options.TimeProvider.GetElapsedTime(_startedAt) >= _timeout;

    /// <summary>Never throws: afterwards either the response stream is set or the call has ended.</summary>
    private async Task SendAsync(HttpRequestMessage request)
    {
        try
        {
            if (Channel.Options.Authorization is { } authorization)
            {
                request.Headers.TryAddWithoutValidation("authorization", await authorization(_cancellation.Token).ConfigureAwait(false));
                if (!Interlocked.Exchange(ref _awaitsCredentials, false))
                {
                    EndWithoutCredentials();
                    return;
                }
            }
            var response = await Invoker.SendAsync(request, _cancellation.Token).ConfigureAwait(false);
            lock (_lock)
            {
                _response = response;
                if (CurrentEnd is not null)
                {
                    response.Dispose();
                    return;
                }
            }
            if (ResponseHead.Validate(response) is { } refusal)
            {
                HttpRequestException? cause = response.IsSuccessStatusCode ? null : new(refusal.Detail, null, response.StatusCode);
                End(refusal, ResponseHead.MetadataOf(response.Headers), cause);
                return;
            }
            if (ResponseHead.StatusOf(response.Headers) is { } status)
            {
                // Trailers-only: the headers are the trailers.
                _headers.TrySetResult(Metadata.None);
                End(status, ResponseHead.MetadataOf(response.Headers), byServer: true);
                return;
            }
            _responseStream = await response.Content.ReadAsStreamAsync(_cancellation.Token).ConfigureAwait(false);
            _headers.TrySetResult(ResponseHead.MetadataOf(response.Headers));
        }
        catch (HttpRequestException exception) when (!Content.HasStarted)
        {
            // One kind of error for all that were never sent. SocketsHttpHandler gives none if a connection ends in HTTP/2's handshake.
            Fail(new HttpRequestException(HttpRequestError.ConnectionError, exception.Message, exception));
        }
        catch (Exception exception)
        {
            Fail(exception);
        }
    }
}

/// <summary>The final status and trailers of a call. Immutable.</summary>
internal sealed record CallEnd(Method Method, Status Status, Metadata Trailers, Exception? Cause)
{
    public RpcException ToException() => new(Status, Trailers, Cause) { Method = Method };
}
