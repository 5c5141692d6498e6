using Google.Protobuf;
using Grpc.Core;

namespace LogBroker.Rpc.Server;

/// <summary>Converts rich statuses and marshaller exceptions to the types of Grpc.Core. Pure.</summary>
public static class ServerErrors
{
    /// <summary>Ends a call, when its handler returns, with code, message and details.</summary>
    public static void SetStatus(this ServerCallContext context, Google.Rpc.Status status)
    {
        context.Status = new((Grpc.Core.StatusCode)status.Code, status.Message);
        context.ResponseTrailers.Add(GrpcProtocol.StatusDetailsHeader, status.ToByteArray());
    }

    /// <summary>The exception that ends a call with code, message and details.</summary>
    public static Grpc.Core.RpcException ToException(this Google.Rpc.Status status) => new(
        new((Grpc.Core.StatusCode)status.Code, status.Message),
        new Grpc.Core.Metadata { { GrpcProtocol.StatusDetailsHeader, status.ToByteArray() } });

    /// <summary>Converts the exception of a codec that refused its input.</summary>
    internal static Grpc.Core.RpcException ToGrpcCoreException(this RpcException refusal) =>
        new(new((Grpc.Core.StatusCode)refusal.StatusCode, refusal.Status.Detail, refusal.InnerException));
}
