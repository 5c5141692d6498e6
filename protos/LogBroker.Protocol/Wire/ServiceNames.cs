namespace LogBroker.Protocol;

/// <summary>The full names of the gRPC services, as constants: building the descriptors would cost a tenth of startup time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ServiceNames
{
    /// <summary>Users, ACLs and quotas.</summary>
    public const string Access = "logbroker.v1.Access";

    /// <summary>The archive, and restores from it.</summary>
    public const string Archive = "logbroker.v1.Archive";

    /// <summary>The cluster and its nodes.</summary>
    public const string Cluster = "logbroker.v1.Cluster";

    /// <summary>Reading.</summary>
    public const string Consumer = "logbroker.v1.Consumer";

    /// <summary>Consumer groups.</summary>
    public const string Groups = "logbroker.v1.Groups";

    /// <summary>Mirror topics.</summary>
    public const string Mirrors = "logbroker.v1.Mirrors";

    /// <summary>The node-to-node protocol.</summary>
    public const string Peer = "logbroker.peer.v1.Peer";

    /// <summary>Writing.</summary>
    public const string Producer = "logbroker.v1.Producer";

    /// <summary>Work queues.</summary>
    public const string Queues = "logbroker.v1.Queues";

    /// <summary>The schema registry.</summary>
    public const string Schemas = "logbroker.v1.Schemas";

    /// <summary>Look-ups by key.</summary>
    public const string Tables = "logbroker.v1.Tables";

    /// <summary>Transactions.</summary>
    public const string Transactions = "logbroker.v1.Transactions";

    /// <summary>Topics.</summary>
    public const string Topics = "logbroker.v1.Topics";
}
