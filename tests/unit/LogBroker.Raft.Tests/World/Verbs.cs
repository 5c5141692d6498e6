using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>The commands of a <see cref="Script"/>.</summary>
internal sealed partial class Verbs(World? world = null)
{
    private const int StepsMax = 400;

    public World? World { get; private set; } = world;

    private World It => World ?? throw new InvalidOperationException("the first command is: voters A B C");

    public void Do(string[] words)
    {
        string[] rest = words[1..];
        switch (words[0])
        {
            case "voters":
                World = new World(NodesAfter("voters", words), NodesAfter("observers", words), spare: NodesAfter("spare", words));
                break;
            case "limit":
                It.EntriesPerResponse = Number(rest[0]);
                break;
            case "memory-topic":
                It.IsMemoryTopic = true;
                It.Replicas.ToList().ForEach(r => r.Core.CommitBeforeFsync(true));
                break;
            case "expect":
                Expect(It[rest[0]], rest[1..]);
                break;
            case "log":
                Assert.Equal(string.Join(' ', rest[1..]), It[rest[0]].Log.ToString());
                break;
            case "silent":
                Assert.Empty(It.Network);
                break;
            case "silent-to":
                Assert.DoesNotContain(It.Network, p => p.To == Replica.IdOf(rest[0]));
                break;
            default:
                bool isDone = DoNetwork(words[0], rest) || new ChangeVerbs(It).Do(words[0], rest);
                if (!isDone && !DoProcess(words[0], It[rest[0]], rest[1..]))
                {
                    DoReplica(words[0], It[rest[0]], rest[1..]);
                    It.Settle(It[rest[0]]);
                }

                break;
        }
    }

    private static int Number(string word) => int.Parse(word, CultureInfo.InvariantCulture);

    private static NodeId[] NodesAfter(string word, string[] words) =>
        [.. words.SkipWhile(w => w != word).Skip(1).TakeWhile(w => w.Length == 1).Select(Replica.IdOf)];

    private bool DoNetwork(string verb, string[] rest)
    {
        switch (verb)
        {
            case "deliver" when rest[0] == "all":
                DeliverAll();
                break;
            case "deliver" when It.Late.TryGetValue(rest[0], out Packet? late):
                It.Deliver(late);
                break;
            case "deliver":
                It.Deliver(Find(rest));
                break;
            case "try":
                It.Network.FindAll(p => Fits(p, rest)).Take(1).ToList().ForEach(p => It.Deliver(p));
                break;
            case "refuse":
                It.Deliver(Find(rest), isRefused: true);
                break;
            case "drop" when rest[0] == "all":
                It.Network.Clear();
                break;
            case "drop":
                It.Network.RemoveAll(p => Fits(p, rest));
                break;
            case "late":
            case "copy":
                Packet packet = It.Network.FindLast(p => Fits(p, rest[..^2]))!;
                Assert.True(packet is not null, "no such packet");
                It.Late[rest[^1]] = packet;
                if (verb == "late")
                {
                    It.Network.Remove(packet);
                }

                break;
            case "stabilize":
                Stabilize();
                break;
            default:
                return false;
        }

        return true;
    }

    /// <summary>Runs a command that acts on a process or its disk, in any state.</summary>
    private bool DoProcess(string verb, Replica replica, string[] rest)
    {
        int kept = rest is ["keep", _] ? Number(rest[1]) : 0;
        switch (verb)
        {
            case "crash":
                replica.Crash(kept);
                break;
            case "kill":
                replica.Kill();
                break;
            case "lose-state":
                replica.Crash(kept, losesState: true);
                break;
            case "wipe":
                replica.Wipe();
                break;
            case "damage":
                replica.DamageLast(Number(rest[0]));
                break;
            case "start":
                replica.Start();
                break;
            case "timeout":
                TimeOut(replica, [.. rest.Skip(1).Select(n => It[n])]);
                break;
            case "elect":
                Elect(replica, [.. rest.Skip(1).Select(n => It[n])]);
                break;
            case "fetch":
                FetchFrom(replica, It[rest[1]], Number(rest[2]));
                break;
            case "report":
                foreach (Packet packet in It.Network.Where(p => Fits(p, [$"{replica.Name}>{rest[0]}", "fetch"])).ToList())
                {
                    It.Deliver(packet);
                }

                break;
            default:
                return false;
        }

        It.Invariants.Check();
        return true;
    }

