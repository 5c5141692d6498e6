using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests.Histories;

/// <summary>The checker finds each anomaly of reads and writes, and accepts similar histories that are valid.</summary>
public sealed class AnomalyTests
{
    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public void Two_values_at_one_offset_are_reported() =>
        new Scenario().Sends(1, 1).Sends(1, 2).Polled(8, (0, 1)).Polled(9, (0, 2)).Shows(Anomaly.InconsistentOffsets);

    [Fact]
    public void Inconsistent_offsets_are_found_between_an_ack_and_a_read() =>
        new Scenario().Wrote(1, 1, 0).Sends(1, 2).Polled(9, (0, 2))
            .Shows(Anomaly.InconsistentOffsets, Anomaly.LostWrite, Anomaly.RealtimeCycle);

    [Fact]
    public void A_value_at_one_offset_read_by_many_is_consistent() =>
        new Scenario().Wrote(1, 1, 0).Polled(8, (0, 1)).Polled(9, (0, 1)).PolledRecords(7, OpType.Info, At(0, 1)).Shows();

    [Fact]
    public void One_value_at_two_offsets_is_a_duplicate() =>
        new Scenario().Wrote(1, 1, 0).Polled(9, (0, 1), (1, 1)).Shows(Anomaly.Duplicate);

    [Fact]
    public void A_duplicate_is_found_across_readers_and_in_polls_with_unknown_outcome() =>
        new Scenario().Sends(1, 1).Polled(8, (0, 1)).PolledRecords(9, OpType.Info, At(4, 1)).Shows(Anomaly.Duplicate);

    [Fact]
    public void A_duplicate_of_a_non_idempotent_writer_is_reported_but_allowed()
    {
        var scenario = new Scenario { Options = new CheckOptions { PlainWriters = new HashSet<int> { 1 } } };
        var report = scenario.Wrote(1, 1, 0).Polled(9, (0, 1), (1, 1)).Shows();
        Assert.Equal((Anomaly.Duplicate, false, 1L), (report.Findings[0].Kind, report.Findings[0].IsBad, report.Findings[0].Count));
    }

    [Fact]
    [Guarantee("An error means not written")]
    public void A_read_of_a_refused_record_is_reported() =>
        new Scenario().Sends(1, 1).Refused(1, 1).Polled(9, (0, 1)).Shows(Anomaly.AbortedRead);

    [Fact]
    public void A_refusal_after_the_read_is_an_aborted_read_too() =>
        new Scenario().Sends(1, 1).Polled(9, (0, 1)).Refused(1, 1).Shows(Anomaly.AbortedRead);

    [Fact]
    public void Reading_a_send_with_unknown_outcome_is_not_an_aborted_read() =>
        new Scenario().Sends(1, 1).Unknown(1, 1).Polled(9, (0, 1)).Shows();

    [Fact]
    public void A_failed_poll_does_not_count_as_an_aborted_read() =>
        new Scenario().Sends(1, 1).Refused(1, 1).PolledRecords(9, OpType.Fail, At(0, 1)).Shows();

