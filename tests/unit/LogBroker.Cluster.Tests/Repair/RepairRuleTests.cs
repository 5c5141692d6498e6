namespace LogBroker.Cluster.Tests;

/// <summary>Every combination of the evidence of R66 in docs/internals/replication.md.</summary>
public sealed class RepairRuleTests
{
    private static readonly RepairEvidence[] All =
    [
        .. Enumerable.Range(0, 1 << 8).Select(bits => new RepairEvidence
        {
            IsDeletedAndCommitted = (bits & 1) != 0,
            IsWholeLogDeleted = (bits & 2) != 0,
            IsBelowHighWatermark = (bits & 4) != 0,
            CommitsBeforeFsync = (bits & 8) != 0,
            LeaderLacksIt = (bits & 16) != 0,
            LeaderStartsAfterIt = (bits & 32) != 0,
            IsReplaced = (bits & 64) != 0,
            AllOtherVotersLackIt = (bits & 128) != 0,
        }),
    ];

    [Fact]
    public void R66_TheFirstRowThatAppliesDecides()
    {
        static bool MayTruncate(RepairEvidence e) => !e.IsBelowHighWatermark && !e.CommitsBeforeFsync;
        (Func<RepairEvidence, bool> Applies, RepairAction Action)[] rows =
        [
            (e => e.IsDeletedAndCommitted, RepairAction.AdoptStart),
            (e => e.IsWholeLogDeleted && !e.CommitsBeforeFsync, RepairAction.Reset),
            (e => MayTruncate(e) && (e.LeaderLacksIt || e.IsReplaced), RepairAction.Truncate),
            (e => MayTruncate(e) && e.AllOtherVotersLackIt, RepairAction.Truncate),
            (e => e.LeaderLacksIt || e.LeaderStartsAfterIt, RepairAction.Refetch),
            (_ => true, RepairAction.Wait),
        ];
        Assert.All(All, evidence => Assert.Equal(rows.First(row => row.Applies(evidence)).Action, RepairRule.Decide(evidence)));
    }

    [Fact]
    public void R66_ABatchThatMayBeCommittedGoesOnlyAfterADeletionOrWithTheVote() => Assert.All(
        All.Where(e => (e.IsBelowHighWatermark || e.CommitsBeforeFsync) && !e.IsDeletedAndCommitted && !e.IsWholeLogDeleted),
        e => Assert.Equal(e.LeaderLacksIt || e.LeaderStartsAfterIt ? RepairAction.Refetch : RepairAction.Wait, RepairRule.Decide(e)));

    [Fact]
    public void R66_TheReplicasOwnStateDeletesNothing() => Assert.All(
        All.Where(e => e with { IsBelowHighWatermark = false, CommitsBeforeFsync = false } == default),
        evidence => Assert.Equal(RepairAction.Wait, RepairRule.Decide(evidence)));
}
