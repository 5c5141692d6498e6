using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests.Histories;

/// <summary>Full reads of replicas reveal unknown, lost, reordered, differing and unseen records.</summary>
public sealed class ReplicaTests
{
    [Fact]
    public void Replicas_with_all_acknowledged_records_are_valid() =>
        Two().Sends(1, 3).Unknown(1, 3).Replica(1, 1, 2, 3).Replica(2, 1, 2, 3).Replica(3, 1, 2, 3).Shows();

    [Fact]
    public void A_record_that_no_replica_has_and_no_client_read_is_unseen() =>
        Two().Replica(1, 1).Replica(2, 1).Shows(Anomaly.Unseen, Anomaly.LostOnReplica);

    [Fact]
    public void Without_full_replica_reads_no_record_is_reported_as_unseen() => Two().Polled(9, (0, 1)).Shows();

    [Fact]
    public void A_loss_on_only_one_replica_is_found() =>
        Two().Replica(1, 1, 2).Replica(2, 1).Replica(3, 1, 2).Shows(Anomaly.LostOnReplica, Anomaly.ReplicasDiffer);

    [Fact]
    public void A_record_with_unknown_outcome_on_only_one_replica_is_found() =>
        Two().Sends(1, 3).Unknown(1, 3).Replica(1, 1, 2, 3).Replica(2, 1, 2).Shows(Anomaly.ReplicasDiffer);

    [Fact]
    public void A_record_that_is_not_at_its_acknowledged_offset_is_an_unknown_record()
    {
        var scenario = new Scenario().Sends(1, 1).Sends(1, 2).Acked(1, 1, 0).Acked(1, 2, 1).Replica(1, 2, 1);
        scenario.Shows(Anomaly.UnknownRecord, Anomaly.LostOnReplica, Anomaly.InconsistentOffsets, Anomaly.Duplicate);
    }

    [Fact]
    public void An_unacknowledged_record_stored_before_an_earlier_acknowledged_one_is_an_unknown_record()
    {
        var scenario = new Scenario().Wrote(1, 2, 1).Sends(1, 1).Unknown(1, 1).Replica(1, 1, 2);
        scenario.Shows(Anomaly.UnknownRecord, Anomaly.RealtimeCycle, Anomaly.NonmonotonicSend);
    }

    [Fact]
    public void A_record_that_was_refused_is_an_aborted_read() =>
        Two().Sends(1, 3).Refused(1, 3).Replica(1, 1, 2, 3).Shows(Anomaly.AbortedRead);

    [Fact]
    public void Offsets_of_a_replica_must_rise_without_a_gap_from_the_log_start_to_the_watermark()
    {
        var first = new PlacedRecord(0, 0, Scenario.Value(1));
        var second = new PlacedRecord(0, 1, Scenario.Value(2));
        Two().ReplicaHas(new ReplicaRead(1, 0, 0, 2, 0, [first, second])).Shows();
        Two().ReplicaHas(new ReplicaRead(1, 0, 0, 2, 0, [second, first])).Shows(Anomaly.UnorderedReplica);
        Two().ReplicaHas(new ReplicaRead(1, 0, 0, 3, 0, [first, second])).Shows(Anomaly.UnorderedReplica);
        Two().ReplicaHas(new ReplicaRead(1, 0, 0, 2, 0, [first, second, second])).Shows(Anomaly.UnorderedReplica);
    }

    [Fact]
    public void Losses_are_classified_by_the_writers_counters()
    {
        var scenario = new Scenario();
        for (int number = 0; number < 6; number++)
        {
            scenario.Wrote(1, number, number);
        }

        scenario.Wrote(2, 9, 6);
        var kept = new[] { 2, 4 }.Select(n => new PlacedRecord(0, n, Scenario.Value(n))).ToList();
        var report = scenario.ReplicaHas(new ReplicaRead(3, 0, 0, 7, 0, kept)).Check();
        Assert.Equal(
            [
                new Loss(3, 0, 1, LossClass.Prefix, 2, 0, 1),
                new Loss(3, 0, 1, LossClass.Middle, 1, 3, 3),
                new Loss(3, 0, 1, LossClass.Postfix, 1, 5, 5),
                new Loss(3, 0, 2, LossClass.All, 1, 9, 9),
            ],
            report.Losses);
    }

    [Fact]
    public void Records_that_retention_deleted_are_not_lost() => Two().ReplicaAt(1, 1, 0, 2).ReplicaAt(2, 0, 0, 1, 2).Shows();

    [Fact]
    public void Replicas_with_the_same_records_but_different_bytes_are_reported()
    {
        Two().ReplicaAt(1, 0, 7, 1, 2).ReplicaAt(2, 0, 8, 1, 2).Shows(Anomaly.ReplicasDiffer);
        Two().ReplicaAt(1, 0, 7, 1, 2).ReplicaAt(2, 0, 0, 1, 2).Shows();
    }

    [Fact]
    public void A_duplicate_seen_only_in_a_replica_is_found() =>
        Two().Replica(1, 1, 2).Replica(2, 1, 2, 1)
            .Shows(Anomaly.Duplicate, Anomaly.UnknownRecord, Anomaly.ReplicasDiffer);

    private static Scenario Two() => new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1);
}
