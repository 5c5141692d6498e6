using System.Threading.Tasks.Sources;
using LogBroker.Cluster;
using LogBroker.Kafka;

namespace LogBroker.Server;

/// <summary>One request of a Kafka client, and what its handler may ask of the connection. Belongs to one handler at a time.</summary>
/// <param name="header">The request's header.</param>
/// <param name="client">Who asks.</param>
/// <param name="ends">Fires when the client has gone or the node's time to stop is over.</param>
internal sealed class KafkaCall(KafkaHeader header, KafkaClient client, CancellationToken ends) : IValueTaskSource
{
    private ManualResetValueTaskSourceCore<bool> _next;
    private int _isNextAllowed;
    private List<IDisposable>? _atEnd;

    /// <summary>The request's header.</summary>
    public KafkaHeader Header => header;

    /// <summary>The version of the request, and of its answer.</summary>
    public short Version => header.Version;

    /// <summary>Who asks.</summary>
    public KafkaClient Client => client;

    /// <summary>Their identity and rights. Only ApiVersions and SASL are served without.</summary>
    public Caller Caller => client.SignIn.Caller ?? throw new InvalidOperationException("the request was not admitted");

    /// <summary>Their quotas.</summary>
    public Throttle Throttle => Caller.ThrottleOf(header.ClientId ?? "");

    /// <summary>Fires when the client has gone or the node's time to stop is over: nobody reads the answer any more.</summary>
    public CancellationToken Ends => ends;

    /// <summary>Fires when the node begins to stop: a handler that waits for something to happen answers now.</summary>
    public CancellationToken Stopping { get; init; }

    /// <summary>Completes when the connection may begin the next request. For one who waits.</summary>
    public ValueTask NextAllowed => new(this, _next.Version);

    /// <summary>Lets the connection begin the next request. Answers keep their order all the same.</summary>
    public void AllowNext() => Allow(isLast: false);

    /// <summary>Disposes of something when the answer was sent, or will not be.</summary>
    public void DisposeAtEnd(IDisposable thing) => (_atEnd ??= []).Add(thing);

    /// <summary>The bytes that the request is in, or null.</summary>
    public SharedBuffer? Frame { get; init; }

    /// <summary>
    /// The bytes of a request's records for the broker, which gives them back. They are not copied. Only until the handler has its answer.
    /// </summary>
    public BatchBuffer BatchOf(in KafkaRecords records) => Frame?.BatchOf(records.Bytes) ?? BatchBuffer.CopyOf(records.Bytes);

    /// <summary>The answer was sent, or will not be.</summary>
    public void End()
    {
        foreach (IDisposable thing in _atEnd ?? [])
        {
            thing.Dispose();
        }

        _atEnd = null;
        Allow(isLast: true);
    }

    void IValueTaskSource.GetResult(short token) => _next.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _next.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _next.OnCompleted(continuation, state, token, flags);

    /// <summary>The next request begins on the thread that ends this one, but not inside of its handler.</summary>
    private void Allow(bool isLast)
    {
        if (Interlocked.Exchange(ref _isNextAllowed, 1) == 0)
        {
            _next.RunContinuationsAsynchronously = !isLast;
            _next.SetResult(true);
        }
    }
}
