using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Configuration;

/// <summary>The configuration keys for membership changes; a part of <see cref="ConfigTable"/>.</summary>
public static class ClusterKeys
{
    public static readonly ConfigKey Join = new("Cluster:Join", ConfigType.Text, "",
        "For a node that joins a running cluster: the peer address of any member, or several separated by commas. Start the node with an "
        + "empty data directory and the id given to `logbroker cluster add-node`; it waits until that command has run. It learns and "
        + "stores the member list and its own peer address, so it can restart with the same value even if that member is gone. It never "
        + "bootstraps a cluster.")
    { AllowsEmpty = true, Max = 2048, ShortFlag = "--join", HelpName = "HOST:PEERPORT,…" };

    public static readonly ConfigKey MetadataVoters = new("Cluster:MetadataVoters", ConfigType.Integer, "5",
        "The maximum number of voters in the metadata quorum; other nodes only replicate the metadata. The controller picks the largest "
        + "odd number up to this whenever a node is added, removed, replaced or given up, or returns. Use the same value on every node.")
    { Min = 1, Max = VoterSets.NodesMax };

    public static readonly ConfigKey AutoBalance = new("Cluster:AutoBalance", ConfigType.Flag, "false",
        "Whether the controller balances replicas and leaders automatically, one move at a time and only while the cluster is healthy. "
        + "Use the same value on every node.");

    public static readonly ConfigKey ReplaceAfter = new("Cluster:ReplaceAfter", ConfigType.Duration, "30m",
        "How long a node may be unreachable before the controller moves its replicas to other nodes. -1 never moves them.")
    { Min = DefaultKeys.ReplaceAfterMsMin, AllowsUnbounded = true, DefaultKey = DefaultKeys.ReplaceAfter };
}
