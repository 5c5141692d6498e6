namespace LogBroker.Rpc;

/// <summary>The options of one call. Immutable.</summary>
/// <param name="headers">Sent with the request; must not be modified afterwards.</param>
/// <param name="timeout">
/// The call's deadline, from its start; enforced here and, through <c>grpc-timeout</c>, by the server. Null: none.
/// </param>
/// <param name="cancellationToken">Cancels the call, whatever state it is in.</param>
public readonly struct CallOptions(
    Metadata? headers = null, TimeSpan? timeout = null, CancellationToken cancellationToken = default)
{
    /// <summary>Sent with the request; null for none.</summary>
    public Metadata? Headers { get; } = headers;

    /// <summary>The call's deadline, from its start; null for none.</summary>
    public TimeSpan? Timeout { get; } = timeout;

    /// <summary>Cancels the call.</summary>
    public CancellationToken CancellationToken { get; } = cancellationToken;

    /// <summary>
    /// Lets a busy duplex call move its messages to a direct connection, where the server offers one: a second connection to the same
    /// address, without HTTP/2's frames. Where that connection cannot be made, the call stays on HTTP/2. Default false.
    /// </summary>
    public bool AllowDirectConnection { get; init; }
}
