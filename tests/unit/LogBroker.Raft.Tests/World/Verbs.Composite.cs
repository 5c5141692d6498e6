namespace LogBroker.Raft.Tests;

/// <summary>Commands that stand for several steps.</summary>
internal sealed partial class Verbs
{
    private static bool Fits(Packet packet, string[] pattern) =>
        pattern[0] == $"{Replica.NameOf(packet.From.Node)}>{Replica.NameOf(packet.To)}"
        && (pattern.Length == 1 || pattern[1] == Rendering.KindOf(packet.Message));

    private Packet Find(string[] pattern) =>
        It.Network.Find(p => Fits(p, pattern)) ?? throw new InvalidOperationException("no such packet");

    /// <summary>
    /// Ticks the replica without a leader until it requests votes. The named replicas have lost the leader too, and respond.
    /// </summary>
    private void TimeOut(Replica replica, List<Replica> with)
    {
        foreach (Replica voter in with.Where(v => !v.Core.IsLeader))
        {
            voter.Core.Tick(new RaftTick(false, 1));
            It.Settle(voter);
        }

        for (int i = 0; i < StepsMax && !It.Network.Exists(p => IsCampaigning(p, replica)) && !replica.Core.IsLeader; i++)
        {
            replica.Core.Tick(new RaftTick(false, 1));
            It.Settle(replica);
        }

        foreach (Replica voter in with)
        {
            It.Deliver(Find([$"{replica.Name}>{voter.Name}", "ask"]));
            It.Deliver(It.Network.FindLast(p => Fits(p, [$"{voter.Name}>{replica.Name}", "reply"]))!);
        }

        It.Network.RemoveAll(p => IsCampaigning(p, replica));
    }

    /// <summary>The replica times out and is elected by the named replicas. The others receive no message.</summary>
    private void Elect(Replica replica, List<Replica> with)
    {
        TimeOut(replica, with);
        foreach (Replica voter in with)
        {
            It.Deliver(Find([$"{replica.Name}>{voter.Name}", "vote"]));
            It.Deliver(It.Network.FindLast(p => Fits(p, [$"{voter.Name}>{replica.Name}", "reply"]))!);
        }

        It.Network.RemoveAll(p => p.From.Node == replica.Id && p.Message is VoteRequest);
        Assert.True(replica.Core.IsLeader, $"{replica.Name} was not elected");
    }

    /// <summary>
    /// Fetches this many entries from a leader; 0 means one exchange without entries. Messages in flight between the two are lost, except
    /// the replica's last fetch.
    /// </summary>
    private void FetchFrom(Replica replica, Replica leader, int entries)
    {
        It.Network.RemoveAll(p => Fits(p, [$"{replica.Name}>{leader.Name}"]));
        It.Network.RemoveAll(p => Fits(p, [$"{leader.Name}>{replica.Name}"]));
        bool isKnown = replica.Core.Leader == leader.Id;
        replica.Core.OnLeaderClaim(leader.Id, leader.Core.Epoch);
        if (isKnown)
        {
            replica.Core.Refresh();
        }

        It.Settle(replica);
        int taken = 0;
        int perResponse = It.EntriesPerResponse;
        It.EntriesPerResponse = entries == 0 ? 0 : perResponse;
        for (int i = 0; i < StepsMax; i++)
        {
            It.Deliver(Find([$"{replica.Name}>{leader.Name}", "fetch"]));
            while (It.Network.Find(p => Fits(p, [$"{leader.Name}>{replica.Name}", "result"])) is { } result)
            {
                int before = replica.Log.Entries.Count;
                It.Deliver(result);
                taken += Math.Max(0, replica.Log.Entries.Count - before);
                if (entries > 0 && taken >= entries)
                {
                    return;
                }
            }

            if (entries == 0)
            {
                It.EntriesPerResponse = perResponse;
                return;
            }
        }

        Assert.Fail($"{replica.Name} took {taken} items only");
    }

    private void DeliverAll()
    {
        for (int i = 0; It.Network.Count > 0; i++)
        {
            Assert.True(i < StepsMax, "the network does not become silent");
            It.Deliver(It.Network[0]);
        }
    }

    /// <summary>Delivers all messages and flushes all logs until the replicas are idle.</summary>
    private void Stabilize()
    {
        for (int i = 0; i < StepsMax; i++)
        {
            DeliverAll();
            foreach (Replica replica in It.Replicas.Where(r => r.IsUp && r.Core.Durable != r.Core.AppendedPosition))
            {
                replica.Flush();
                It.Settle(replica);
            }

            if (It.Network.Count == 0)
            {
                return;
            }
        }
    }

    private static bool IsCampaigning(Packet packet, Replica replica) =>
        packet.From.Node == replica.Id && packet.Message is VoteRequest { IsPreVote: true };
}
