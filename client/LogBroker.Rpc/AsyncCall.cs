namespace LogBroker.Rpc;

/// <summary>The base class of all kinds of calls. Thread-safe.</summary>
public abstract class AsyncCall : IDisposable
{
    private readonly ClientCall _call;

    private protected AsyncCall(ClientCall call) => _call = call;

    /// <summary>The response headers, once they arrive; fails with <see cref="RpcException"/> if the call ends first.</summary>
    public Task<Metadata> ResponseHeadersAsync => _call.ResponseHeadersAsync;

    /// <summary>
    /// The largest response accepted, in bytes, by default the channel's limit. A change applies from the next response on. For calls that
    /// trust their server only after its first messages.
    /// </summary>
    public int ReceiveBytesMax
    {
        get => _call.ReceiveBytesMax;
        set => _call.ReceiveBytesMax = value;
    }

    /// <summary>True while responses arrive on a direct connection; see <see cref="CallOptions.AllowDirectConnection"/>.</summary>
    public bool IsDirect => _call.Direct is { CarriesResponses: true };

    /// <summary>Returns the final status.</summary>
    /// <exception cref="InvalidOperationException">The call has not ended, or its end was not read yet.</exception>
    public Status GetStatus() => _call.RequireEnd().Status;

    /// <summary>The trailers of the ended call.</summary>
    /// <exception cref="InvalidOperationException">The call has not ended, or its end was not read yet.</exception>
    public Metadata GetTrailers() => _call.RequireEnd().Trailers;

    /// <summary>Cancels the call unless it has ended.</summary>
    public void Dispose()
    {
        _call.Dispose();
        GC.SuppressFinalize(this);
    }
}
