using System.Buffers.Binary;
using System.Runtime.InteropServices;
using LogBroker.Kafka;

namespace LogBroker.Mirror.Source.Client;

/// <summary>Fetches without a session, so that any connection can serve any fetch.</summary>
internal static class RecordRequests
{
    public const sbyte ReadCommitted = 1;

    /// <summary>The base offset and the length, with which a batch starts in every message format.</summary>
    private const int BatchPrefixBytes = 12;

    public static async Task<SourceFetch> FetchAsync(
        BrokerConnection connection,
        IReadOnlyList<FetchPosition> positions,
        SourceFetchLimits limits,
        TimeSpan timeout,
        CancellationToken cancellation)
    {
        var request = new FetchRequest
        {
            MaxWaitMs = (int)limits.WaitMax.TotalMilliseconds,
            MinBytes = 1,
            MaxBytes = limits.BytesMax,
            IsolationLevel = ReadCommitted,
            Topics = [.. TopicsOf(positions, limits.PartitionBytesMax)],
        };
        short version = connection.VersionOf(KafkaApi.Fetch);
        if (request.Topics.Any(topic => topic.TopicId == Guid.Empty))
        {
            version = Math.Min(version, SourceVersions.FetchByNameMax);
        }

        (FetchResponse response, ResponseBuffer buffer) =
            await connection.ExchangeAsync<FetchResponse>(KafkaApi.Fetch, version, request, timeout + limits.WaitMax, cancellation);
        try
        {
            SourceErrors.ThrowIfAny(KafkaApi.Fetch, response.ErrorCode);

            // The broker ignores the connection for this long, which the next request would take for a timeout.
            await Task.Delay(Math.Max(response.ThrottleTimeMs, 0), cancellation);
            return new SourceFetch(PartitionsOf(request, response, positions.Count), buffer);
        }
        catch
        {
            buffer.Dispose();
            throw;
        }
    }

    /// <summary>Groups only neighbouring positions, to keep the caller's order.</summary>
    private static IEnumerable<FetchRequest.FetchTopic> TopicsOf(IReadOnlyList<FetchPosition> positions, int partitionBytesMax)
    {
        var partitions = new List<FetchRequest.FetchPartition>(positions.Count);
        for (int at = 0; at < positions.Count; at++)
        {
            FetchPosition position = positions[at];
            partitions.Add(new()
            {
                Partition = position.Partition.Index,
                FetchOffset = position.Offset,
                CurrentLeaderEpoch = position.LeaderEpoch,
                PartitionMaxBytes = partitionBytesMax,
            });
            if (at + 1 == positions.Count || positions[at + 1].Partition.Topic != position.Partition.Topic)
            {
                yield return new() { Topic = position.Partition.Topic, TopicId = position.TopicId, Partitions = [.. partitions] };
                partitions.Clear();
            }
        }
    }

    private static List<FetchedPartition> PartitionsOf(FetchRequest request, FetchResponse response, int capacity)
    {
        Dictionary<Guid, string> names = request.Topics.DistinctBy(t => t.TopicId).ToDictionary(t => t.TopicId, t => t.Topic);
        var partitions = new List<FetchedPartition>(capacity);
        foreach (FetchResponse.FetchableTopicResponse topic in response.Responses)
        {
            string name = topic.TopicId == Guid.Empty ? topic.Topic : names.GetValueOrDefault(topic.TopicId, "");
            foreach (FetchResponse.PartitionData data in topic.Partitions)
            {
                SourceAbortedTransaction[] aborted = data.AbortedTransactions is [_, ..] listed
                    ? [.. listed.OrderBy(a => a.FirstOffset).Select(a => new SourceAbortedTransaction(a.ProducerId, a.FirstOffset))]
                    : [];
                partitions.Add(new(
                    new(name, data.PartitionIndex),
                    (KafkaError)data.ErrorCode,
                    data.LogStartOffset,
                    data.LastStableOffset,
                    data.HighWatermark,
                    aborted,
                    WithoutPartialBatch(MemoryMarshal.AsMemory(data.Records.Bytes.First))));
            }
        }

        return partitions;
    }

    private static Memory<byte> WithoutPartialBatch(Memory<byte> records)
    {
        Span<byte> rest = records.Span;
        while (rest.Length >= BatchPrefixBytes)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(rest[sizeof(long)..]);
            if (length < 0)
            {
                // Damaged, not partial: the caller reports it with its offset.
                return records;
            }

            if (length > rest.Length - BatchPrefixBytes)
            {
                break;
            }

            rest = rest[(BatchPrefixBytes + length)..];
        }

        return records[..^rest.Length];
    }
}
