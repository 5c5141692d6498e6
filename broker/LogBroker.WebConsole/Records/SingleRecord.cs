using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Reads or writes one record.</summary>
internal static class SingleRecord
{
    /// <summary>Reads the record that the parameters topic, partition and offset name.</summary>
    public static async Task<ConsumedRecord> ReadAsync(ApiCall call)
    {
        int[] partition = call.Partitions ?? throw new ArgumentException("the parameter partition is missing");
        long offset = call.Number("offset") ?? throw new ArgumentException("the parameter offset is missing");
        long end = (await call.Client.ListOffsetsAsync(call.Topic, Position.End, partition, call.Cancellation))[0].Offset;
        long start = (await call.Client.ListOffsetsAsync(call.Topic, Position.Start, partition, call.Cancellation))[0].Offset;
        if (offset >= start && offset < end)
        {
            await foreach (ConsumedRecord found in call.Client.ReadAsync(
                call.Topic, Position.At(offset), Position.At(offset + 1), partition, PartitionPager.Options, call.Cancellation))
            {
                return found.Copy();
            }
        }

        throw new LogBrokerException(ErrorCode.OffsetOutOfRange, $"{call.Topic}/{partition[0]} has no record at offset {offset}: "
            + (offset < start ? $"it was deleted, and the partition starts at {start}"
                : offset < end ? "it was compacted away, aborted, or is a transaction marker"
                : $"the partition ends at {end}"));
    }

    public static async Task<ProduceReceipt> WriteAsync(ApiCall call, string topic, ProducerRecord record)
    {
        await using Producer producer = call.Client.CreateProducer(new() { DeliveryTimeout = call.Client.Options.RequestTimeout });

        // Not cancelled, because only the producer's own result distinguishes "not written" from "outcome unknown".
        return await producer.ProduceAsync(topic, record, CancellationToken.None);
    }
}
