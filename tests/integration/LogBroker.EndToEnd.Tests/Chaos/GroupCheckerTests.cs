using LogBroker.Chaos;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The group checker detects each kind of anomaly, and accepts similar histories that are valid.</summary>
public sealed class GroupCheckerTests
{
    private const long Second = 1_000_000_000;

    private static readonly GroupCheckOptions Options = new() { SessionNs = 6 * Second, HeartbeatNs = 2 * Second };

    [Fact]
    public void An_orderly_partition_transfer_has_no_anomaly()
    {
        GroupEvent[] log =
        [
            At(1, 1, GroupEventKind.Assigned), Handled(2, 1, 0), Committed(3, 1, 1), At(4, 1, GroupEventKind.Revoked),
            At(5, 2, GroupEventKind.Assigned), Handled(6, 2, 1), Committed(7, 2, 2), Queried(8, 2),
        ];
        var report = Check(log);
        Assert.Empty(report.Findings);
        Assert.Equal((2, 2, 2, 0), (report.Counts.Processed, report.Counts.Assignments, report.Counts.Commits, report.Counts.Takeovers));
    }

    [Fact]
    public void An_unhandled_record_is_detected_in_the_middle_and_at_the_end()
    {
        Found("by nobody before", At(1, 1, GroupEventKind.Assigned), Handled(2, 1, 0), Handled(3, 1, 2));
        var values = new[] { Value(0), Value(1) };
        var report = GroupChecker.Check(
            [At(1, 1, GroupEventKind.Assigned), Handled(2, 1, 0), Committed(3, 1, 1), Queried(4, 1)], Options with { Log = [values] });
        Assert.Equal(2, report.Findings.Count);
        Assert.All(report.Findings, finding => Assert.Contains("has 2 records", finding, StringComparison.Ordinal));
    }

    [Fact]
    public void A_record_may_be_redelivered_only_if_its_commit_was_not_acknowledged()
    {
        GroupEvent[] begin = [At(1, 1, GroupEventKind.Assigned), Handled(2, 1, 0), At(3, 1, GroupEventKind.Killed)];
        Clean([.. begin, At(9, 2, GroupEventKind.Assigned), Handled(10, 2, 0)]);
        GroupEvent[] committed = [At(1, 1, GroupEventKind.Assigned), Handled(2, 1, 0), Committed(3, 1, 1), At(4, 1, GroupEventKind.Killed)];
        Found("handled again", [.. committed, At(10, 2, GroupEventKind.Assigned), Handled(11, 2, 0)]);
        Found("comes next in the same", At(1, 1, GroupEventKind.Assigned), Handled(2, 1, 0), Handled(3, 1, 0));
    }

    [Fact]
    public void Two_owners_are_an_anomaly_unless_the_session_of_the_first_had_expired()
    {
        Found("while member 1 had it, which was never silent", At(1, 1, GroupEventKind.Assigned), At(30, 2, GroupEventKind.Assigned));
        GroupEvent[] paused = [At(1, 1, GroupEventKind.Assigned), At(10, 1, GroupEventKind.Paused)];
        Clean([.. paused, At(15, 2, GroupEventKind.Assigned)]);
        Found("while member 1 had it, which was silent since 3.000 s", [.. paused, At(13, 2, GroupEventKind.Assigned)]);
        Found("while member 1 had it", [.. paused, At(11, 1, GroupEventKind.Killed), At(13, 2, GroupEventKind.Assigned)]);

        // A pause before the member got the partition does not justify a second owner.
        Found(
            "while member 1 had it",
            At(1, 1, GroupEventKind.Paused),
            At(9, 1, GroupEventKind.Resumed),
            At(16, 1, GroupEventKind.Assigned),
            At(30, 2, GroupEventKind.Assigned));
    }

