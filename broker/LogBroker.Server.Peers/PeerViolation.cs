using LogBroker.Rpc;

namespace LogBroker.Server.Peers;

/// <summary>
/// A protocol violation by a peer, which closes its stream. It is the inner exception of an <see cref="RpcException"/>, which distinguishes
/// it from a status that the peer sent.
/// </summary>
internal sealed class PeerViolation : Exception
{
    private PeerViolation(string what)
        : base(what)
    {
    }

    /// <summary>Creates the error; <paramref name="what"/> completes "the peer sent …".</summary>
    public static RpcException Create(string what) =>
        new(new Status(StatusCode.InvalidArgument, what), new Rpc.Metadata(), new PeerViolation(what));

    /// <summary>Describes the violation, or returns null if the exception is something else.</summary>
    public static string? Describe(Exception? exception) => exception switch
    {
        RpcException { InnerException: PeerViolation violation } => violation.Message,
        // Errors from the framing layer: a length over the limit, an unknown flag, a truncated message.
        RpcException { InnerException: null, StatusCode: StatusCode.ResourceExhausted or StatusCode.Internal } rpc => rpc.Status.Detail,
        _ => null,
    };
}
