namespace LogBroker.Rpc.Server;

/// <summary>What a call was admitted with: a feature of its request, set by <see cref="GrpcServerOptions.Admit"/>.</summary>
public interface ICallPass
{
    /// <summary>False keeps the call on HTTP/2, because its caller cannot spare a second connection.</summary>
    bool MayConnectDirectly { get; }

    /// <summary>
    /// Asked several times a second while the call runs: why it must end, or null. It then ends with UNAVAILABLE, so that the client
    /// comes again with the credentials that it has now.
    /// </summary>
    string? Review();
}
