using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A member of Kafka's new group protocol that does what a test tells it.</summary>
internal sealed class NewClient(KafkaConnection kafka, string group, string topic) : IAsyncDisposable
{
    public string Id { get; set; } = Guid.NewGuid().ToString("N");

    public string? InstanceId { get; init; }

    public int Epoch { get; set; }

    /// <summary>What it was told last, by topic.</summary>
    public ConsumerGroupHeartbeatResponse.AssignedTopic[] Holds { get; private set; } = [];

    public int[] Partitions => [.. Holds.SelectMany(t => t.Partitions).Order()];

    /// <summary>What a member says when it joins.</summary>
    public ConsumerGroupHeartbeatRequest Join() => new()
    {
        GroupId = group,
        MemberId = Id,
        InstanceId = InstanceId,
        RebalanceTimeoutMs = 30_000,
        SubscribedTopicNames = [topic],
        TopicPartitions = [],
    };

    /// <summary>That it is alive, and with <paramref name="holds"/> what it was told last.</summary>
    public ConsumerGroupHeartbeatRequest Beat(bool holds = false) => new()
    {
        GroupId = group,
        MemberId = Id,
        InstanceId = InstanceId,
        MemberEpoch = Epoch,
        TopicPartitions = !holds ? null
            : [.. Holds.Select(t => new ConsumerGroupHeartbeatRequest.HeldTopic { TopicId = t.TopicId, Partitions = t.Partitions })],
    };

    /// <summary>Asks, and takes over what is answered.</summary>
    public async Task<ConsumerGroupHeartbeatResponse> AskAsync(ConsumerGroupHeartbeatRequest request, short version = 1)
    {
        ConsumerGroupHeartbeatResponse response = await kafka.AskAsync<ConsumerGroupHeartbeatResponse>(request, version);
        if (response.ErrorCode == 0)
        {
            (Id, Epoch, Holds) = (response.MemberId ?? Id, response.MemberEpoch, response.Assignment?.TopicPartitions ?? Holds);
        }

        return response;
    }

    public async Task<KafkaError> CodeOfAsync(ConsumerGroupHeartbeatRequest request, short version = 1) =>
        (KafkaError)(await AskAsync(request, version)).ErrorCode;

    public async Task JoinAsync() => Assert.Equal(KafkaError.None, await CodeOfAsync(Join()));

    public async Task LeaveAsync()
    {
        Epoch = -1;
        Assert.Equal(KafkaError.None, await CodeOfAsync(Beat()));
    }

    public ValueTask DisposeAsync() => kafka.DisposeAsync();
}
