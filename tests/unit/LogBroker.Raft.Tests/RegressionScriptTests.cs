namespace LogBroker.Raft.Tests;

/// <summary>
/// The scripts of docs/internals/replication.md. Each is the shortest sequence in which one broken rule does harm. The injected tests show
/// that each script fails when its rule is broken.
/// </summary>
[Guarantee("Acknowledged means durable")]
[Guarantee("Planned changes lose nothing")]
public sealed class RegressionScriptTests
{
    [Fact]
    public void S1_AckBeforeLeaderFsync() => Script.Passes(nameof(S1_AckBeforeLeaderFsync));

    [Fact]
    public void S2_CountAppended() => Script.Passes(nameof(S2_CountAppended));

    [Fact]
    public void S3_CountWithoutMarker() => Script.Passes(nameof(S3_CountWithoutMarker));

    [Fact]
    public void S4_CountWithoutDurableMarker() => Script.Passes(nameof(S4_CountWithoutDurableMarker));

    [Fact]
    public void S4_CountWithoutDurableMarker_WithARecord() => Script.Passes(nameof(S4_CountWithoutDurableMarker_WithARecord));

    [Fact]
    public void S5_VoteIgnoresEmptyEpoch() => Script.Passes(nameof(S5_VoteIgnoresEmptyEpoch));

    [Fact]
    public void S6_VoteEndOnly() => Script.Passes(nameof(S6_VoteEndOnly));

    [Fact]
    public void S7_VoteNotDurable() => Script.Passes(nameof(S7_VoteNotDurable));

    [Fact]
    public void S8_ReleadSameEpoch() => Script.Passes(nameof(S8_ReleadSameEpoch));

    [Fact]
    public void S9_TruncateDropsEqualMarkers() => Script.Passes(nameof(S9_TruncateDropsEqualMarkers));

    [Fact]
    public void S10_TruncateKeepsEqualMarkers() => Script.Passes(nameof(S10_TruncateKeepsEqualMarkers));

    [Fact]
    public void S11_ResurrectTruncatedSuffix() => Script.Passes(nameof(S11_ResurrectTruncatedSuffix));

    [Fact]
    public void S12_HwFromDiverging() => Script.Passes(nameof(S12_HwFromDiverging));

    [Fact]
    public void S13_ResponseOffsetOnly() => Script.Passes(nameof(S13_ResponseOffsetOnly));

    [Fact]
    public void S14_DivergenceByEpochOnly() => Script.Passes(nameof(S14_DivergenceByEpochOnly));

    [Fact]
    public void S15_ProgressSurvivesElection() => Script.Passes(nameof(S15_ProgressSurvivesElection));

    [Fact]
    public void S16_StaleEpochFetch() => Script.Passes(nameof(S16_StaleEpochFetch));

    [Fact]
    public void S17_ResetKeepsOldMarkers() => Script.Passes(nameof(S17_ResetKeepsOldMarkers));

    [Fact]
    public void S18_ResetWithoutRepeatedMarker() => Script.Passes(nameof(S18_ResetWithoutRepeatedMarker));

    [Fact]
    public void S19_RepeatsMarkerAtBase() => Script.Passes(nameof(S19_RepeatsMarkerAtBase));

    [Fact]
    public void S20_CachedMarkersTrusted() => Script.Passes(nameof(S20_CachedMarkersTrusted));

    [Fact]
    public void S21_DurableAssumedAfterRestart() => Script.Passes(nameof(S21_DurableAssumedAfterRestart));

    [Fact]
    public void S22_HwNotClampedAtRecovery() => Script.Passes(nameof(S22_HwNotClampedAtRecovery));

    [Fact]
    public void S23_WipedVotesAtOnce() => Script.Passes(nameof(S23_WipedVotesAtOnce));

    [Fact]
    public void S24_WipedStaleQuorum() => Script.Passes(nameof(S24_WipedStaleQuorum));

    [Fact]
    public void S25_StaleDirCounted() => Script.Passes(nameof(S25_StaleDirCounted));

    [Fact]
    public void S26_VoteForOldDirectory() => Script.Passes(nameof(S26_VoteForOldDirectory));

    [Fact]
    public void S27_PauseAndPowerCut() => Script.Passes(nameof(S27_PauseAndPowerCut));

    [Fact]
    public void S28_SingleVoterReusesEpoch() => Script.Passes(nameof(S28_SingleVoterReusesEpoch));

    [Fact]
    public void S29_OneByOneAtOnce() => Script.Passes(nameof(S29_OneByOneAtOnce));

    [Fact]
    public void S30_SwapAtOnce() => Script.Passes(nameof(S30_SwapAtOnce));

    [Fact]
    public void S31_JointCountsNewOnly() => Script.Passes(nameof(S31_JointCountsNewOnly));

    [Fact]
    public void S31_JointCountsOldOnly() => Script.Passes(nameof(S31_JointCountsOldOnly));

    [Fact]
    public void S32_JointElectsOldOnly() => Script.Passes(nameof(S32_JointElectsOldOnly));

    [Fact]
    public void S32_JointElectsNewOnly() => Script.Passes(nameof(S32_JointElectsNewOnly));

    [Fact]
    public void S33_LeaveBeforeCommitted() => Script.Passes(nameof(S33_LeaveBeforeCommitted));

    [Fact]
    public void S34_PlanSurvives() => Script.Passes(nameof(S34_PlanSurvives));

    [Fact]
    public void S35_LearnerRefusesVote() => Script.Passes(nameof(S35_LearnerRefusesVote));

    [Fact]
    public void S36_UnknownCandidateRefused() => Script.Passes(nameof(S36_UnknownCandidateRefused));

    [Fact]
    public void S37_MarkerToLearnerAtOnce() => Script.Passes(nameof(S37_MarkerToLearnerAtOnce));

    [Fact]
    public void S38_LeaderRemovesItself() => Script.Passes(nameof(S38_LeaderRemovesItself));

    [Fact]
    public void S39_RecreatedReplicaVotes() => Script.Passes(nameof(S39_RecreatedReplicaVotes));

    [Fact]
    public void S40_AdmittedWithoutLog() => Script.Passes(nameof(S40_AdmittedWithoutLog));

    [Fact]
    public void S41_AdmittedWithoutLeadershipCheck() => Script.Passes(nameof(S41_AdmittedWithoutLeadershipCheck));

    [Fact]
    public void S42_RepeatedMarkerWithoutVoters() => Script.Passes(nameof(S42_RepeatedMarkerWithoutVoters));

    [Fact]
    public void S43_VotersFromMetadata() => Script.Passes(nameof(S43_VotersFromMetadata));

    [Fact]
    public void S44_SingleVoterServesAtOnce() => Script.Passes(nameof(S44_SingleVoterServesAtOnce));

    [Fact]
    public void S45_CancelDeletesAtOnce() => Script.Passes(nameof(S45_CancelDeletesAtOnce));

    [Fact]
    public void S46_OldAssignmentDeletes() => Script.Passes(nameof(S46_OldAssignmentDeletes));

    [Fact]
    public void S47_RollBackLater() => Script.Passes(nameof(S47_RollBackLater));

    [Fact]
    public void S47_RollBackAfterAGap() => Script.Passes(nameof(S47_RollBackAfterAGap));

    [Fact]
    public void S55_CheckBeforeNewestDirectory() => Script.Passes(nameof(S55_CheckBeforeNewestDirectory));

    [Fact]
    public void S56_TruncatedDamageVotesInFull() => Script.Passes(nameof(S56_TruncatedDamageVotesInFull));
}
