using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>The configuration keys of a cluster whose nodes change; a part of <see cref="ConfigTable"/>.</summary>
internal static class ClusterKeys
{
    public static readonly ConfigKey Join = new("Cluster:Join", ConfigType.Text, "",
        "For a node that is added to a running cluster: the peer address of any member, or several separated by commas. It starts with an "
        + "empty data directory and the id of `logbroker cluster add-node`, and waits until that command was given. It learns the other "
        + "nodes and its own peer address, and keeps them: it restarts with the same value, also when that member is gone. It never "
        + "forms a cluster.")
    { AllowsEmpty = true, Max = 2048, ShortFlag = "--join", HelpName = "HOST:PEERPORT,…" };

    public static readonly ConfigKey MetadataVoters = new("Cluster:MetadataVoters", ConfigType.Integer, "5",
        "The most nodes that vote on the metadata; the others copy it. The controller takes the greatest odd number up to this one "
        + "whenever a node is added, removed or replaced. Use the same value on every node.")
    { Min = 1, Max = VoterLists.NodesMax };

    public static readonly ConfigKey AutoBalance = new("Cluster:AutoBalance", ConfigType.Flag, "false",
        "Whether the controller evens out replicas and leaders by itself, one move at a time and never during trouble. Use the same value "
        + "on every node.");
}
