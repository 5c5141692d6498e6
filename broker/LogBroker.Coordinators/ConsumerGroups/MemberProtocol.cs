namespace LogBroker.Coordinators;

/// <summary>The protocol between a member and its coordinator. The numbers are stored on disk.</summary>
public enum MemberProtocol
{
    /// <summary>A stream of LogBroker's own API.</summary>
    LogBroker = 0,

    /// <summary>Kafka's ConsumerGroupHeartbeat (KIP-848). The member polls for changes; the coordinator cannot push them.</summary>
    Consumer = 1,

    /// <summary>Kafka's JoinGroup, SyncGroup and Heartbeat.</summary>
    Classic = 2,
}
