using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using LogBroker.Bench.Results;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>
/// Fetches a topic of one partition from its start. It keeps a pace, so that both brokers carry the same load for as long as the
/// producers are measured, and it does not parse records, so that it leaves the CPU to them.
/// </summary>
internal static class BacklogReader
{
    private const short FetchVersion = 11;
    private const int FetchBytesMax = 1024 * 1024;
    private const int LengthAt = 8;
    private const int BytesBeforeBody = 12;
    private const int LastOffsetDeltaAt = 23;

    /// <summary>Reads until the end of the log, or until <paramref name="load"/> has ended.</summary>
    /// <exception cref="BenchException">The broker refused a fetch.</exception>
    public static async Task<Throughput> ReadAsync(
        string leader, string topic, double bytesPerSecond, Task load, CancellationToken cancellationToken)
    {
        await using KafkaConnection connection = await KafkaConnection.OpenAsync(leader, cancellationToken);
        var clock = Stopwatch.StartNew();
        long offset = 0;
        long bytes = 0;
        long end = long.MaxValue;
        while (offset < end && !load.IsCompleted)
        {
            FetchResponse response =
                await connection.RequestAsync<FetchResponse>(RequestOf(topic, offset), FetchVersion, cancellationToken);
            if (response.Responses is not [{ Partitions: [{ ErrorCode: 0 } found] }])
            {
                throw new BenchException($"the fetch of the backlog at offset {offset} was refused");
            }

            end = found.HighWatermark;
            (offset, int wholeBytes) = SkipWholeBatches(found.Records.Bytes, offset);
            bytes += wholeBytes;
            TimeSpan ahead = TimeSpan.FromSeconds(bytes / bytesPerSecond) - clock.Elapsed;
            if (ahead > TimeSpan.Zero)
            {
                await Task.Delay(ahead, cancellationToken);
            }
        }

        return new Throughput(offset, bytes, clock.Elapsed.TotalSeconds);
    }

    private static FetchRequest RequestOf(string topic, long offset)
    {
        var partition = new FetchRequest.FetchPartition { FetchOffset = offset, PartitionMaxBytes = FetchBytesMax };
        return new FetchRequest { MinBytes = 1, Topics = [new FetchRequest.FetchTopic { Topic = topic, Partitions = [partition] }] };
    }

    /// <summary>Kafka may end a response in the middle of a batch.</summary>
    private static (long NextOffset, int Bytes) SkipWholeBatches(in ReadOnlySequence<byte> records, long offset)
    {
        ReadOnlySpan<byte> all = records.IsSingleSegment ? records.FirstSpan : records.ToArray();
        int at = 0;
        while (all.Length - at >= BytesBeforeBody)
        {
            ReadOnlySpan<byte> batch = all[at..];
            int size = BytesBeforeBody + BinaryPrimitives.ReadInt32BigEndian(batch[LengthAt..]);
            if (size > batch.Length)
            {
                break;
            }

            offset = BinaryPrimitives.ReadInt64BigEndian(batch) + BinaryPrimitives.ReadInt32BigEndian(batch[LastOffsetDeltaAt..]) + 1;
            at += size;
        }

        return (offset, at);
    }
}
