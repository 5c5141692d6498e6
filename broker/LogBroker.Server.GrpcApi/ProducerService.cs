using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc.Server;
using LogBroker.Server.Listeners;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Producer. Only translates between messages and broker calls.</summary>
public sealed class ProducerService(IBroker broker, StreamLimits limits)
{
    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        AddStream(table, ProducerMethods.Produce, isImport: false);
        table.Unary(ProducerMethods.InitProducer, InitProducer);
    }

    /// <summary>Registers a stream of batches: those of a producer, or imports into mirror topics.</summary>
    internal void AddStream(ServiceTable table, Rpc.Method method, bool isImport) => table.Duplex(
        method.WithCodecs(new ProduceInMarshaller(), new ProduceOutMarshaller()),
        (requests, responses, context) => Produce(requests, responses, isImport, context));

    private async Task Produce(
        IAsyncStreamReader<ProduceIn> requests, IServerStreamWriter<ProduceOut> responses, bool isImport, ServerCallContext context)
    {
        using var stream = new ProduceStream(broker, limits, AuthorizedCall.Of(context)) { IsImport = isImport };
        using var drain = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        using var stopping = context.Stopping.Register(() =>
        {
            stream.Send(new ProduceResponse { GoAway = new GoAway { Reason = "the node is stopping", RetryAfterMs = 1000 } });
            drain.CancelAfter(limits.DrainTime);
        });
        var sending = stream.SendAsync(new BufferedResponses<ProduceOut>(responses, context), context.CancellationToken);
        try
        {
            await ReceiveAsync(requests, stream, drain.Token);
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            // The node is stopping and the client kept sending: acknowledge the accepted batches, then end with OK.
        }
        finally
        {
            try
            {
                await stream.WhenAcknowledgedAsync(context.CancellationToken);
            }
            finally
            {
                stream.Complete();
                await sending;
            }
        }
    }

    private async Task ReceiveAsync(IAsyncStreamReader<ProduceIn> requests, ProduceStream stream, CancellationToken cancellationToken)
    {
        bool isOpen = false;
        while (await requests.MoveNext(cancellationToken))
        {
            var message = requests.Current;
            if (message.Kind is ProduceRequestKind.Batch && isOpen)
            {
                await stream.SubmitAsync(message, cancellationToken);
            }
            else if (message.Kind is not ProduceRequestKind.Heartbeat || !isOpen)
            {
                Open(message, stream, ref isOpen);
            }
        }
    }

    private void Open(ProduceIn message, ProduceStream stream, ref bool isOpen)
    {
        if (message.Kind is not ProduceRequestKind.Open || isOpen)
        {
            message.Records.Return();
            string problem = isOpen
                ? message.Kind is ProduceRequestKind.Open ? "is `open` a second time" : "has none of `batch` and `heartbeat`"
                : "must be `open` in the first message of the stream";
            throw ErrorMap.Exception(RequestErrors.Invalid("message", message.Kind.ToString().ToLowerInvariant(), problem));
        }

        if (RequestErrors.OutOfRange("open.client_id bytes", message.ClientIdBytes, 0, ProduceInMarshaller.ClientIdBytesMax) is { } error)
        {
            throw ErrorMap.Exception(error);
        }

        isOpen = true;
        stream.Transactional = message.TransactionalId.Length == 0
            ? null : new TransactionalSender(message.TransactionalId, AddsPartitions: true);
        stream.Send(new ProduceResponse
        {
            Opened = new ProduceOpened
            {
                NodeId = broker.NodeId.Value,
                ClusterId = broker.ClusterId.ToString(),
                BatchesInFlightMax = limits.BatchesInFlightMax,
                BytesInFlightMax = limits.BytesInFlightMax,
            },
        });
    }

    private async Task<InitProducerResponse> InitProducer(InitProducerRequest request, ServerCallContext context)
    {
        if ((RequestErrors.OutOfRange("producer_id", request.ProducerId, 0, long.MaxValue)
            ?? RequestErrors.OutOfRange("producer_epoch", request.ProducerEpoch, 0, short.MaxValue)) is { } error)
        {
            return context.Refuse<InitProducerResponse>(error);
        }

        ProducerIdentity? current = request.ProducerId == 0
            ? null
            : new ProducerIdentity(new ProducerId(request.ProducerId), (short)request.ProducerEpoch);
        var result = await broker.InitProducer(current, context.CancellationToken);
        return result.IsOk
            ? new InitProducerResponse { ProducerId = result.Value.Id.Value, ProducerEpoch = result.Value.Epoch }
            : context.Refuse<InitProducerResponse>(result.Error);
    }
}
