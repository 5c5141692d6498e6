using System.Collections.Concurrent;
using LogBroker.Kafka;

namespace LogBroker.Server;

/// <summary>
/// Creates topics that clients ask for and that do not exist. Nobody waits for it: clients ask again until the topic is there. Thread-safe.
/// </summary>
internal sealed class TopicAutoCreation(CreateTopicsHandler creation)
{
    /// <summary>Creations at the same time; a client that asks for more names gets the others at its next request.</summary>
    private const int UnderWayMax = 100;

    private readonly ConcurrentDictionary<string, bool> _underWay = new(StringComparer.Ordinal);

    /// <summary>Begins to create a topic, unless that is under way.</summary>
    public void Begin(string topic, Caller caller)
    {
        if (_underWay.Count < UnderWayMax && _underWay.TryAdd(topic, true))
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
            _ = _underWay.TryRemove(topic, out _);
        }
    }
}
