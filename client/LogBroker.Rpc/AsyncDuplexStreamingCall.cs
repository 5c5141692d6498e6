namespace LogBroker.Rpc;

/// <summary>A running call of many requests and many responses.</summary>
public sealed class AsyncDuplexStreamingCall<TRequest, TResponse> : AsyncCall
{
    internal AsyncDuplexStreamingCall(
        ClientCall call, IClientStreamWriter<TRequest> requests, IAsyncStreamReader<TResponse> responses)
        : base(call)
    {
        RequestStream = requests;
        ResponseStream = responses;
    }

    /// <summary>The request writer.</summary>
    public IClientStreamWriter<TRequest> RequestStream { get; }

    /// <summary>The response reader.</summary>
    public IAsyncStreamReader<TResponse> ResponseStream { get; }
}
