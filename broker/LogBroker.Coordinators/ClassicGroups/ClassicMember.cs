using LogBroker.Kafka;

namespace LogBroker.Coordinators;

/// <summary>A member of a <see cref="ClassicGroupMachine"/>. The properties up to <see cref="Assignment"/> are persisted.</summary>
internal sealed class ClassicMember(string id, string? instanceId)
{
    public string Id => id;

    /// <summary>Its static membership id, or null.</summary>
    public string? InstanceId => instanceId;

    public string ClientId { get; private set; } = "";

    public string Host { get; private set; } = "";

    public int SessionTimeoutMs { get; private set; }

    public int RebalanceTimeoutMs { get; private set; }

    /// <summary>Its supported protocols in order of preference. A member loaded from a record has only the one in use.</summary>
    public IReadOnlyList<ClassicProtocol> Protocols { get; private set; } = [];

    public byte[] Assignment { get; set; } = [];

    // In-memory state, not persisted.

    /// <summary>The id of its pending join request, or 0.</summary>
    public long JoinRequest { get; set; }

    /// <summary>The id of its pending sync request, or 0.</summary>
    public long SyncRequest { get; set; }

    /// <summary>True when it has sent SyncGroup in this generation.</summary>
    public bool HasSynced { get; set; } = true;

    public long LastSeenMs { get; set; }

    /// <summary>True while a request is pending. Its session does not expire during that time.</summary>
    public bool IsWaiting => JoinRequest != 0 || SyncRequest != 0;

    /// <summary>The names of its protocols, each once.</summary>
    public IEnumerable<string> ProtocolNames => Protocols.Select(p => p.Name).Distinct(StringComparer.Ordinal);

    /// <summary>Copies the member's metadata from a join request.</summary>
    public void Update(ClassicJoin join)
    {
        ClientId = join.ClientId;
        Host = join.Host;
        Protocols = join.Protocols;
        SessionTimeoutMs = join.SessionTimeoutMs;
        RebalanceTimeoutMs = join.RebalanceTimeoutMs > 0 ? join.RebalanceTimeoutMs : join.SessionTimeoutMs;
    }

    /// <summary>Returns its metadata for a protocol, or an empty array.</summary>
    public byte[] MetadataFor(string? protocol) => Protocols.FirstOrDefault(p => p.Name == protocol).Metadata ?? [];

    /// <summary>True if these protocols and their metadata equal the stored ones.</summary>
    public bool HasProtocols(IReadOnlyList<ClassicProtocol> protocols) =>
        protocols.Count == Protocols.Count
        && protocols.Zip(Protocols).All(p => p.First.Name == p.Second.Name && p.First.Metadata.AsSpan().SequenceEqual(p.Second.Metadata));

    public GroupMetadataValue.MemberMetadata ToRecord(string? protocol) => new()
    {
        MemberId = id,
        GroupInstanceId = instanceId,
        ClientId = ClientId,
        ClientHost = Host,
        SessionTimeout = SessionTimeoutMs,
        RebalanceTimeout = RebalanceTimeoutMs,
        Subscription = MetadataFor(protocol),
        Assignment = Assignment,
    };

    public static ClassicMember Of(GroupMetadataValue.MemberMetadata record, string? protocol) => new(
        record.MemberId, record.GroupInstanceId)
    {
        ClientId = record.ClientId,
        Host = record.ClientHost,
        SessionTimeoutMs = record.SessionTimeout,
        RebalanceTimeoutMs = record.RebalanceTimeout > 0 ? record.RebalanceTimeout : record.SessionTimeout,
        Protocols = protocol is null ? [] : [new ClassicProtocol(protocol, record.Subscription)],
        Assignment = record.Assignment,
    };
}