    [Fact]
    public void A_stall_on_a_busy_machine_counts_towards_the_session_timeout()
    {
        GroupEvent[] stalled = [At(1, 1, GroupEventKind.Assigned), At(10, 1, GroupEventKind.Stalled), At(16, 1, GroupEventKind.Resumed)];
        Clean([.. stalled, At(15, 2, GroupEventKind.Assigned)]);
        Found("while member 1 had it", [.. stalled, At(13, 2, GroupEventKind.Assigned)]);

        GroupEvent[] paused = [At(1, 1, GroupEventKind.Assigned), At(10, 1, GroupEventKind.Paused), At(13, 2, GroupEventKind.Assigned)];
        Clean([.. paused, Heartbeat(11, 1, 7)]);
        Found("while member 1 had it", [.. paused, Heartbeat(11, 1, 7), Heartbeat(12, 1, 9)]);
        Found("while member 1 had it", [.. paused, Heartbeat(9, 1, 7)]);
        Found("which was never silent", At(1, 1, GroupEventKind.Assigned), Heartbeat(9, 1, 2), At(10, 2, GroupEventKind.Assigned));
    }

    [Fact]
    public void A_zombie_commit_is_detected_if_it_was_sent_after_another_member_got_the_partition()
    {
        GroupEvent[] taken =
        [
            At(1, 1, GroupEventKind.Assigned), Handled(2, 1, 0), At(3, 1, GroupEventKind.Paused), At(9, 2, GroupEventKind.Assigned),
            Handled(10, 2, 0), At(12, 1, GroupEventKind.Resumed),
        ];
        Found("though member 2 had the partition", [.. taken, Committed(13, 1, 1)]);
        Clean([.. taken, Committed(13, 1, 1) with { InvokedNs = 2 * Second }]);
        Clean([.. taken, At(13, 1, GroupEventKind.Refused)]);
        Found("more than a session after", [.. taken, Handled(30, 1, 1)]);
    }

    [Fact]
    public void An_assignment_announced_after_a_pause_counts_once_the_group_accepts_a_commit_for_it()
    {
        GroupEvent[] late =
        [
            At(1, 1, GroupEventKind.Paused), At(9, 2, GroupEventKind.Assigned), Handled(10, 2, 0), Committed(11, 2, 1),
            At(12, 1, GroupEventKind.Resumed), At(13, 1, GroupEventKind.Assigned),
        ];
        Clean([.. late, At(14, 1, GroupEventKind.Lost), Handled(15, 2, 1), Committed(16, 2, 2)]);
        Clean([.. late, Handled(14, 2, 1), Committed(15, 2, 2)]);
        Found("while member 2 had it", [.. late, Handled(14, 1, 1), Committed(15, 1, 2)]);
        Found("while member 2 had it", [.. late, Handled(14, 1, 1), Handled(17, 1, 2)]);
        Found("though member 1 had the partition", [.. late, Handled(14, 1, 1), Committed(15, 1, 2), Committed(16, 2, 2)]);
    }

    [Fact]
    public void A_commit_confirms_an_assignment_also_if_its_response_follows_the_end_of_the_session()
    {
        GroupEvent[] lost =
        [
            At(1, 2, GroupEventKind.Assigned), At(2, 2, GroupEventKind.Killed), At(7, 1, GroupEventKind.Paused),
            At(9, 1, GroupEventKind.Resumed), At(10, 1, GroupEventKind.Assigned), Handled(11, 1, 0), At(17, 1, GroupEventKind.Lost),
        ];
        GroupEvent sentInTime = Committed(18, 1, 1) with { InvokedNs = 13 * Second };
        Clean([.. lost, sentInTime, At(19, 3, GroupEventKind.Assigned)]);
        Found("though member 2 had the partition", [.. lost, Committed(18, 1, 1)]);
        Found("though member 3 had the partition", [.. lost, At(12, 3, GroupEventKind.Assigned), sentInTime]);
    }

