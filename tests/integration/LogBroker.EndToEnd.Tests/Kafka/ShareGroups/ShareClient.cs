using LogBroker.Kafka;
using LogBroker.KafkaWire;
using Batch = LogBroker.Kafka.ShareFetchRequest.AcknowledgementBatch;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A share consumer of partition 0 of one topic, which sends exactly the requests that a test specifies.</summary>
internal sealed class ShareClient(KafkaConnection kafka, string group, Guid topic) : IAsyncDisposable
{
    public const sbyte Gap = 0;
    public const sbyte Accept = 1;
    public const sbyte Release = 2;
    public const sbyte Reject = 3;
    public const sbyte Renew = 4;

    /// <summary>Longer than a connection waits for a response, so a fetch that is not woken fails its test.</summary>
    public const int LongWaitMs = 60_000;

    public string Id { get; set; } = Guid.NewGuid().ToString();

    public int MemberEpoch { get; set; }

    public int SessionEpoch { get; set; }

    public short Version { get; set; } = 2;

    public KafkaConnection Kafka => kafka;

    public static Batch Ack(long first, long last, params sbyte[] types) =>
        new() { FirstOffset = first, LastOffset = last, AcknowledgeTypes = types };

    public static ShareFetchResponse.PartitionData PartitionOf(ShareFetchResponse response)
    {
        Assert.True(response.ErrorCode == 0, response.ErrorMessage);
        return Assert.Single(Assert.Single(response.Responses).Partitions);
    }

