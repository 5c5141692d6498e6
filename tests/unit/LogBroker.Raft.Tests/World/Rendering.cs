using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>Messages in transcripts.</summary>
internal static class Rendering
{
    public static string Of(Packet packet) =>
        $"{Replica.NameOf(packet.From.Node)}>{Replica.NameOf(packet.To)} {Of(packet.Message)}{Entries(packet)}";

    /// <summary>For example <c>{ABC>BCD}</c>. Empty for an epoch marker without voter sets.</summary>
    public static string Of(VoterSets? voterSets) => voterSets is null
        ? ""
        : $"{{{string.Concat(voterSets.Voters.Select(Replica.NameOf))}{(voterSets.IsJoint ? ">" : "")}"
            + $"{string.Concat(voterSets.Next.Select(Replica.NameOf))}}}";

    /// <summary>The kind by which a script picks a packet.</summary>
    public static string KindOf(RaftMessage message) => message switch
    {
        VoteRequest { IsPreVote: true } => "ask",
        VoteRequest => "vote",
        VoteResult => "reply",
        BeginEpoch => "begin",
        EndEpoch => "end",
        FetchRequest => "fetch",
        _ => "result",
    };

    private static string Of(RaftMessage message) => message switch
    {
        VoteRequest v => $"{(v.IsPreVote ? "would you elect me for" : "vote")} {v.Epoch} {At(v.Appended)}",
        VoteResult r => (r.IsGranted ? r.IsPreVote ? "would, " : "granted " : r.IsPreVote ? "would not, " : "refused ")
            + $"{r.RequestedEpoch}{(r.IsGranted ? "" : $", in {r.Epoch}")}{Led(r.Leader)}{(r.IsInDoubt ? ", in doubt" : "")}",
        BeginEpoch b => $"begin {b.Epoch}",
        EndEpoch e => $"end {e.Epoch}, next {string.Join(' ', e.Successors.Select(Replica.NameOf))}",
        FetchRequest f => $"fetch {f.Epoch} {At(f.Appended)}/{At(f.Durable)} hw {f.HighWatermark}{From(f.LogStart)}"
            + (f.SeenLeadershipCheck > 0 ? $" round {f.SeenLeadershipCheck}" : "") + (f.HasVotingRights ? "" : " wiped")
            + (f.WantsEntries ? "" : " report"),
        FetchResult { Outcome: FetchOutcome.NotLeader } r => $"not leader, in {r.Epoch}{Led(r.Leader)}",
        FetchResult r => $"{r.Outcome} {r.Epoch} at {At(r.RequestedPosition)}"
            + (r.Outcome == FetchOutcome.Entries ? "" : $" to {At(r.Target)}{Of(r.TargetVoters)}")
            + $" hw {r.HighWatermark}{From(r.LogStart)}" + (r.LeadershipCheck > 0 ? $" round {r.LeadershipCheck}" : "")
            + (r.GrantsVotingRights ? " readmitted" : ""),
        _ => message.ToString(),
    };

    public static string At(LogPosition position) => $"({position.Epoch},{position.Offset})";

    private static string From(Offset logStart) => logStart == Offset.Zero ? "" : $" from {logStart}";

    private static string Led(NodeId leader) => leader == NodeId.None ? "" : $" under {Replica.NameOf(leader)}";

    private static string Entries(Packet packet) => packet.Entries.Count == 0 ? "" : $": {string.Join(' ', packet.Entries)}";
}
