using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>The commands of a <see cref="Script"/> that change the voters. Voter sets are written as <c>{ABC>BCD}</c>.</summary>
internal sealed class ChangeVerbs(World world)
{
    private const int StepsMax = 1_000;

    /// <summary>False for a command that is none of these.</summary>
    public bool Do(string verb, string[] rest)
    {
        switch (verb)
        {
            case "wish": // wish A B [for C]: sets the target assignment
                world.Moves.Reassign([.. rest.TakeWhile(w => w != "for").Select(Replica.IdOf)]);
                Read(rest);
                break;
            case "outcome": // outcome A [for C]: the leader reports the current assignment
                bool isReported = world.Moves.ReportCompletion(world[rest[0]].Core);
                world.Note(isReported ? $"{rest[0]} tells its outcome" : $"{rest[0]} has no outcome to tell");
                Read(rest);
                break;
            case "read": // read B 0: the number of metadata entries to apply
                world.Moves.Read(world[rest[0]], int.Parse(rest[1], CultureInfo.InvariantCulture));
                break;
            case "renew": // renew A {ABC>A}
                Renew(world[rest[0]], rest[1]);
                break;
            case "change": // change A {ABC>A} [with B C]
                Renew(world[rest[0]], rest[1]);
                Win(world[rest[0]], rest.Skip(3));
                break;
            case "win": // win A with B C
                Win(world[rest[0]], rest.Skip(2));
                break;
            case "settle": // settle [A B]
                Settle(rest.Length == 0 ? [.. world.Replicas] : [.. rest.Select(n => world[n])]);
                break;
            case "deleted":
                Assert.False(world[rest[0]].Exists, $"{rest[0]} has its replica");
                break;
            default:
                return false;
        }

        return true;
    }

    /// <summary>The nodes named after "for" read all metadata. Without that word, all nodes do.</summary>
    private void Read(string[] words)
    {
        IEnumerable<Replica> nodes = words.Contains("for")
            ? words.SkipWhile(w => w != "for").Skip(1).Select(n => world[n])
            : world.Replicas;
        foreach (Replica node in nodes)
        {
            world.Moves.Read(node, world.Moves.Count);
        }
    }

    private void Renew(Replica leader, string text)
    {
        NodeId[][] voterSets = [.. text.Trim('{', '}').Split('>').Select(l => l.Select(n => Replica.IdOf($"{n}")).ToArray())];
        try
        {
            leader.Core.RenewEpoch(new VoterSets(voterSets[0], voterSets.Length > 1 ? voterSets[1] : [], world.Moves.Newest));
        }
        catch (InvariantViolationException)
        {
            world.Note($"{leader.Name} may not");
        }

        world.Settle(leader);
    }

    /// <summary>Delivers the candidate's newest request only to the named nodes, and their responses to the candidate.</summary>
    private void Win(Replica candidate, IEnumerable<string> with)
    {
        bool IsRequest(Packet packet) => packet.From.Node == candidate.Id && packet.Message is VoteRequest { IsPreVote: false };
        foreach (Replica voter in with.Select(n => world[n]))
        {
            if (world.Network.FindLast(p => IsRequest(p) && p.To == voter.Id) is { } request)
            {
                world.Deliver(request);
                world.Deliver(world.Network.FindLast(p => p.From.Node == voter.Id && p.To == candidate.Id && p.Message is VoteResult)!);
            }
        }

        world.Network.RemoveAll(IsRequest);
    }

    /// <summary>
    /// Lets these nodes exchange heartbeats and messages, and flush, until they are idle. All other messages are lost. No message is added
    /// to the transcript.
    /// </summary>
    private void Settle(List<Replica> nodes)
    {
        nodes.RemoveAll(n => !n.IsUp);
        world.IsNotingMessages = false;
        Exchange(nodes);
        foreach (Replica leader in nodes.Where(n => n.Core.MayServe).ToList())
        {
            foreach (Replica node in nodes.Where(n => n != leader))
            {
                node.Core.OnLeaderClaim(leader.Id, leader.Core.Epoch);
                node.Core.Refresh();
                world.Settle(node);
            }
        }

        Exchange(nodes);
        world.IsNotingMessages = true;
    }

    private void Exchange(List<Replica> nodes)
    {
        for (int i = 0; ; i++)
        {
            Assert.True(i < StepsMax, "the network does not become silent");
            world.Network.RemoveAll(p => !nodes.Contains(world[p.To]) || !nodes.Contains(world[p.From.Node]));
            if (world.Network is [var packet, ..])
            {
                world.Deliver(packet);
            }
            else if (nodes.Find(n => n.Core.Durable != n.Core.AppendedPosition) is { } dirty)
            {
                dirty.Flush();
                world.Settle(dirty);
            }
            else
            {
                return;
            }
        }
    }
}
