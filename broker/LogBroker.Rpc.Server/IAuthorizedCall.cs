namespace LogBroker.Rpc.Server;

/// <summary>The authorization of a call: a request feature, set by <see cref="GrpcServerOptions.Admit"/>.</summary>
public interface IAuthorizedCall
{
    /// <summary>False keeps the call on HTTP/2, because a second, direct connection would count against the caller's quota.</summary>
    bool MayConnectDirectly { get; }

    /// <summary>
    /// Polled several times a second while the call runs. Returns why it must end, or null. It then ends with UNAVAILABLE, so that the
    /// client retries with its current credentials.
    /// </summary>
    string? Recheck();
}
