using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests.Histories;

/// <summary>The order of sends against real time and against their processes; lags, watermarks, leaders and vacuity.</summary>
public sealed class OrderTests
{
    [Fact]
    public void A_later_send_stored_before_an_earlier_one_is_nonmonotonic() =>
        new Scenario().Sends(1, 1).Sends(1, 2).Acked(1, 2, 0).Acked(1, 1, 1).Shows(Anomaly.NonmonotonicSend);

    [Fact]
    public void Sends_with_unknown_outcome_are_ordered_by_the_offsets_at_which_they_were_read() =>
        new Scenario().Sends(1, 1).Sends(1, 2).Unknown(1, 1).Unknown(1, 2).Polled(9, (0, 2), (1, 1)).Shows(Anomaly.NonmonotonicSend);

    [Fact]
    public void A_send_with_unknown_outcome_may_be_stored_late_only_without_idempotence()
    {
        var plain = new CheckOptions { PlainWriters = new HashSet<int> { 1 } };
        new Scenario { Options = plain }.Sends(1, 1).Unknown(1, 1).Wrote(1, 2, 0).Polled(9, (0, 2), (1, 1)).Shows();
        new Scenario().Sends(1, 1).Unknown(1, 1).Wrote(1, 2, 0).Polled(9, (0, 2), (1, 1)).Shows(Anomaly.NonmonotonicSend);
    }

    [Fact]
    public void Sends_of_two_processes_or_to_two_partitions_have_no_order_between_them() =>
        new Scenario().Sends(1, 1).Sends(2, 2).Acked(2, 2, 0).Acked(1, 1, 1)
            .SendsTo(1, 1, 3).Ended(OpType.Ok, 1, new PlacedRecord(1, 0, Scenario.Value(3))).Shows();

    [Fact]
    public void Within_one_send_the_order_is_kept()
    {
        PlacedRecord At(long offset, int number) => new(0, offset, Scenario.Value(number));
        new Scenario().Sends(1, 1, 2).Ended(OpType.Ok, 1, At(1, 1), At(0, 2)).Shows(Anomaly.InternalNonmonotonicSend);
        new Scenario().Sends(1, 1, 2).Ended(OpType.Ok, 1, At(0, 1), At(7, 2)).Shows();
    }

    [Fact]
    [Guarantee("No duplicates and no reordering")]
    public void An_offset_at_or_below_one_acknowledged_before_the_send_is_reported() =>
        new Scenario().Wrote(1, 1, 5).Wrote(2, 2, 3).Shows(Anomaly.StaleAck, Anomaly.RealtimeCycle);

    [Fact]
    public void Concurrent_sends_may_be_acknowledged_in_any_order() =>
        new Scenario().Sends(1, 1).Sends(2, 2).Acked(1, 1, 5).Acked(2, 2, 3).Shows();

    [Fact]
    public void Acknowledged_offsets_are_not_compared_across_partitions() =>
        new Scenario().Wrote(1, 1, 5).SendsTo(1, 2, 2).Ended(OpType.Ok, 2, new PlacedRecord(1, 3, Scenario.Value(2, 2))).Shows();

    [Fact]
    public void An_offset_acknowledged_twice_is_found() =>
        new Scenario().Sends(1, 1).Sends(2, 2).Acked(1, 1, 5).Acked(2, 2, 5).Shows(Anomaly.AckedTwice, Anomaly.InconsistentOffsets);

    [Fact]
    [Guarantee("No duplicates and no reordering")]
    public void A_send_with_unknown_outcome_stored_before_an_earlier_acknowledged_record_is_reported() =>
        new Scenario().Wrote(1, 2, 1).Sends(2, 1).Unknown(2, 1)
            .PolledRecords(9, OpType.Ok, new PlacedRecord(0, 0, Scenario.Value(1, 2)), new PlacedRecord(0, 1, Scenario.Value(2)))
            .Shows(Anomaly.RealtimeCycle);

