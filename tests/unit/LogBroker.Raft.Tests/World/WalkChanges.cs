using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>
/// The voter changes of a <see cref="Walk"/>: reassignments to any nodes, also before the last one is done; cancels; nodes that read the
/// metadata late, or fall back to old metadata; and leaders that take their next step.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="random">The walk's random numbers.</param>
/// <param name="nodesMin">The fewest nodes of a target assignment.</param>
internal sealed class WalkChanges(World world, Random random, int nodesMin)
{
    /// <summary>A set of one or two voters cannot readmit a wiped replica.</summary>
    public bool AllowsWipes => nodesMin > 2;

    public int Cancels { get; private set; }

    public void Step()
    {
        Reassignments moves = world.Moves;
        Replica node = world.Replicas[random.Next(world.Replicas.Count)];
        switch (random.Next(100))
        {
            case < 8 when moves.AreFulfilled || random.Next(12) == 0:
                moves.Reassign([.. world.Replicas.Select(r => r.Id).OrderBy(_ => random.Next()).Take(random.Next(nodesMin, 5))]);
                break;
            case 8 when !moves.AreFulfilled:
                Cancels++;
                moves.Reassign(moves.Hosts);
                break;
            case < 12:
                moves.Read(node, random.Next(moves.ReadBy(node) + 1));
                break;
            case < 40:
                moves.Read(node, random.Next(3) > 0 ? moves.Count : random.Next(moves.ReadBy(node), moves.Count + 1));
                break;
            default:
                DeliverReliably();
                break;
        }
    }

    /// <summary>Lets every node read all metadata, and leaders advance their reassignments.</summary>
    public void Heal()
    {
        foreach (Replica node in world.Replicas)
        {
            world.Moves.Read(node, world.Moves.Count);
        }

        Lead();
    }

    /// <summary>
    /// Delivers messages reliably for a moment. A reassignment needs many consecutive messages, and would rarely get far otherwise.
    /// </summary>
    private void DeliverReliably()
    {
        Lead();
        for (int i = random.Next(24); i > 0 && world.Network.Count > 0; i--)
        {
            Replica to = world[world.Network[0].To];
            world.Deliver(world.Network[0]);
            if (to.IsUp && random.Next(2) == 0)
            {
                to.Flush();
                world.Settle(to);
            }
        }

        Replica? leader = world.Replicas.FirstOrDefault(r => r.IsUp && r.Core.MayServe);
        Replica node = world.Replicas[random.Next(world.Replicas.Count)];
        if (node.IsUp && leader is not null)
        {
            node.Core.OnLeaderClaim(leader.Id, leader.Core.Epoch);
        }
        else if (node.IsUp)
        {
            VoterSets voterSets = node.Core.VoterConfig;
            node.Core.LeaderGone(node.Core.Leader);
            node.Core.Tick(new RaftTick(false, voterSets.Voters.Count, random.Next(voterSets.Next.Count + 1)));
        }

        world.Settle(node);
    }

    private void Lead()
    {
        foreach (Replica leader in world.Replicas.Where(r => r.IsUp && r.Core.IsLeader))
        {
            world.Moves.Lead(leader);
        }
    }
}