    private void DoReplica(string verb, Replica replica, string[] rest)
    {
        switch (verb)
        {
            case "propose":
                rest.ToList().ForEach(replica.Propose);
                break;
            case "offer":
                rest.Where(_ => replica.Core.MayServe).ToList().ForEach(replica.Propose);
                break;
            case "campaign":
                Campaign(replica);
                break;
            case "flush":
                replica.Flush();
                break;
            case "tick":
                Tick(replica, rest);
                break;
            case "gone":
                replica.Core.LeaderGone(Replica.IdOf(rest[0]));
                break;
            case "heard":
                replica.Core.OnLeaderClaim(Replica.IdOf(rest[0]), new Epoch(Number(rest[1])));
                break;
            case "lost":
                replica.Core.PeerLost(Replica.IdOf(rest[0]));
                break;
            case "refresh":
                replica.Core.Refresh();
                break;
            case "round":
                It.Note($"round {replica.Core.BeginLeadershipCheck()}");
                break;
            case "resign":
                replica.Core.Resign(rest is ["to", _] ? Replica.IdOf(rest[1]) : NodeId.None);
                break;
            case "hold":
                (replica.HoldsPersists, replica.HoldsTruncations) = (rest.Contains("persists"), rest.Contains("cuts"));
                break;
            case "persist":
                replica.Persist();
                break;
            case "cut":
                replica.FinishTruncation();
                break;
            case "trim":
                replica.Trim(new Offset(Number(rest[0])), rest.Contains("unlink"));
                break;
            case "checkpoint":
                replica.HighWatermarkCheckpoint = replica.Core.HighWatermark;
                replica.CachedMarkers = replica.Log.Markers;
                break;
            default:
                throw new InvalidOperationException("unknown command");
        }
    }

    /// <summary>Starts an election without a pre-vote, as after a leadership transfer. Safety depends only on votes.</summary>
    private void Campaign(Replica replica)
    {
        RaftCore core = replica.Core;
        NodeId from = core.Leader == NodeId.None ? It.Replicas.First(r => r != replica).Id : core.Leader;
        core.Receive(new RaftSender(from, Replica.DirectoryOf(from, 1)), new EndEpoch(core.Epoch, [replica.Id]));
    }

    /// <summary>tick X [times] [heard] [voters N] [next N]</summary>
    private static void Tick(Replica replica, string[] rest)
    {
        int times = rest.Length > 0 && int.TryParse(rest[0], out int n) ? n : 1;
        int at = Array.IndexOf(rest, "voters");
        int next = Array.IndexOf(rest, "next");
        var tick = new RaftTick(rest.Contains("heard"), at < 0 ? 1 : Number(rest[at + 1]), next < 0 ? 0 : Number(rest[next + 1]));
        for (int i = 0; i < times; i++)
        {
            replica.Core.Tick(tick);
            replica.CarryOut();
        }
    }

    private void Expect(Replica replica, string[] facts)
    {
        RaftCore core = replica.Core;
        foreach (string fact in facts)
        {
            string[] pair = fact.Split('=');
            string actual = pair[0] switch
            {
                "role" => core.Role.ToString(),
                "leader" => Replica.NameOf(core.Leader),
                "epoch" => core.Epoch.ToString(),
                "at" => Rendering.At(core.AppendedPosition),
                "durable" => Rendering.At(core.Durable),
                "hw" => core.HighWatermark.ToString(),
                "readmitted" => core.HasVotingRights.ToString(),
                "in-doubt" => core.IsInDoubt.ToString(),
                "serves" => core.MayServe.ToString(),
                "caught-up" => Replica.NameOf(core.CaughtUpPeer),
                "confirmed" => core.ConfirmedCheck.ToString(CultureInfo.InvariantCulture),
                "implausible" => core.ImplausibleEpochs.ToString(CultureInfo.InvariantCulture),
                "needs-tick" => core.NeedsTick.ToString(),
                "lists" => Rendering.Of(core.VoterConfig),
                "committed" => core.IsMarkerCommitted.ToString(),
                "in-office" => core.HoldsLeadership.ToString(),
                "knows-hw" => core.KnowsHighWatermark.ToString(),
                "ready" => string.Concat(It.Replicas.Where(r => core.IsReady(r.Id, It.Moves.Newest, int.MaxValue)).Select(r => r.Name)),
                _ => core.Peers.First(p => p.Node == Replica.IdOf(pair[0])).MatchOffset?.ToString() ?? "none",
            };
            Assert.Equal($"{replica.Name} {fact}", $"{replica.Name} {pair[0]}={actual}");
        }
    }
}