    [Fact]
    public void A_send_stored_before_a_record_that_was_already_read_is_a_cycle()
    {
        var reader = new PlacedRecord(0, 1, Scenario.Value(2));
        var before = new PlacedRecord(0, 0, Scenario.Value(1, 2));
        new Scenario().Sends(1, 2).PolledRecords(9, OpType.Ok, reader).Sends(2, 1).Ended(OpType.Ok, 2, before)
            .Shows(Anomaly.RealtimeCycle, Anomaly.LostWrite);
        new Scenario().Sends(1, 2).Sends(2, 1).PolledRecords(9, OpType.Ok, reader).Ended(OpType.Ok, 2, before)
            .PolledRecords(8, OpType.Ok, before).Shows();
    }

    [Fact]
    public void A_reader_that_lags_beyond_the_bound_after_faults_have_healed_is_reported()
    {
        Scenario Lagging(int milliseconds, bool isQuiet)
        {
            var scenario = new Scenario { Options = new CheckOptions { RealtimeLagMaxNs = 50_000_000 } };
            scenario.Assigned(9, (0, 0)).Wrote(1, 1, 0).Polled(9, (0, 1)).Wrote(1, 2, 1);
            return (isQuiet ? scenario.Quiet() : scenario).Waits(milliseconds).Polled(9);
        }

        Lagging(100, isQuiet: true).Shows(Anomaly.RealtimeLag);
        Lagging(20, isQuiet: true).Shows();
        Assert.InRange(Lagging(100, isQuiet: false).Shows().LagMaxNs, 100_000_000, 110_000_000);
    }

    [Fact]
    public void A_reader_that_has_caught_up_or_was_just_assigned_does_not_lag()
    {
        var scenario = new Scenario { Options = new CheckOptions { RealtimeLagMaxNs = 50_000_000 } };
        scenario.Assigned(9, (0, 0)).Wrote(1, 1, 0).Quiet().Waits(1000).Polled(9, (0, 1)).Waits(1000).Polled(9);
        Assert.Equal(0, scenario.Shows().LagMaxNs);
    }

    [Fact]
    public void The_lag_of_a_reader_that_seeks_back_counts_from_the_seek()
    {
        var scenario = new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1).Waits(1000).Assigned(9, (0, 0)).Waits(10).Polled(9, (0, 1))
            .Polled(9, (1, 2));
        Assert.InRange(scenario.Shows().LagMaxNs, 10_000_000, 20_000_000);
    }

    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public void A_high_watermark_that_decreases_for_one_client_is_reported()
    {
        new Scenario().GotWatermark(9, 5).GotWatermark(9, 4).Shows(Anomaly.WatermarkRegressed);
        new Scenario().GotWatermark(9, 5).GotWatermark(8, 4).GotWatermark(9, 5).Shows();
    }

    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public void A_record_read_at_or_after_the_high_watermark_is_reported()
    {
        new Scenario().Sends(1, 1).GotWatermark(9, 0).Polled(9, (0, 1)).Shows(Anomaly.ReadBeyondWatermark);
        new Scenario().Sends(1, 1).GotWatermark(9, 1).Polled(9, (0, 1)).Shows();
    }

    [Fact]
    public void Two_leaders_of_one_epoch_are_found()
    {
        new Scenario().Leads(1, 4).Leads(2, 4).Shows(Anomaly.TwoLeaders);
        new Scenario().Leads(1, 4).Leads(1, 4).Leads(2, 5).Leads(2, 4, partition: 1).Shows();
    }

    [Fact]
    public void A_run_that_saw_too_little_is_vacuous()
    {
        Scenario Run(CheckOptions options) =>
            new Scenario { Options = options }.Wrote(1, 1, 0).Polled(9, (0, 1)).Leads(1, 1).Leads(2, 2)
                .Marked(History.NoProcess, OpAction.Fault).Replica(1, 1);

        Run(new CheckOptions { AcksMin = 1, ReadsMin = 1, FaultsMin = 1, LeaderChangesMin = 1, ReplicaReadsMin = 1 }).Shows();
        Run(new CheckOptions { AcksMin = 2 }).Shows(Anomaly.Vacuous);
        Run(new CheckOptions { ReadsMin = 2 }).Shows(Anomaly.Vacuous);
        Run(new CheckOptions { FaultsMin = 2 }).Shows(Anomaly.Vacuous);
        Run(new CheckOptions { LeaderChangesMin = 2 }).Shows(Anomaly.Vacuous);
        Run(new CheckOptions { ReplicaReadsMin = 2 }).Shows(Anomaly.Vacuous);
    }
}
