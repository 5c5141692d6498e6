using System.Globalization;

namespace LogBroker.Chaos;

/// <summary>
/// Checks a consumer group's history over partitions without offset gaps. No record is skipped. A record is redelivered only if no commit
/// of it was acknowledged before its partition was assigned. A partition has one owner at a time. No commit is accepted from a member that
/// lost the partition to another. Committed offsets never decrease or pass the processed records. Not thread-safe.
/// </summary>
internal sealed class GroupChecker
{
    private const int FindingsMax = 30;
    private const int ScenarioLinesMax = 80;
    private const long ScenarioNs = 30_000_000_000;

    private readonly GroupCheckOptions _options;
    private readonly Dictionary<int, PartitionState> _partitions = [];
    private readonly Dictionary<int, MemberState> _members = [];
    private readonly List<string> _findings = [];
    private readonly GroupCounts _counts = new();
    private GroupEvent? _first;

    private GroupChecker(GroupCheckOptions options)
    {
        _options = options;
    }

    /// <summary>Checks a history; events may come in any order.</summary>
    public static GroupReport Check(IReadOnlyList<GroupEvent> history, GroupCheckOptions options)
    {
        var checker = new GroupChecker(options);
        GroupEvent[] inOrder = [.. history.OrderBy(e => e.Ns)]; // stable for equal timestamps
        foreach (var e in inOrder)
        {
            checker.Take(e);
        }

        checker.End();
        return new GroupReport(checker._findings, checker._counts, checker._first is { } first ? Around(first, inOrder) : []);
    }

    /// <summary>The events that led to the first violation: membership changes and the owners of its partition.</summary>
    private static string[] Around(GroupEvent first, GroupEvent[] inOrder) =>
    [
        .. inOrder.Where(e => e.Ns >= first.Ns - ScenarioNs && e.Ns <= first.Ns + (ScenarioNs / 10))
            .Where(e => e.Kind is not
                (GroupEventKind.Processed or GroupEventKind.Queried or GroupEventKind.Stored or GroupEventKind.Heartbeat))
            .Where(e => e.Partition < 0 || e.Partition == first.Partition)
            .TakeLast(ScenarioLinesMax)
            .Select(e => $"{Seconds(e.Ns)} s, member {e.Member}: {e.Kind} {e.Partition}"),
    ];

    private void Take(GroupEvent e)
    {
        switch (e.Kind)
        {
            case GroupEventKind.Assigned:
                Assign(e);
                break;
            case GroupEventKind.Processed:
                Process(e);
                break;
            case GroupEventKind.Stored:
                Store(e);
                break;
            case GroupEventKind.Queried:
                CheckQuery(e);
                break;
            case GroupEventKind.Refused:
                _counts.RefusedCommits++;
                break;
            case GroupEventKind.Revoked or GroupEventKind.Lost:
                Of(e.Partition).Release(e.Member, e.Ns);
                break;
            default:
                TakeLife(e);
                break;
        }
    }

