using Google.Protobuf;

namespace LogBroker.Rpc.Server;

/// <summary>Adapts our methods and marshallers to the types of Grpc.Core. Pure.</summary>
internal static class Codecs
{
    public static Grpc.Core.Method<TRequest, TResponse> Of<TRequest, TResponse>(Method<TRequest, TResponse> method) => new(
        (Grpc.Core.MethodType)method.Type,
        method.ServiceName,
        method.Name,
        Of(method.RequestMarshaller, method),
        Of(method.ResponseMarshaller, method));

    /// <summary>
    /// Reads in place from Kestrel's buffer and writes into the response buffer. For a large message it writes only the prefix; the body is
    /// written by <see cref="ResponsePipe"/> piece by piece, so that a client that reads slowly does not make the server hold all of it.
    /// </summary>
    private static Grpc.Core.Marshaller<T> Of<T>(Marshaller<T> marshaller, Method method) => new(
        (message, context) =>
        {
            int size = marshaller.GetSize(message);
            context.SetPayloadLength(size);
            var output = context.GetBufferWriter();
            if (output is ResponsePipe pipe && size > pipe.WholeMessageBytesMax)
            {
                DeferBody(pipe, marshaller, message);
            }
            else
            {
                marshaller.Serialize(message, output);
            }

            context.Complete();
        },
        context =>
        {
            try
            {
                return marshaller.Deserialize(context.PayloadAsReadOnlySequence());
            }
            catch (InvalidProtocolBufferException e)
            {
                throw new Grpc.Core.RpcException(new Grpc.Core.Status(
                    Grpc.Core.StatusCode.InvalidArgument, $"A request of {method.FullName} does not parse: {e.Message}"));
            }
            catch (RpcException e)
            {
                throw e.ToGrpcCoreException();
            }
        });

    /// <summary>A method of its own, so that small messages do not pay for the closure.</summary>
    private static void DeferBody<T>(ResponsePipe pipe, Marshaller<T> marshaller, T message) =>
        pipe.DeferBody((writer, cancellationToken) => marshaller.SerializeAsync(message, writer, cancellationToken));
}
