using Google.Protobuf;
using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Queues;
using LogBroker.Rpc.Server;
using LogBroker.Storage;

namespace LogBroker.Server.GrpcApi;

/// <summary>The methods <c>Receive</c> and <c>Settle</c>, for workers without a stream.</summary>
internal sealed class UnaryWork(IBroker broker)
{
    private const int RecordsMax = 1_000;

    public async Task<ReceiveResponse> Receive(ReceiveRequest request, ServerCallContext context)
    {
        AuthorizedCall call = AuthorizedCall.Of(context);
        await call.Throttle.WaitAsync(QuotaKeys.ConsumerByteRate, context.CancellationToken);
        Result<TopicPartition[]> partitions = RequestErrors.OutOfRange("max_records", request.MaxRecords, 0, RecordsMax)
            ?? RequestErrors.OutOfRange("max_wait_ms", request.MaxWaitMs, 0, Limits.FetchWaitMsMax)
            ?? QueuesService.Find(broker, request.Queue).Error
            ?? QueuesService.PartitionsOf(broker, request.Topic);
        var worker = partitions.Error ?? WorkRequests.Open(broker.Queues, call, request.Queue, request.WorkerId, WorkerProtocol.Unary);
        if (!worker.IsOk)
        {
            return context.Refuse<ReceiveResponse>(worker.Error);
        }

        // If this node leads none, the error of the first partition names a leader.
        TopicPartition[] led = [.. partitions.Value.Where(p => broker.Find(p).Leader == broker.NodeId).DefaultIfEmpty(partitions.Value[0])];
        Random.Shared.Shuffle(led);
        var fetch = new QueueFetch(
            led, Math.Max(request.MaxRecords, 1), call.Throttle.CapFetchBytes(Limits.FetchPartitionBytesDefault), request.MaxWaitMs)
        {
            OnFiltered = call.Throttle.ChargeFetched,
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, context.Stopping);
        QueueDelivery[] deliveries = await worker.Value.Send([], fetch, stop.Token).Fetched;
        try
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            call.RequireValid();
            var response = new ReceiveResponse();
            BrokerError?[] errors = [.. deliveries.Select(delivery => delivery.Error ?? Decode(delivery, response))];
            call.Throttle.Charge(QuotaKeys.ConsumerByteRate, response.CalculateSize());
            call.Traffic.OnDelivered(deliveries);
            return response.Records.Count == 0 && errors.FirstOrDefault(static e => e is not null) is { } error
                ? context.Refuse<ReceiveResponse>(error)
                : response;
        }
        catch
        {
            await WorkRequests.GiveBackAsync(worker.Value, deliveries);
            throw;
        }
        finally
        {
            foreach (var delivery in deliveries)
            {
                delivery.Dispose();
            }

            worker.Value.Close();
        }
    }

    public async Task<SettleResponse> Settle(SettleRequest request, ServerCallContext context)
    {
        Result<PartitionSettlements[]> settlements = WorkRequests.SettlementsOf(request.Partitions, "partitions");
        Result<IQueueWorker> worker = settlements.Error ?? QueuesService.Find(broker, request.Queue).Error
            ?? WorkRequests.Open(broker.Queues, AuthorizedCall.Of(context), request.Queue, request.WorkerId, WorkerProtocol.Unary);
        if (!worker.IsOk)
        {
            return context.Refuse<SettleResponse>(worker.Error);
        }

        Result<SettleOutcome[]>[] results = await worker.Value.Send(settlements.Value, null, CancellationToken.None).Settled;
        worker.Value.Close();
        return new SettleResponse
        {
            Partitions = { settlements.Value.Zip(results, (s, result) => WorkRequests.ToMessage(s.Partition, result, context.Addresses)) },
        };
    }

    /// <summary>Adds the acquired records of a delivery to a response. Returns the error of a batch that cannot be read.</summary>
    private static BrokerError? Decode(QueueDelivery delivery, ReceiveResponse response)
    {
        using SliceMemory batches = delivery.Batches.Open();
        using var decompressed = new RecordMemory();
        ReadOnlySpan<AcquiredRange> ranges = delivery.Ranges;
        for (ReadOnlyMemory<byte> rest = batches.Bytes; !rest.IsEmpty;)
        {
            BrokerError? error = RecordReader.TryOpen(rest, InflationBounds.BytesMax, decompressed, out RecordReader reader);
            while (error is null && ranges is [var range, ..] && reader.MoveNext())
            {
                if (reader.CurrentOffset.Value >= range.First)
                {
                    response.Records.Add(ToMessage(reader.Current, delivery, range.Attempt));
                    if (reader.CurrentOffset.Value >= range.Last)
                    {
                        ranges = ranges[1..];
                    }
                }
            }

            if ((error ?? reader.Error) is { } damage)
            {
                return damage;
            }

            rest = rest[reader.TotalBytes..];
        }

        return null;
    }

    private static ReceivedRecord ToMessage(LogRecord record, QueueDelivery delivery, int attempt)
    {
        var message = new ReceivedRecord
        {
            Topic = delivery.Partition.Topic,
            Partition = delivery.Partition.Partition,
            Offset = record.Offset.Value,
            Attempt = attempt,
            Generation = delivery.Generation,
            LockMs = delivery.LockMs,
            TimestampMs = record.TimestampMs,
        };
        if (record.Key is { } key)
        {
            message.Key = ByteString.CopyFrom(key.Span);
        }

        if (record.Value is { } value)
        {
            message.Value = ByteString.CopyFrom(value.Span);
        }

        foreach (RecordHeader header in record.Headers)
        {
            message.Headers.Add(header.Value is { } bytes
                ? new ReceivedRecord.Types.Header { Key = header.Key, Value = ByteString.CopyFrom(bytes.Span) }
                : new ReceivedRecord.Types.Header { Key = header.Key });
        }

        return message;
    }
}
