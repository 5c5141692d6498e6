using System.Buffers;
using System.Net.Sockets;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Replication;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Serves one client, dispatching its requests in order. A handler may let the next request start early; responses are still sent in
/// request order. The next request is read while one is served, which also detects a disconnect. Ends on disconnect, malformed input, idle
/// timeout or shutdown. Failure policy: an exception from a handler closes the connection.
/// </summary>
internal sealed class KafkaClientConnection : IDisposable
{
    private readonly KafkaFrames _frames;
    private readonly KafkaHandlerTable _handlers;
    private readonly KafkaServerOptions _options;
    private readonly KafkaMetrics _metrics;
    private readonly KafkaClient _client;
    private readonly ILogger _log;
    private readonly Action<string> _logRefusal;
    private readonly CancellationToken _stopping;
    private readonly CancellationTokenSource _abort = new();
    private readonly long _connectedAt;
    private Task _lastRequest = Task.CompletedTask;
    private int _requestsInFlight;

    /// <summary>The requests in flight that are not part of a SASL exchange. They must not outlast the token that admitted them.</summary>
    private int _callerRequestsInFlight;
    private long _activeAt;
    private string _software = KafkaMetrics.NoSoftware;
    private volatile bool _isBroken;

    /// <param name="transport">The connected byte stream.</param>
    /// <param name="client">The client's state.</param>
    /// <param name="server">State shared by all connections.</param>
    /// <param name="stopping">Fires when no further request is to be served.</param>
    public KafkaClientConnection(KafkaTransport transport, KafkaClient client, KafkaServerState server, CancellationToken stopping)
    {
        _frames = new KafkaFrames(transport, client.Auth, server, Abort);
        _handlers = server.Handlers;
        _options = server.Options;
        _metrics = server.Metrics;
        _client = client;
        _log = server.Log;
        _logRefusal = reason => server.LogRefused(client.Host, reason);
        _stopping = stopping;
        _activeAt = _connectedAt = _options.Time.GetTimestamp();
    }

    /// <summary>Serves requests until the connection ends.</summary>
    public async Task RunAsync()
    {
        _metrics.Connected(_software);
        using (_stopping.Register(_frames.EndReading))
        {
            try
            {
                await ServeAsync();
            }
            catch (KafkaFormatException e)
            {
                _logRefusal(e.Message);
            }

            await _lastRequest;
        }

        _metrics.Disconnected(_software);
    }

    /// <summary>Cancels the requests in flight.</summary>
    public void Abort() => _ = _abort.CancelAsync();

    /// <summary>Ends the connection if the client was idle or slow for too long. Called periodically.</summary>
    public void CheckTimeouts()
    {
        if (_frames.IsReadingTooLong)
        {
            _logRefusal($"the client stalled in the middle of a request for {_options.ReadTimeout.TotalSeconds} s");
            _frames.Abort();
        }
        else if (_frames.IsHoldingUpOthers)
        {
            _logRefusal(
                $"its request arrives too slowly to be complete in {_options.ReadTimeout.TotalSeconds} s (Limits:MessageReadTimeout), "
                + "while others wait for its memory; send smaller requests, or raise that limit or Limits:MaxBytesInFlightTotal");
            _frames.Abort();
        }
        else if (_frames.IsWritingTooLong)
        {
            _logRefusal($"the client read nothing of its response for {_options.WriteTimeout.TotalSeconds} s");
            _frames.Abort();
        }
        else if (_client.Auth.NeedsAuthentication && _options.Time.GetElapsedTime(_connectedAt) > _options.ReadTimeout)
        {
            _logRefusal($"the client did not authenticate within {_options.ReadTimeout.TotalSeconds} s");
            _frames.Abort();
        }
        else if (_client.Auth.Revalidate(isServing: Volatile.Read(ref _callerRequestsInFlight) > 0) is not null)
        {
            _frames.Abort();
        }
        else if (Volatile.Read(ref _requestsInFlight) == 0
            && _options.Time.GetElapsedTime(Volatile.Read(ref _activeAt)) > _options.IdleTimeout)
        {
            _frames.EndReading();
        }
    }

    public void Dispose()
    {
        Abort(); // ends the share sessions that this connection opened
        _frames.Dispose();
    }

    private async Task ServeAsync()
    {
        ValueTask<SharedBuffer?> next = _frames.ReadAsync();
        while (await next is { } frame)
        {
            if (_stopping.IsCancellationRequested)
            {
                frame.Release();
                break;
            }

            KafkaCall call = Begin(frame);
            await WaitForQuotaAsync(call);
            next = _frames.ReadAsync();
            await call.NextAllowed;
        }
    }

