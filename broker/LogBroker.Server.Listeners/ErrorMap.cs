using Grpc.Core;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using RpcStatus = Google.Rpc.Status;

namespace LogBroker.Server.Listeners;

/// <summary>Converts the broker's errors to gRPC statuses. Pure.</summary>
public static class ErrorMap
{
    /// <summary>
    /// Converts an error to a status with code, message and details. For an error that contains a node's address, use
    /// <see cref="GrpcAddresses"/>, which picks the address for the client's listener.
    /// </summary>
    public static RpcStatus ToStatus(BrokerError error) => Protocol.StatusDetails.ToStatus(error);

    /// <summary>Creates an exception that fails the call, for code that cannot simply return from the handler.</summary>
    public static RpcException Exception(BrokerError error) => ToStatus(error).ToException();
}
