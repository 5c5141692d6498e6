using System.Collections.Concurrent;
using LogBroker.Kafka;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Auto-creates requested topics in the background; clients retry until the topic exists. Thread-safe.</summary>
internal sealed class TopicAutoCreation(CreateTopicsHandler creation)
{
    /// <summary>The limit on concurrent creations. Further topics are created on the client's next request.</summary>
    private const int InProgressMax = 100;

    private readonly ConcurrentDictionary<string, bool> _inProgress = new(StringComparer.Ordinal);

    /// <summary>Starts creating a topic, unless that is already in progress.</summary>
    public void Begin(string topic, Caller caller)
    {
        if (_inProgress.Count < InProgressMax && _inProgress.TryAdd(topic, true))
        {
            _ = Task.Run(() => CreateAsync(topic, caller));
        }
    }

    private async Task CreateAsync(string topic, Caller caller)
    {
        try
        {
            var request = new CreateTopicsRequest
            {
                Topics =
                [
                    new CreateTopicsRequest.CreatableTopic
                    {
                        Name = topic,
                        NumPartitions = CreateTopicsHandler.Default,
                        ReplicationFactor = CreateTopicsHandler.Default,
                        Assignments = [],
                        Configs = [],
                    },
                ],
            };
            _ = await creation.RunAsync(request, caller, creation.VersionMax, CancellationToken.None);
        }
        finally
        {
            _ = _inProgress.TryRemove(topic, out _);
        }
    }
}
