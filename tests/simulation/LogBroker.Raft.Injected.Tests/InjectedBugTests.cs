using LogBroker.Raft.Tests;

namespace LogBroker.Raft.Injected.Tests;

/// <summary>
/// Each regression script fails when its rule is broken, with the invariant that is named here or one that is checked earlier: these tests
/// check all invariants after every step. Some scripts stop even earlier, at a state that they do not expect.
/// </summary>
public sealed class InjectedBugTests
{
    public static TheoryData<int, string, string> Scripts => new()
    {
        { 1, "S1_AckBeforeLeaderFsync", "CommittedIsDurable" },
        { 2, "S2_CountAppended", "CommittedMarkerIsDurable" },
        { 3, "S3_CountWithoutMarker", "CommittedMarkerIsDurable" },
        { 4, "S4_CountWithoutDurableMarker", "CommittedMarkerIsDurable" },
        { 4, "S4_CountWithoutDurableMarker_WithARecord", "LeaderCompleteness" },
        { 5, "S5_VoteIgnoresEmptyEpoch", "LeaderCompleteness" },
        { 6, "S6_VoteEndOnly", "LeaderCompleteness" },
        { 7, "S7_VoteNotDurable", "OneLeaderPerEpoch" },
        { 8, "S8_ReleadSameEpoch", "OneLeaderPerEpoch" },
        { 9, "S9_TruncateDropsEqualMarkers", "CommittedMarkerIsDurable" },
        { 10, "S10_TruncateKeepsEqualMarkers", "newEnd < AppendedPosition" },
        { 11, "S11_ResurrectTruncatedSuffix", "CommittedIsDurable" },
        { 12, "S12_HwFromDiverging", "without the records from offset 0 on" },
        { 13, "S13_ResponseOffsetOnly", "without the records from offset 0 on" },
        { 14, "S14_DivergenceByEpochOnly", "ExposedIsCommitted" },
        { 15, "S15_ProgressSurvivesElection", "CommittedMarkerIsDurable" },
        { 16, "S16_StaleEpochFetch", "CommittedMarkerIsDurable" },
        { 17, "S17_ResetKeepsOldMarkers", "BatchEpochMatchesMarker" },
        { 18, "S18_ResetWithoutRepeatedMarker", "BatchEpochMatchesMarker" },
        { 19, "S19_RepeatsMarkerAtBase", "Epochs.First.Epoch (2) <= target.Epoch (1)" },
        { 20, "S20_CachedMarkersTrusted", "Epochs.LastStart (1) <= recovered.End (0)" },
        { 21, "S21_DurableAssumedAfterRestart", "DurableIsPrefix" },
        { 22, "S22_HwNotClampedAtRecovery", "HighWatermark (1) <= End (0)" },
        { 23, "S23_WipedVotesAtOnce", "OneLeaderPerEpoch" },
        { 24, "S24_WipedStaleQuorum", "OneLeaderPerEpoch" },
        { 25, "S25_StaleDirCounted", "CommittedIsDurable" },
        { 26, "S26_VoteForOldDirectory", "LeaderCompleteness" },
        { 2, "S27_PauseAndPowerCut", "CommittedMarkerIsDurable" },
        { 28, "S28_SingleVoterReusesEpoch", "OneLeaderPerEpoch" },
        { 29, "S29_OneByOneAtOnce", "OneChangeAtATime" },
        { 30, "S30_SwapAtOnce", "QuorumsMeet" },
        { 31, "S31_JointCountsNewOnly", "LeaderCompleteness" },
        { 131, "S31_JointCountsOldOnly", "CommittedMarkerIsDurable" },
        { 32, "S32_JointElectsOldOnly", "A role=Leader" },
        { 132, "S32_JointElectsNewOnly", "A role=Leader" },
        { 33, "S33_LeaveBeforeCommitted", "OneChangeAtATime" },
        { 34, "S34_PlanSurvives", "A lists={ABC}" },
        { 35, "S35_LearnerRefusesVote", "role=Candidate" },
        { 36, "S36_UnknownCandidateRefused", "role=Candidate" },
        { 37, "S37_MarkerToLearnerAtOnce", "NotStuck" },
        { 38, "S38_LeaderRemovesItself", "LeaderIsVoter" },
        { 39, "S39_RecreatedReplicaVotes", "OneLeaderPerEpoch" },
        { 40, "S40_AdmittedWithoutLog", "C readmitted=True" },
        { 41, "S41_AdmittedWithoutLeadershipCheck", "D readmitted=True" },
        { 42, "S42_RepeatedMarkerWithoutVoters", "LeaderCompleteness" },
        { 43, "S43_VotersFromMetadata", "OneLeaderPerEpoch" },
        { 44, "S44_SingleVoterServesAtOnce", "A serves=True" },
        { 45, "S45_CancelDeletesAtOnce", "CommittedMarkerIsDurable" },
        { 46, "S46_OldAssignmentDeletes", "CommittedMarkerIsDurable" },
        { 47, "S47_RollBackLater", "A role=Leader" },
        { 147, "S47_RollBackAfterAGap", "LogMatching" },
        { 55, "S55_CheckBeforeNewestDirectory", "OneLeaderPerEpoch" },
        { 56, "S56_TruncatedDamageVotesInFull", "LeaderCompleteness" },
    };

    public static TheoryData<string> AllScripts =>
        [.. Directory.GetFiles(Path.GetDirectoryName(Script.PathOf("S1"))!, "S*.txt")
            .Select(f => Path.GetFileNameWithoutExtension(f))
            .Order()];

    [Theory]
    [MemberData(nameof(Scripts))]
    public void IsCaught(int bug, string script, string by)
    {
        InjectedBugs.Present = bug;
        try
        {
            Exception? e = Record.Exception(() => Script.Runs(script));
            Assert.NotNull(e);
            Assert.True(e.ToString().Contains(by, StringComparison.Ordinal), $"it is caught by something else: {e.Message}");
        }
        finally
        {
            InjectedBugs.Present = 0;
        }
    }

    [Theory]
    [MemberData(nameof(AllScripts))]
    public void PassesWithoutTheBug(string script) => Script.Runs(script);
}