    [Fact]
    public void An_unread_write_is_lost_once_a_later_one_is_read() =>
        new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1).Polled(9, (1, 2)).Shows(Anomaly.LostWrite);

    [Fact]
    public void An_acknowledged_write_that_no_reader_has_reached_yet_is_not_lost() =>
        new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1).Polled(9, (0, 1)).Shows();

    [Fact]
    public void An_unread_write_with_unknown_outcome_is_not_lost() =>
        new Scenario().Wrote(1, 1, 0).Sends(1, 2).Unknown(1, 2).Wrote(1, 3, 1).Polled(9, (0, 1), (1, 3)).Shows();

    [Fact]
    public void A_write_seen_only_by_a_poll_with_unknown_outcome_is_lost_only_if_acknowledged()
    {
        new Scenario().Sends(1, 1).Unknown(1, 1).PolledRecords(8, OpType.Info, At(0, 1)).Wrote(1, 2, 1).Polled(9, (1, 2)).Shows();
        new Scenario().Wrote(1, 1, 0).PolledRecords(8, OpType.Info, At(0, 1)).Wrote(1, 2, 1).Polled(9, (1, 2)).Shows(Anomaly.LostWrite);
    }

    [Fact]
    public void An_op_of_two_records_must_commit_when_one_of_them_was_read()
    {
        var scenario = new Scenario().Sends(1, 1, 2).Ended(OpType.Info, 1, At(0, 1), At(1, 2)).Wrote(1, 3, 2);
        scenario.Polled(9, (0, 1), (2, 3)).Shows(Anomaly.LostWrite, Anomaly.InternalPollSkip);
    }

    [Fact]
    public void A_poll_that_omits_a_value_is_reported_as_a_skip()
    {
        var three = new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1).Wrote(1, 3, 2).Polled(8, (0, 1), (1, 2), (2, 3));
        three.Polled(9, (0, 1)).Polled(9, (2, 3)).Shows(Anomaly.PollSkip);
    }

    [Fact]
    public void A_gap_in_the_offsets_without_a_known_record_is_not_a_skip() =>
        new Scenario().Wrote(1, 1, 0).Wrote(1, 3, 7).Polled(9, (0, 1)).Polled(9, (7, 3)).Shows();

    [Fact]
    public void A_poll_that_goes_back_is_nonmonotonic() =>
        new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1).Polled(9, (0, 1), (1, 2)).Polled(9, (0, 1)).Shows(Anomaly.NonmonotonicPoll);

    [Fact]
    public void A_poll_that_is_given_the_last_value_again_is_nonmonotonic() =>
        new Scenario().Wrote(1, 1, 0).Polled(9, (0, 1)).Polled(9, (0, 1)).Shows(Anomaly.NonmonotonicPoll);

    [Fact]
    public void A_poll_after_one_with_unknown_outcome_continues_from_the_last_successful_poll() =>
        new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1)
            .Polled(9, (0, 1)).PolledRecords(9, OpType.Info, At(1, 2)).Polled(9, (1, 2)).Shows();

    [Fact]
    public void A_reader_may_go_back_after_a_seek_but_not_after_an_assignment_without_one()
    {
        var scenario = new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1).Polled(9, (0, 1), (1, 2));
        scenario.Assigned(9, (0, 0)).Polled(9, (0, 1), (1, 2)).Shows();
        scenario.Assigned(9, (0, -1)).Polled(9, (0, 1)).Shows(Anomaly.NonmonotonicPoll);
    }

    [Fact]
    public void A_partition_that_is_revoked_and_assigned_again_loses_its_position() =>
        new Scenario().Wrote(1, 1, 0).Assigned(9, (0, -1)).Polled(9, (0, 1))
            .Assigned(9, (1, -1)).Assigned(9, (0, -1)).Polled(9, (0, 1)).Shows();

    [Fact]
    public void A_crashed_process_loses_its_position() =>
        new Scenario().Wrote(1, 1, 0).Polled(9, (0, 1)).Marked(9, OpAction.Crash).Polled(9, (0, 1)).Shows();

    [Fact]
    public void Two_processes_have_independent_positions() =>
        new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1).Polled(8, (0, 1), (1, 2)).Polled(9, (0, 1)).Polled(8).Polled(9, (1, 2)).Shows();

    [Fact]
    public void Within_one_poll_skips_and_steps_back_are_found()
    {
        var three = () => new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1).Wrote(1, 3, 2).Polled(8, (0, 1), (1, 2), (2, 3));
        three().Polled(9, (0, 1), (2, 3)).Shows(Anomaly.InternalPollSkip);
        three().Polled(9, (1, 2), (0, 1)).Shows(Anomaly.InternalNonmonotonicPoll);
        three().Polled(9, (0, 1), (1, 2), (2, 3)).Shows();
    }

    [Fact]
    public void Partitions_that_are_rebalanced_during_a_poll_are_not_checked_within_it()
    {
        var scenario = new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1).Polled(9, (1, 2), (0, 1));
        scenario.History.SetRebalanced(scenario.History.Count - 1, 0);
        scenario.Shows();
    }

    [Fact]
    public void A_subscribed_process_may_skip_and_repeat_between_polls_and_it_is_reported()
    {
        var scenario = new Scenario().Wrote(1, 1, 0).Wrote(1, 2, 1).Wrote(1, 3, 2).Polled(8, (0, 1), (1, 2), (2, 3)).Subscribed(9, 0);
        var report = scenario.Polled(9, (0, 1)).Polled(9, (2, 3)).Polled(9, (0, 1)).Shows();
        Assert.Equal(
            [Anomaly.PollSkip, Anomaly.NonmonotonicPoll, Anomaly.ConsumedAgain], report.Findings.Select(finding => finding.Kind));
    }

    [Fact]
    public void A_value_that_was_never_sent_is_an_unknown_record()
    {
        new Scenario().Polled(9, (0, 1)).Shows(Anomaly.UnknownRecord);
        new Scenario().PolledRecords(9, OpType.Ok, new PlacedRecord(0, 0, RecordValue.Unreadable)).Shows(Anomaly.UnknownRecord);
    }

    [Fact]
    public void A_value_in_the_wrong_partition_is_an_unknown_record() =>
        new Scenario().SendsTo(1, 1, 5).Polled(9, (0, 5)).Shows(Anomaly.UnknownRecord);

    [Fact]
    public void A_value_read_before_it_was_sent_is_unknown_and_a_cycle() =>
        new Scenario().Polled(9, (0, 1)).Wrote(1, 1, 0).Shows(Anomaly.UnknownRecord, Anomaly.RealtimeCycle);

    [Fact]
    public void A_history_that_sends_a_value_twice_is_refused() =>
        Assert.Throws<ArgumentException>(() => new Scenario().Sends(1, 1).Sends(1, 1).Check());

    private static PlacedRecord At(long offset, int number) => new(0, offset, Scenario.Value(number));
}
