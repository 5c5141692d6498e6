using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>What the leaders of partitions said in one round. Immutable once it is handed out.</summary>
/// <param name="Partitions">What was said of each partition.</param>
/// <param name="Answered">The nodes whose answer came, this one among them.</param>
internal sealed record LoadRound(Dictionary<PartitionId, PartitionLoad> Partitions, HashSet<NodeId> Answered);

/// <summary>
/// Asks the other nodes how large the partitions are that they lead, and how far their moves; and answers them. A message may be lost, so
/// who asks waits for a bounded time and takes what has come. Thread-safe.
/// </summary>
internal sealed class LeaderLoads(ReplicaEnvironment env, ClusterView cluster, TickWatches watches)
{
    private const int WaitMsMax = 1_500;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, LoadRound> _rounds = [];
    private long _round;

    /// <summary>Asks all nodes that are heard and understand the question.</summary>
    public async Task<LoadRound> Ask(bool onlyMoving, CancellationToken cancellation)
    {
        NodeId[] asked = [.. cluster.Nodes.Where(IsAsked).Select(n => n.Node)];
        var round = new LoadRound(Own(onlyMoving).ToDictionary(l => l.Partition), [env.Node]);
        long number;
        lock (_lock)
        {
            number = ++_round;
            _rounds.Add(number, round);
        }

        try
        {
            foreach (NodeId node in asked)
            {
                env.Peers.Send(node, new LoadsAsked(number, onlyMoving));
            }

            await watches.Until(() => HasAll(round, asked), WaitMsMax).WaitAsync(cancellation);
            return round;
        }
        finally
        {
            lock (_lock)
            {
                _rounds.Remove(number);
            }
        }
    }

    /// <summary>The size of a partition: as its leader has said it, else of the replica here, else 0.</summary>
    public Func<PartitionId, long> SizesBy(LoadRound round)
    {
        Dictionary<PartitionId, long> here = env.Peers.All().ToDictionary(r => r.Id, r => r.Log.SizeBytes);
        return id => round.Partitions.GetValueOrDefault(id)?.Bytes ?? here.GetValueOrDefault(id);
    }

    /// <summary>Answers another node.</summary>
    public void Tell(NodeId to, LoadsAsked asked)
    {
        PartitionLoad[][] parts = [.. Own(asked.OnlyMoving).Chunk(LoadsTold.LoadsMax).DefaultIfEmpty([])];
        for (int i = 0; i < parts.Length; i++)
        {
            env.Peers.Send(to, new LoadsTold(asked.Round, parts[i], IsLast: i == parts.Length - 1));
        }
    }

    /// <summary>Takes an answer; one that comes too late counts for nothing.</summary>
    public void Take(NodeId from, LoadsTold told)
    {
        lock (_lock)
        {
            if (!_rounds.TryGetValue(told.Round, out LoadRound? round))
            {
                return;
            }

            foreach (PartitionLoad load in told.Loads)
            {
                round.Partitions[load.Partition] = load;
            }

            if (told.IsLast)
            {
                round.Answered.Add(from);
            }
        }
    }

    private bool IsAsked(NodeRecord node) => node.Node != env.Node && env.Peers.IsHeard(node.Node) && node.Reads(ClusterFeature.Membership);

    private bool HasAll(LoadRound round, NodeId[] asked)
    {
        lock (_lock)
        {
            return asked.All(n => round.Answered.Contains(n) || !env.Peers.IsHeard(n));
        }
    }

    private IEnumerable<PartitionLoad> Own(bool onlyMoving) => env.Peers.All()
        .Where(r => r.View.Leader == env.Node && (!onlyMoving || r.Move is not null))
        .Select(r => new PartitionLoad(r.Id, r.Log.SizeBytes, r.View.Serves && r.Progress.All(p => p.IsInSync), r.Move));
}