    /// <summary>
    /// A client over its quota gets its response immediately, but is not read until the throttle time has passed (KIP-219).
    /// </summary>
    private async ValueTask WaitForQuotaAsync(KafkaCall call)
    {
        bool isFetch = (KafkaApi)call.Header.Key is KafkaApi.Fetch or KafkaApi.ShareFetch;
        string byteRateKey = isFetch ? QuotaKeys.ConsumerByteRate : QuotaKeys.ProducerByteRate;
        bool hasRecords = isFetch || (KafkaApi)call.Header.Key is KafkaApi.Produce;
        if (_client.Auth.Caller is null
            || !(call.Throttle.IsOverQuota(QuotaKeys.RequestPercentage) || (hasRecords && call.Throttle.IsOverQuota(byteRateKey))))
        {
            return;
        }

        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(_abort.Token, _stopping);
        await Task.WhenAll(
                call.Throttle.WaitAsync(QuotaKeys.RequestPercentage, cancellation.Token).AsTask(),
                hasRecords ? call.Throttle.WaitAsync(byteRateKey, cancellation.Token).AsTask() : Task.CompletedTask)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private ValueTask<IKafkaMessage?> HandleAsync(IKafkaHandler handler, in ReadOnlySequence<byte> body, KafkaCall call)
    {
        // This also lists the connection, from its first authenticated request on.
        if (_client.Auth.Caller is not null && call.Traffic is { Software.Length: 0 } traffic)
        {
            traffic.SetSoftware(_client.Software, _client.SoftwareVersion);
        }

        using var timed = _client.Auth.Caller is null ? default : call.Throttle.TimeRequest();
        return handler.HandleAsync(body, call);
    }

    private KafkaCall Begin(SharedBuffer frame)
    {
        IKafkaHandler handler;
        KafkaHeader header;
        ReadOnlySequence<byte> body;
        try
        {
            body = new ReadOnlySequence<byte>(frame.Memory);
            var reader = new KafkaReader(body, _client.Names);
            bool isBare = _client.Auth.ExpectsBareToken;
            header = isBare ? new KafkaHeader((short)KafkaApi.SaslAuthenticate, 0, 0, null) : KafkaHeader.Read(ref reader);
            handler = isBare ? new BareTokenHandler() : _handlers.Find(header);
            body = body.Slice(reader.Consumed);
        }
        catch (KafkaFormatException)
        {
            frame.Release();
            throw;
        }

        var call = new KafkaCall(header, _client, _abort.Token) { Stopping = _stopping, Frame = frame };
        Interlocked.Increment(ref _requestsInFlight);
        _lastRequest = ServeAsync(handler, call, frame, body, _lastRequest);
        return call;
    }

    /// <summary>Handles a request, and sends its response after that of the previous request. Never throws.</summary>
    private async Task ServeAsync(IKafkaHandler handler, KafkaCall call, SharedBuffer frame, ReadOnlySequence<byte> body, Task previous)
    {
        long beganAt = _options.Time.GetTimestamp();
        int received = frame.Length;
        int callerRequests = _client.Auth.IsPartOfSasl((KafkaApi)call.Header.Key) ? 0 : 1;
        Interlocked.Add(ref _callerRequestsInFlight, callerRequests);
        try
        {
            IKafkaMessage? response;
            try
            {
                await _client.Auth.AdmitAsync(call.Header);
                response = await HandleAsync(handler, body, call);
            }
            finally
            {
                frame.Release();
            }

            await previous;
            if (response is not null && !_isBroken)
            {
                await _frames.SendAsync(call.Header, response);
            }

            if (_client.Auth.HasFailed || _client.ShouldTryAnotherNode)
            {
                _frames.EndReading();
            }
        }
        catch (Exception e)
        {
            // Earlier responses are still sent.
            await previous;
            FailConnection(call, e);
        }
        finally
        {
            Volatile.Write(ref _activeAt, _options.Time.GetTimestamp());
            Interlocked.Decrement(ref _requestsInFlight);
            Interlocked.Add(ref _callerRequestsInFlight, -callerRequests);
            _metrics.Served(call.Header.Key, _options.Time.GetElapsedTime(beganAt, _activeAt), received);
            if (call.Header.Key == (short)KafkaApi.ApiVersions)
            {
                _software = _metrics.RelabelConnection(_software, _client);
            }

            call.End();
        }
    }

    private void FailConnection(KafkaCall call, Exception e)
    {
        bool isGone = e is SocketException
            || (e is OperationCanceledException or ObjectDisposedException && _abort.IsCancellationRequested);
        if (!_isBroken && !isGone)
        {
            if (e is KafkaFormatException)
            {
                string request = $"{(KafkaApi)call.Header.Key} version {call.Version}";
                _logRefusal($"{e.Message} ({request}, client id {ShownValue.Of(call.Header.ClientId ?? "")})");
            }
            else
            {
                KafkaLog.HandlerFailed(_log, _client.Host, ((KafkaApi)call.Header.Key).ToString(), call.Version, e);
            }
        }

        _isBroken = true;
        _frames.Abort();
    }
}