    private void TakeLife(GroupEvent e)
    {
        var member = Member(e.Member);
        switch (e.Kind)
        {
            case GroupEventKind.Paused:
                member.BeginOutage(e.Ns, _options.HeartbeatNs);
                _counts.Pauses++;
                break;
            case GroupEventKind.Stalled:
                member.BeginOutage(e.Ns, _options.HeartbeatNs);
                break;
            case GroupEventKind.Heartbeat:
                member.OnHeartbeat(e.InvokedNs);
                break;
            case GroupEventKind.Resumed:
                member.ResumedNs = e.Ns;
                break;
            case GroupEventKind.Killed:
                member.BeginOutage(e.Ns, _options.HeartbeatNs);
                _counts.Kills++;
                break;
            case GroupEventKind.Ended:
                foreach (var partition in _partitions.Values)
                {
                    partition.Release(e.Member, e.Ns);
                }

                _counts.Leaves++;
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(e), e.Kind, "not an event of a life");
        }
    }

    private void Assign(GroupEvent e)
    {
        _counts.Assignments++;
        var partition = Of(e.Partition);
        var holding = new Holding(e.Ns, partition.Stored.Now);
        partition.Latest[e.Member] = holding;

        // A member reports an assignment received before a pause only after it resumes, when it may have lost everything. Such an
        // assignment counts once the group accepts a commit for it, or the member keeps processing past the time to detect the loss.
        var member = Member(e.Member);
        holding.IsDoubtful = member.ResumedNs > 0 && e.Ns - member.ResumedNs < _options.SessionNs;
        if (!holding.IsDoubtful)
        {
            Own(e, partition, holding);
        }
    }

    /// <summary>Records the member as the partition's only owner since its assignment.</summary>
    private void Own(GroupEvent e, PartitionState partition, Holding own)
    {
        own.IsDoubtful = false;
        foreach (var (other, holding) in partition.Holdings.Where(h => h.Key != e.Member && h.Value.TakenNs == 0))
        {
            var previous = Member(other);
            holding.TakenNs = own.AssignedNs;
            _counts.Takeovers++;
            long lastSeenNs = Math.Min(previous.OutageFromNs - _options.HeartbeatNs, previous.LastHeartbeatNs);
            bool wasAlive = previous.ResumedNs <= holding.AssignedNs || previous.OutageFromNs == long.MaxValue;
            if (wasAlive || own.AssignedNs < lastSeenNs + _options.SessionNs)
            {
                Find(e, $"partition {e.Partition} was given to it while member {other} had it, which was {previous.DescribeOutage(e.Ns)}");
            }
        }

        partition.LastAssignedNs = own.AssignedNs;
        partition.LastAssignedTo = e.Member;
        if (own.ReleasedNs is null)
        {
            partition.Holdings[e.Member] = own;
        }
    }

    private void Process(GroupEvent e)
    {
        _counts.Processed++;
        var partition = Of(e.Partition);
        CheckValue(e);
        if (e.Offset > partition.Handled)
        {
            Find(e, $"{e.Partition}@{e.Offset} was handled, and {partition.Handled} to {e.Offset - 1} by nobody before");
        }

        _counts.Duplicates += e.Offset < partition.Handled ? 1 : 0;
        partition.Handled = Math.Max(partition.Handled, e.Offset + 1);

        // A member finishes its current batch after losing the partition, so check the batch against the assignment it came from.
        if (!partition.Latest.TryGetValue(e.Member, out var holding))
        {
            Find(e, $"{e.Partition}@{e.Offset} was handled by a member that never had the partition");
            return;
        }

        if (holding.Next >= 0 && e.Offset != holding.Next)
        {
            Find(e, $"{e.Partition}@{e.Offset} was handled where {holding.Next} comes next in the same assignment");
        }

        if (e.Offset < holding.Floor)
        {
            Find(e, $"{e.Partition}@{e.Offset} was handled again: {holding.Floor} was committed before the partition was given to it");
        }

        holding.Next = e.Offset + 1;
        long runningSinceNs = Math.Max(holding.AssignedNs, Member(e.Member).ResumedNs); // a paused member detects no loss
        if (holding is { IsDoubtful: true, ReleasedNs: null } && e.Ns - runningSinceNs > _options.HeartbeatNs)
        {
            Own(e, partition, holding);
        }

        if (holding.TakenNs == 0)
        {
            return;
        }

        _counts.AfterTakeover++;
        long lateNs = e.Ns - Math.Max(holding.TakenNs, Member(e.Member).ResumedNs);
        _counts.AfterTakeoverNsMax = Math.Max(_counts.AfterTakeoverNsMax, lateNs);
        if (lateNs > _options.SessionNs)
        {
            Find(e, $"{e.Partition}@{e.Offset} was handled more than a session after others had the partition");
        }
    }

    private void CheckValue(GroupEvent e)
    {
        if (_options.Log?[e.Partition] is not { } log)
        {
            return;
        }

        if (e.Offset >= log.Count)
        {
            Find(e, $"{e.Partition}@{e.Offset} was handled, and the log ends at {log.Count}");
        }
        else if (log[(int)e.Offset] != e.Value)
        {
            Find(e, $"{e.Partition}@{e.Offset} was handled as {e.Value}, and the log has {log[(int)e.Offset]}");
        }
    }

    private void Store(GroupEvent e)
    {
        var partition = Of(e.Partition);
        if (e.Offset > partition.Handled)
        {
            Find(e, $"{e.Partition}@{e.Offset} was committed, and only {partition.Handled} records were handled");
        }

        partition.Stored.Add(e.Ns, e.Offset);
        if (e.InvokedNs == 0)
        {
            return;
        }

        _counts.Commits++;

        // The response can follow the member's release of the partition. It then confirms only the partition's newest assignment.
        if (partition.Latest.TryGetValue(e.Member, out var own) && own.IsDoubtful && own.AssignedNs < e.InvokedNs
            && (own.ReleasedNs is not { } releasedNs || (e.InvokedNs < releasedNs && partition.LastAssignedNs < own.AssignedNs)))
        {
            Own(e, partition, own);
        }

        if (partition.LastAssignedTo != e.Member && partition.LastAssignedNs < e.InvokedNs)
        {
            Find(e, $"a commit of {e.Partition}@{e.Offset} was taken, though member {partition.LastAssignedTo} had the partition "
                + $"since {Seconds(e.InvokedNs - partition.LastAssignedNs)} s before it was sent");
        }
    }

    private void CheckQuery(GroupEvent e)
    {
        _counts.Queried++;
        var partition = Of(e.Partition);

        // Requests overlap and responses can be late, so compare with what was known when this request was sent.
        if (partition.Seen.Before(e.InvokedNs) is var seen && e.Offset < seen)
        {
            Find(e, $"the committed offset of {e.Partition} went back from {seen} to {e.Offset}");
        }

        if (partition.Stored.Before(e.InvokedNs) is var stored && e.Offset < stored)
        {
            Find(e, $"{e.Partition}@{stored} was committed, and the group said {e.Offset} afterwards");
        }

        if (e.Offset > partition.Handled)
        {
            Find(e, $"the group said that {e.Partition}@{e.Offset} is committed, and only {partition.Handled} records were handled");
        }

        partition.Seen.Add(e.Ns, e.Offset);
    }

    private void End()
    {
        for (int p = 0; p < (_options.Log?.Count ?? 0); p++)
        {
            if (Of(p).Handled != _options.Log![p].Count)
            {
                _findings.Add($"partition {p} has {_options.Log[p].Count} records, and {Of(p).Handled} were handled");
            }

            if (Of(p).Seen.Now != _options.Log[p].Count)
            {
                _findings.Add($"partition {p} has {_options.Log[p].Count} records, and in the end {Of(p).Seen.Now} is committed");
            }
        }

        RequireMin("kills", _counts.Kills, _options.KillsMin);
        RequireMin("pauses", _counts.Pauses, _options.PausesMin);
        RequireMin("assignments", _counts.Assignments, _options.AssignmentsMin);
        RequireMin("commits", _counts.Commits, _options.CommitsMin);
        RequireMin("takeovers", _counts.Takeovers, _options.TakeoversMin);
    }

    private void RequireMin(string what, int count, int least)
    {
        if (count < least)
        {
            _findings.Add($"vacuous: {count} {what}, and a run of this length has {least} at least");
        }
    }

    private PartitionState Of(int partition) =>
        _partitions.TryGetValue(partition, out var state) ? state : _partitions[partition] = new PartitionState();

    private MemberState Member(int member) =>
        _members.TryGetValue(member, out var state) ? state : _members[member] = new MemberState();

    private void Find(GroupEvent e, string sentence)
    {
        _first ??= e;
        if (_findings.Count < FindingsMax)
        {
            _findings.Add($"at {Seconds(e.Ns)} s, member {e.Member}: {sentence}");
        }
    }

    private static string Seconds(long ns) => (ns / 1e9).ToString("0.000", CultureInfo.InvariantCulture);

    private sealed class PartitionState
    {
        /// <summary>Every record before this offset has been processed.</summary>
        public long Handled { get; set; }

        /// <summary>The committed offset according to commit responses.</summary>
        public Greatest Stored { get; } = new();

        /// <summary>The committed offset according to external offset queries.</summary>
        public Greatest Seen { get; } = new();

        public long LastAssignedNs { get; set; } = long.MaxValue;

        public int LastAssignedTo { get; set; }

        public Dictionary<int, Holding> Holdings { get; } = [];

        /// <summary>The last assignment of each member, even if it has ended.</summary>
        public Dictionary<int, Holding> Latest { get; } = [];

        /// <summary>The member released the partition or knows that it lost it. It may still finish its current batch.</summary>
        public void Release(int member, long ns)
        {
            Holdings.Remove(member);
            if (Latest.TryGetValue(member, out var latest))
            {
                latest.ReleasedNs ??= ns;
            }
        }
    }

    /// <summary>The highest reported offset over time; 0 before the first report.</summary>
    private sealed class Greatest
    {
        private readonly List<(long Ns, long Offset)> _reported = [];

        public long Now => _reported.Count == 0 ? 0 : _reported[^1].Offset;

        public void Add(long ns, long offset)
        {
            if (offset > Now)
            {
                _reported.Add((ns, offset));
            }
        }

        /// <summary>The highest offset reported before a time.</summary>
        public long Before(long ns) => _reported.FindLast(t => t.Ns < ns).Offset;
    }

    private sealed class Holding(long assignedNs, long floor)
    {
        public long AssignedNs => assignedNs;

        /// <summary>The committed offset before this assignment.</summary>
        public long Floor => floor;

        public long Next { get; set; } = -1;

        /// <summary>When another member was given the partition; 0 while none was.</summary>
        public long TakenNs { get; set; }

        /// <summary>When the member released the partition, or learnt that it had lost it.</summary>
        public long? ReleasedNs { get; set; }

        /// <summary>True if the assignment may have ended before the member reported it.</summary>
        public bool IsDoubtful { get; set; }
    }

    private sealed class MemberState
    {
        public long OutageFromNs { get; private set; } = long.MaxValue;

        /// <summary>When it was last resumed; long.MaxValue while it is not running.</summary>
        public long ResumedNs { get; set; }

        /// <summary>The coordinator's time of its last heartbeat before the outage; long.MaxValue until that is queried.</summary>
        public long LastHeartbeatNs { get; private set; } = long.MaxValue;

        /// <summary>Starts an outage. One that starts before the next heartbeat is due extends the previous outage.</summary>
        public void BeginOutage(long ns, long heartbeatNs)
        {
            if (OutageFromNs == long.MaxValue || (ResumedNs != long.MaxValue && ns - ResumedNs > heartbeatNs))
            {
                (OutageFromNs, LastHeartbeatNs) = (ns, long.MaxValue);
            }

            ResumedNs = long.MaxValue;
        }

        /// <summary>
        /// Records the time of the last heartbeat, which on a busy machine can be older than the heartbeat interval. Only reports during an
        /// outage count, because before it another heartbeat may follow.
        /// </summary>
        public void OnHeartbeat(long ns)
        {
            if (ResumedNs == long.MaxValue)
            {
                LastHeartbeatNs = LastHeartbeatNs == long.MaxValue ? ns : Math.Max(LastHeartbeatNs, ns);
            }
        }

        public string DescribeOutage(long nowNs) => OutageFromNs == long.MaxValue
            ? "never silent"
            : $"silent since {Seconds(nowNs - OutageFromNs)} s" + (ResumedNs == long.MaxValue ? "" : " and is no more");
    }
}