    /// <summary>The acquired ranges, such as "0-4 7-7#2". The number after # is a delivery count other than 1.</summary>
    public static string RangesOf(ShareFetchResponse response)
    {
        ShareFetchResponse.PartitionData data = PartitionOf(response);
        Assert.True(data.ErrorCode == 0 && data.AcknowledgeErrorCode == 0, data.ErrorMessage + data.AcknowledgeErrorMessage);
        Assert.Subset(
            Requests.OffsetsIn(data.Records).ToHashSet(),
            data.AcquiredRecords.SelectMany(range => Enumerable.Sequence(range.FirstOffset, range.LastOffset, 1)).ToHashSet());
        return string.Join(
            ' ', data.AcquiredRecords.Select(r => $"{r.FirstOffset}-{r.LastOffset}{(r.DeliveryCount == 1 ? "" : $"#{r.DeliveryCount}")}"));
    }

    /// <summary>Sends a heartbeat, again while the coordinator loads, and adopts the epoch of the response.</summary>
    public async Task<ShareGroupHeartbeatResponse> HeartbeatAsync(string[]? topics = null, int? epoch = null)
    {
        var request = new ShareGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = Id,
            MemberEpoch = epoch ?? MemberEpoch,
            SubscribedTopicNames = topics,
        };
        ShareGroupHeartbeatResponse response = null!;
        await Wait.UntilAsync(async () =>
            (response = await kafka.RequestAsync<ShareGroupHeartbeatResponse>(request, 1)).ErrorCode is < 14 or > 16);
        MemberEpoch = response.ErrorCode == 0 ? response.MemberEpoch : MemberEpoch;
        return response;
    }

    public async Task JoinAsync(params string[] topics) => Assert.Null((await HeartbeatAsync(topics, epoch: 0)).ErrorMessage);

    public async Task LeaveAsync() => Assert.Equal(-1, (await HeartbeatAsync(epoch: -1)).MemberEpoch);

    /// <summary>The next fetch of the session, for at most this many records.</summary>
    public ShareFetchRequest Fetch(int records = 500, int waitMs = LongWaitMs, params Batch[] acks) => new()
    {
        GroupId = group,
        MemberId = Id,
        ShareSessionEpoch = SessionEpoch,
        MaxWaitMs = waitMs,
        MaxRecords = records,
        ShareAcquireMode = 1,
        Topics = [new() { TopicId = topic, Partitions = [new() { AcknowledgementBatches = acks }] }],
    };

    public async Task<ShareFetchResponse> SendAsync(ShareFetchRequest request, Action<ShareFetchRequest>? change = null)
    {
        change?.Invoke(request);
        ShareFetchResponse response = await kafka.RequestAsync<ShareFetchResponse>(request, Version);
        SessionEpoch = response.ErrorCode == 0 ? request.ShareSessionEpoch + 1 : SessionEpoch;
        return response;
    }

    /// <summary>Waits for records, and returns their ranges.</summary>
    public async Task<string> TakeAsync(int records = 500, params Batch[] acks) =>
        RangesOf(await SendAsync(Fetch(records, LongWaitMs, acks)));

    /// <summary>The ranges of the records that are available now.</summary>
    public async Task<string> PollAsync() => RangesOf(await SendAsync(Fetch(waitMs: 0)));

    /// <summary>Sends ShareAcknowledge, and returns the error code of the response or of its partition.</summary>
    public Task<int> AcknowledgeAsync(params Batch[] acks) => AcknowledgeAsync(SessionEpoch, isRenewAck: false, acks);

    public Task<int> RenewAsync(long first, long last) => AcknowledgeAsync(SessionEpoch, isRenewAck: true, Ack(first, last, Renew));

    public async Task<int> AcknowledgeAsync(int epoch, bool isRenewAck, params Batch[] acks)
    {
        ShareAcknowledgeRequest.AcknowledgementBatch[] batches = Array.ConvertAll<Batch, ShareAcknowledgeRequest.AcknowledgementBatch>(
            acks, a => new() { FirstOffset = a.FirstOffset, LastOffset = a.LastOffset, AcknowledgeTypes = a.AcknowledgeTypes });
        var request = new ShareAcknowledgeRequest
        {
            GroupId = group,
            MemberId = Id,
            ShareSessionEpoch = epoch,
            IsRenewAck = isRenewAck,
            Topics = [new() { TopicId = topic, Partitions = [new() { AcknowledgementBatches = batches }] }],
        };
        ShareAcknowledgeResponse response = await kafka.RequestAsync<ShareAcknowledgeResponse>(request, Version);
        SessionEpoch = response.ErrorCode == 0 ? epoch + 1 : SessionEpoch;
        return response.ErrorCode != 0 ? response.ErrorCode : Assert.Single(Assert.Single(response.Responses).Partitions).ErrorCode;
    }

    /// <summary>Sets a key of the group, or deletes it if the value is null. Returns the error code.</summary>
    public async Task<int> ConfigureAsync(string key, string? value, bool validateOnly = false)
    {
        IncrementalAlterConfigsRequest.AlterableConfig config =
            new() { Name = key, Value = value, ConfigOperation = (sbyte)(value is null ? 1 : 0) };
        var request = new IncrementalAlterConfigsRequest
        {
            Resources = [new() { ResourceType = 32, ResourceName = group, Configs = [config] }],
            ValidateOnly = validateOnly,
        };
        return (await kafka.RequestAsync<IncrementalAlterConfigsResponse>(request, 1)).Responses[0].ErrorCode;
    }

    public async Task<ShareGroupDescribeResponse.DescribedGroup> DescribeAsync() =>
        (await kafka.RequestAsync<ShareGroupDescribeResponse>(new ShareGroupDescribeRequest { GroupIds = [group] }, 1)).Groups[0];

    /// <summary>The start and lag of partition 0 of a topic, or of all partitions of the group, such as "jobs/0 from 3, lag 2".</summary>
    public async Task<string> OffsetsAsync(string? name = null)
    {
        var request = new DescribeShareGroupOffsetsRequest
        {
            Groups = [new() { GroupId = group, Topics = name is null ? null : [new() { TopicName = name, Partitions = [0] }] }],
        };
        var found = (await kafka.RequestAsync<DescribeShareGroupOffsetsResponse>(request, 1)).Groups[0];
        Assert.Equal(0, found.ErrorCode);
        return string.Join("; ", found.Topics.SelectMany(t => t.Partitions.Select(
            p => p.ErrorMessage ?? $"{t.TopicName}/{p.PartitionIndex} from {p.StartOffset}, lag {p.Lag}")));
    }

    /// <summary>Sends AlterShareGroupOffsets, and returns the error code of the response or of its partition.</summary>
    public async Task<int> ResetAsync(string name, long offset, int partition = 0)
    {
        var request = new AlterShareGroupOffsetsRequest
        {
            GroupId = group,
            Topics = [new() { TopicName = name, Partitions = [new() { PartitionIndex = partition, StartOffset = offset }] }],
        };
        AlterShareGroupOffsetsResponse response = await kafka.RequestAsync<AlterShareGroupOffsetsResponse>(request, 0);
        return response.ErrorCode != 0 ? response.ErrorCode : response.Responses[0].Partitions[0].ErrorCode;
    }

    public async Task<int> DeleteGroupAsync() =>
        (await kafka.RequestAsync<DeleteGroupsResponse>(new DeleteGroupsRequest { GroupsNames = [group] }, 2)).Results[0].ErrorCode;

    public ValueTask DisposeAsync() => kafka.DisposeAsync();
}
