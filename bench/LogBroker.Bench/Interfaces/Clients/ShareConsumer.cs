using LogBroker.Bench.Systems;
using LogBroker.Kafka;

namespace LogBroker.Bench.Interfaces;

/// <summary>The requests of Kafka's share consumer, which Confluent.Kafka lacks, for a queue on one partition.</summary>
internal static class ShareConsumer
{
    private const sbyte Accept = 1;
    private const sbyte ExactlyMaxRecords = 1;
    private const int Closing = -1;

    /// <summary>Joins the queue, whose topic has the same name, accepts that many jobs, and leaves.</summary>
    public static async Task AcceptAsync(KafkaCalls kafka, string queue, long jobs, int recordsPerFetch)
    {
        string member = Guid.NewGuid().ToString();
        MetadataResponse metadata =
            await kafka.RequestAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = queue }] }, 12);
        await kafka.RequestAsync<ShareGroupHeartbeatResponse>(
            new ShareGroupHeartbeatRequest { GroupId = queue, MemberId = member, SubscribedTopicNames = [queue] }, 1);

        async Task<ShareFetchResponse.AcquiredOffsets[]> FetchAsync(int epoch, ShareFetchResponse.AcquiredOffsets[] done)
        {
            ShareFetchRequest.AcknowledgementBatch[] accepted = Array.ConvertAll(done, range => new ShareFetchRequest.AcknowledgementBatch
            {
                FirstOffset = range.FirstOffset,
                LastOffset = range.LastOffset,
                AcknowledgeTypes = [Accept],
            });
            var request = new ShareFetchRequest
            {
                GroupId = queue,
                MemberId = member,
                ShareSessionEpoch = epoch,
                MaxWaitMs = 1_000,
                MaxRecords = recordsPerFetch,
                ShareAcquireMode = ExactlyMaxRecords,
                Topics = [new() { TopicId = metadata.Topics[0].TopicId, Partitions = [new() { AcknowledgementBatches = accepted }] }],
            };
            ShareFetchResponse response = await kafka.RequestAsync<ShareFetchResponse>(request, 2);
            ShareFetchResponse.PartitionData? data = response.Responses.SelectMany(topic => topic.Partitions).SingleOrDefault();
            if (response.ErrorCode != 0 || data is { ErrorCode: not 0 })
            {
                throw new BenchException($"ShareFetch failed: {response.ErrorMessage}{data?.ErrorMessage}");
            }

            return data?.AcquiredRecords ?? [];
        }

        ShareFetchResponse.AcquiredOffsets[] acquired = [];
        for (int epoch = 0; jobs > 0; epoch++)
        {
            acquired = await FetchAsync(epoch, acquired);
            jobs -= acquired.Sum(range => range.LastOffset - range.FirstOffset + 1);
        }

        await FetchAsync(Closing, acquired);
        await kafka.RequestAsync<ShareGroupHeartbeatResponse>(
            new ShareGroupHeartbeatRequest { GroupId = queue, MemberId = member, MemberEpoch = Closing }, 1);
    }
}
