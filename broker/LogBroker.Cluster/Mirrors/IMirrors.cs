using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Cluster;

/// <summary>
/// The calls for mirror topics, besides the import of batches (<see cref="ProduceCommand.Import"/>). Thread-safe; expected failures come
/// back as errors.
/// </summary>
public interface IMirrors
{
    /// <summary>Returns null if the controller's current metadata has the topic as a mirror of this source.</summary>
    ValueTask<BrokerError?> CheckSource(string topic, string source, CancellationToken cancellation);

    /// <summary>Stores a group's offsets from the source, all or none. Must be called on the group's coordinator.</summary>
    ValueTask<Result<OffsetImport>> ImportOffsets(string group, IReadOnlyList<OffsetToStore> offsets, CancellationToken cancellation);

    /// <summary>Keeps a report in memory, if its topic is a mirror. The caller must not change it afterwards.</summary>
    void Report(MirrorLag lag);

    /// <summary>The last report that this node received for a topic's present source, and its age; null if there is none.</summary>
    (MirrorLag Lag, long AgeMs)? LastReport(TopicId topic);
}
