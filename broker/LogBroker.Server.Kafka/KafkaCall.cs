using System.Threading.Tasks.Sources;
using LogBroker.Kafka;
using LogBroker.Replication;
using LogBroker.Server.Metrics;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>The context of one Kafka request: its header, client and connection controls. Used by one handler at a time.</summary>
/// <param name="header">The request's header.</param>
/// <param name="client">The client that sent it.</param>
/// <param name="aborted">Fires when the client disconnects or the shutdown grace period ends.</param>
public sealed class KafkaCall(KafkaHeader header, KafkaClient client, CancellationToken aborted) : IValueTaskSource
{
    private ManualResetValueTaskSourceCore<bool> _next;
    private int _isNextAllowed;
    private int _unansweredBatches;
    private List<IDisposable>? _disposables;

    /// <summary>The request's header.</summary>
    internal KafkaHeader Header => header;

    /// <summary>The version of the request, and of its response.</summary>
    internal short Version => header.Version;

    /// <summary>The client that sent the request.</summary>
    internal KafkaClient Client => client;

    /// <summary>The authenticated caller and its permissions. Only ApiVersions and SASL are served without one.</summary>
    internal Caller Caller => client.Auth.Caller ?? throw new InvalidOperationException("the request was not admitted");

    /// <summary>The caller's quotas.</summary>
    internal Throttle Throttle => Caller.ThrottleOf(header.ClientId ?? "");

    /// <summary>Counts the batches that the caller writes and reads.</summary>
    internal ClientTraffic Traffic => Caller.Connection.Traffic.Of(Caller.Identity.User, header.ClientId ?? "");

    /// <summary>Fires when the client disconnects or the shutdown grace period ends: the response will not be read.</summary>
    internal CancellationToken Aborted => aborted;

    /// <summary>Fires when shutdown begins: a handler that is waiting must respond immediately.</summary>
    internal CancellationToken Stopping { get; init; }

    /// <summary>Completes when the connection may start the next request. Supports a single awaiter.</summary>
    internal ValueTask NextAllowed => new(this, _next.Version);

    /// <summary>
    /// Lets the connection start the next request, unless it has too many <see cref="UnansweredBatches"/>. Responses are still sent in
    /// request order. Call at most once.
    /// </summary>
    /// <param name="batches">The batches that the response reports on. A request without any counts as one.</param>
    internal void AllowNext(int batches)
    {
        _unansweredBatches = Math.Max(1, batches);
        if (client.Unanswered.Add(_unansweredBatches))
        {
            Allow(hasEnded: false);
        }
    }

    /// <summary>Disposes of an object once the response has been sent or abandoned.</summary>
    internal void DisposeAtEnd(IDisposable resource) => (_disposables ??= []).Add(resource);

    /// <summary>The buffer that holds the request, or null.</summary>
    internal SharedBuffer? Frame { get; init; }

    /// <summary>Lends a request's records to the broker, which releases them. No copy; call before the handler returns.</summary>
    internal BatchBuffer BatchOf(in KafkaRecords records) => Frame?.BatchOf(records.Bytes) ?? BatchBuffer.CopyOf(records.Bytes);

    /// <summary>Called once the response has been sent or abandoned.</summary>
    internal void End()
    {
        foreach (IDisposable resource in _disposables ?? [])
        {
            resource.Dispose();
        }

        _disposables = null;
        client.Unanswered.Remove(_unansweredBatches);
        Allow(hasEnded: true);
    }

    void IValueTaskSource.GetResult(short token) => _next.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _next.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _next.OnCompleted(continuation, state, token, flags);

    /// <summary>The next request starts on the thread that ends this one, but never inside its handler.</summary>
    private void Allow(bool hasEnded)
    {
        if (Interlocked.Exchange(ref _isNextAllowed, 1) == 0)
        {
            _next.RunContinuationsAsynchronously = !hasEnded;
            _next.SetResult(true);
        }
    }
}