    [Fact]
    public void A_second_pause_does_not_confirm_an_assignment_announced_after_the_first()
    {
        GroupEvent[] pausedTwice =
        [
            At(1, 1, GroupEventKind.Paused), At(12, 1, GroupEventKind.Resumed), At(15, 1, GroupEventKind.Assigned), Handled(15, 1, 0),
            At(16, 1, GroupEventKind.Paused), At(24, 2, GroupEventKind.Assigned), At(25, 1, GroupEventKind.Resumed), Handled(25, 1, 1),
        ];
        Clean([.. pausedTwice, At(25, 1, GroupEventKind.Lost)]);
        Found("while member 2 had it", [.. pausedTwice, Handled(28, 1, 2)]);
    }

    [Fact]
    public void Committed_offsets_neither_decrease_nor_pass_the_handled_records()
    {
        GroupEvent[] begin = [At(1, 1, GroupEventKind.Assigned), Handled(2, 1, 0), Handled(3, 1, 1), Committed(4, 1, 2)];
        Clean([.. begin, Queried(5, 2)]);
        Found("was committed, and the group said 1", [.. begin, Queried(5, 1)]);
        Found("went back from 2 to 1", [.. begin, Queried(5, 2), Queried(6, 1)]);
        Clean([.. begin, Queried(5, 1) with { InvokedNs = 3 * Second }]);
        Clean([.. begin, Queried(5, 2), Queried(6, 1) with { InvokedNs = 3 * Second }]);
        Found("only 2 records were handled", [.. begin, Committed(5, 1, 3)]);
        Found("only 2 records were handled", [.. begin, Queried(5, 3)]);
    }

    [Fact]
    public void Wrong_values_and_a_run_with_too_few_events_are_detected()
    {
        var wrong = new[] { Value(7) };
        GroupEvent[] all = [At(1, 1, GroupEventKind.Assigned), Handled(2, 1, 0), Committed(3, 1, 1), Queried(4, 1)];
        var report = GroupChecker.Check(all, Options with { Log = [wrong] });
        Assert.Contains("the log has 1:7", Assert.Single(report.Findings), StringComparison.Ordinal);
        var empty = Options with { KillsMin = 1, PausesMin = 1, AssignmentsMin = 1, CommitsMin = 1, TakeoversMin = 1 };
        Assert.Equal(5, GroupChecker.Check([], empty).Findings.Count);
    }

    [Fact]
    public void A_member_event_round_trips_through_its_line_and_a_partial_line_is_rejected()
    {
        var e = new GroupEvent(17, 3, GroupEventKind.Processed, 2, 40) { Value = Value(9), InvokedNs = 5 };
        Assert.True(MemberLine.TryParse(MemberLine.Of(e), 3, out var read));
        Assert.Equal(e, read);
        Assert.False(MemberLine.TryParse(MemberLine.Of(e)[..^4], 3, out _));
        Assert.False(MemberLine.TryParse("! Timeout something went wrong here too", 3, out _));
    }

    private static void Clean(params GroupEvent[] history) => Assert.Empty(Check(history).Findings);

    private static void Found(string what, params GroupEvent[] history) =>
        Assert.Contains(Check(history).Findings, finding => finding.Contains(what, StringComparison.Ordinal));

    private static GroupReport Check(GroupEvent[] history) => GroupChecker.Check(history, Options);

    private static RecordValue Value(long offset) => new(1, offset);

    private static GroupEvent At(long second, int member, GroupEventKind kind) => new(second * Second, member, kind, 0);

    private static GroupEvent Handled(long second, int member, long offset) =>
        new(second * Second, member, GroupEventKind.Processed, 0, offset) { Value = Value(offset) };

    private static GroupEvent Committed(long second, int member, long next) =>
        new(second * Second, member, GroupEventKind.Stored, 0, next) { InvokedNs = (second * Second) - 1 };

    private static GroupEvent Heartbeat(long second, int member, long heardSecond) =>
        new(second * Second, member, GroupEventKind.Heartbeat) { InvokedNs = heardSecond * Second };

    private static GroupEvent Queried(long second, long next) =>
        new(second * Second, 0, GroupEventKind.Queried, 0, next) { InvokedNs = (second * Second) - 1 };
}
