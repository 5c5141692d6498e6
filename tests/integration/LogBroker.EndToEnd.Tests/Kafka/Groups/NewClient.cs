using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A member of Kafka's new group protocol that a test drives.</summary>
internal sealed class NewClient(KafkaConnection kafka, string group, string topic) : IAsyncDisposable
{
    public string Id { get; set; } = Guid.NewGuid().ToString("N");

    public string? InstanceId { get; init; }

    public int Epoch { get; set; }

    /// <summary>Its latest assignment, by topic.</summary>
    public ConsumerGroupHeartbeatResponse.AssignedTopic[] Holds { get; private set; } = [];

    public int[] Partitions => [.. Holds.SelectMany(t => t.Partitions).Order()];

    /// <summary>The heartbeat that joins the group.</summary>
    public ConsumerGroupHeartbeatRequest Join() => new()
    {
        GroupId = group,
        MemberId = Id,
        InstanceId = InstanceId,
        RebalanceTimeoutMs = 30_000,
        SubscribedTopicNames = [topic],
        TopicPartitions = [],
    };

    /// <summary>A regular heartbeat. With <paramref name="holds"/> it acknowledges the latest assignment.</summary>
    public ConsumerGroupHeartbeatRequest Beat(bool holds = false) => new()
    {
        GroupId = group,
        MemberId = Id,
        InstanceId = InstanceId,
        MemberEpoch = Epoch,
        TopicPartitions = !holds ? null
            : [.. Holds.Select(t => new ConsumerGroupHeartbeatRequest.HeldTopic { TopicId = t.TopicId, Partitions = t.Partitions })],
    };

    /// <summary>Sends a heartbeat, and updates the member from the response.</summary>
    public async Task<ConsumerGroupHeartbeatResponse> RequestAsync(ConsumerGroupHeartbeatRequest request, short version = 1)
    {
        ConsumerGroupHeartbeatResponse response = await kafka.RequestAsync<ConsumerGroupHeartbeatResponse>(request, version);
        if (response.ErrorCode == 0)
        {
            (Id, Epoch, Holds) = (response.MemberId ?? Id, response.MemberEpoch, response.Assignment?.TopicPartitions ?? Holds);
        }

        return response;
    }

    public async Task<KafkaError> CodeOfAsync(ConsumerGroupHeartbeatRequest request, short version = 1) =>
        (KafkaError)(await RequestAsync(request, version)).ErrorCode;

    public async Task JoinAsync() => Assert.Equal(KafkaError.None, await CodeOfAsync(Join()));

    public async Task LeaveAsync()
    {
        Epoch = -1;
        Assert.Equal(KafkaError.None, await CodeOfAsync(Beat()));
    }

    public ValueTask DisposeAsync() => kafka.DisposeAsync();
}
