namespace LogBroker.Chaos;

/// <summary>
/// Connects a cluster's nodes and clients, and injects network faults. Blocked links drop or hold bytes without an error on either side.
/// The initial nodes have the ids 1 to <see cref="NodesCount"/>.
/// </summary>
internal abstract class NodeNetwork : IAsyncDisposable
{
    public const int NodesCount = 3;

    /// <summary>HOST:PORT on which a node listens for peers.</summary>
    public abstract string PeerListen(int node);

    /// <summary>HOST:PORT that one node is configured to use for another.</summary>
    public abstract string PeerAddress(int from, int to);

    /// <summary>HOST:PORT on which a node listens for clients.</summary>
    public abstract string ClientListen(int node);

    /// <summary>HOST:PORT advertised to clients.</summary>
    public abstract string ClientAddress(int node);

    /// <summary>HOST:PORT on which a node serves Kafka clients; empty where it serves none.</summary>
    public virtual string KafkaAddress(int node) => "";

    /// <summary>The command prefix that a node is started with.</summary>
    public virtual string[] Wrapper(int node) => [];

    /// <summary>Extra command-line flags for a node.</summary>
    public virtual string[] Flags => [];

    /// <summary>Called before a node is killed. Its addresses refuse connections from then on.</summary>
    public virtual void Closing(int node)
    {
    }

    /// <summary>Called before a node is started.</summary>
    public virtual void Opening(int node)
    {
    }

    /// <summary>Called after a node's process has started.</summary>
    public virtual void Started(int node, int processId)
    {
    }

    /// <summary>Blocks traffic from one node to another. The opposite direction keeps working.</summary>
    public virtual Task CutAsync(int from, int to) => throw Impossible("cut a direction");

    /// <summary>Blocks traffic between a node and all its peers.</summary>
    public virtual async Task IsolateAsync(int node)
    {
        for (int other = 1; other <= NodesCount; other++)
        {
            if (other != node)
            {
                await SeparateAsync(node, other);
            }
        }
    }

    /// <summary>Blocks traffic between two nodes. Both still reach the third.</summary>
    public virtual async Task SeparateAsync(int one, int other)
    {
        await CutAsync(one, other);
        await CutAsync(other, one);
    }

    /// <summary>Adds this latency to the traffic.</summary>
    public virtual Task DelayAsync(TimeSpan time) => throw Impossible("delay");

    /// <summary>All connections between nodes are reset.</summary>
    public virtual Task ResetAsync() => throw Impossible("reset connections");

    /// <summary>Drops a node's responses to clients. Their requests still arrive.</summary>
    public virtual Task DropResponsesAsync(int node) => throw Impossible("lose answers");

    /// <summary>Holds client requests to a node until the network heals.</summary>
    public virtual Task HoldRequestsAsync(int node) => throw Impossible("hold requests");

    /// <summary>Removes all network faults.</summary>
    /// <param name="isLate">True delivers the held bytes late. False discards them, if this network supports that.</param>
    public virtual Task HealAsync(bool isLate) => Task.CompletedTask;

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private FaultUnavailableException Impossible(string what) => new($"{GetType().Name} cannot {what}.");
}
