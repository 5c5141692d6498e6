using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Reads a key or a page of a compacted partition from the leader or any replica. A response must equal the fold of the log up to its
/// offset. A linearizable one must include all earlier acknowledged writes and linearizable reads. An ordinary one from the
/// leader must include all earlier acknowledged writes too, unless a later leader has committed or an open transaction hides them; if it
/// names their end, then in any case. Not thread-safe.
/// </summary>
internal sealed class TableReader(Clients clients, Func<TopicPartition> anyPartition)
{
    private const int PageMax = 4;

    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private readonly Dictionary<TopicPartition, NodeId> _leaders = [];
    private readonly Dictionary<TopicPartition, (int Losses, Offset Upto)> _shown = [];
    private bool _isOver;

    /// <summary>The highest offset that a requested trim can have reached.</summary>
    public Func<TopicPartition, Offset> TrimmedUpto { get; set; } = _ => Offset.Zero;

    /// <summary>Responses so far.</summary>
    public long Responses { get; private set; }

    public void Begin() => Later();

    public void End() => _isOver = true;

    private void Later() => clients.Cluster.Scheduler.After(
        SimScheduler.Ms(clients.Random.Between(1, clients.Swarm.ProduceMsMax)), Round);

    private void Round()
    {
        if (_isOver)
        {
            return;
        }

        TopicPartition name = anyPartition();
        if (clients.Cluster.Checks.Find(name) is not { Compaction: not null } partition)
        {
            Later();
            return;
        }

        bool isLinearizable = clients.Random.Next(2) == 0;
        byte[][] keys = [.. partition.Fold.Keys];
        byte[] key = keys.Length == 0 || clients.Random.Next(8) == 0 ? "other"u8.ToArray() : clients.Random.Pick(keys);
        if (clients.Random.Next(3) == 0)
        {
            Scan(partition, clients.Random.Next(2) == 0 ? key : null, isLinearizable);
        }
        else if (!isLinearizable && clients.Random.Next(2) == 0)
        {
            GetFromLeader(partition, key, namesOwnWrites: clients.Random.Next(2) == 0);
        }
        else
        {
            Get(partition, key, isLinearizable);
        }
    }

    private void Get(SimPartition partition, byte[] key, bool isLinearizable)
    {
        (TopicPartition name, int losses) = (partition.Name, partition.Losses);
        NodeId to = PlaceOf(name, isLinearizable);
        Offset least = LeastOf(partition, isLinearizable);
        var request = new TableGet(name, [key]) { Linearizable = isLinearizable, AllowsFollower = !isLinearizable };
        clients.Request(_link, to, b => b.GetTable(request, CancellationToken.None), (end, response) =>
        {
            if (TakeError(name, end, end == CallEnd.Responded ? response.Error : null))
            {
                return;
            }

            Offset applied = Take(partition, to, response.Value.Freshness, DueOf(partition, least, losses), isLinearizable);
            CheckAny(partition, fold => Check(name, to, fold, key, response.Value.Entries[0], applied));
        });
    }

    private void GetFromLeader(SimPartition partition, byte[] key, bool namesOwnWrites)
    {
        (TopicPartition name, int losses) = (partition.Name, partition.Losses);
        NodeId to = PlaceOf(name, isForLeader: true);
        Offset acknowledged = partition.AcknowledgedEnd;
        Offset least = namesOwnWrites ? acknowledged : Offset.Min(acknowledged, partition.FirstOpen ?? acknowledged);
        var request = new TableGet(name, [key]) { AppliedMin = namesOwnWrites ? acknowledged : Offset.Zero };
        ValueTask<Result<TableGetResult>> Arrive(Broker broker)
        {
            bool isDeposed = broker.Hosted.Find(partition.Id)?.Replica?.View.Epoch < partition.Committed.Position.Epoch;
            if (isDeposed && !namesOwnWrites)
            {
                least = Offset.Zero;
            }

            return broker.GetTable(request, CancellationToken.None);
        }

        clients.Request(_link, to, Arrive, (end, response) =>
        {
            if (TakeError(name, end, end == CallEnd.Responded ? response.Error : null))
            {
                return;
            }

            Offset applied = Take(partition, to, response.Value.Freshness, least: null, isLinearizable: false);
            if (applied < DueOf(partition, least, losses))
            {
                throw new SimViolation("LeaderReadSeesCommitted", $"{name}: leader {to} shows {applied}, acknowledged before was {least}");
            }

            CheckAny(partition, fold => Check(name, to, fold, key, response.Value.Entries[0], applied));
        });
    }

    private void Scan(SimPartition partition, byte[]? after, bool isLinearizable)
    {
        (TopicPartition name, int losses) = (partition.Name, partition.Losses);
        NodeId to = PlaceOf(name, isLinearizable);
        Offset least = LeastOf(partition, isLinearizable);
        var request = new TableScan(name, default, after)
        {
            EntriesMax = PageMax,
            Linearizable = isLinearizable,
            AllowsFollower = !isLinearizable,
        };
        clients.Request(_link, to, b => b.ScanTable(request, CancellationToken.None), (end, response) =>
        {
            if (TakeError(name, end, end == CallEnd.Responded ? response.Error : null))
            {
                return;
            }

            TablePage page = response.Value;
            Offset applied = Take(partition, to, page.Freshness, DueOf(partition, least, losses), isLinearizable);
            CheckAny(partition, fold => CheckPage(name, to, fold, after, page, applied));
        });
    }

    private void CheckPage(TopicPartition name, NodeId to, SimFold fold, byte[]? after, TablePage page, Offset applied)
    {
        Dictionary<string, TableRecord> shown = page.Entries.ToDictionary(e => Convert.ToHexString(e.Key.Span));
        foreach (byte[] key in fold.Keys)
        {
            bool isBehind = after is null || key.AsSpan().SequenceCompareTo(after) > 0;
            if (isBehind && (page.Next is not { } next || key.AsSpan().SequenceCompareTo(next.Span) <= 0))
            {
                shown.Remove(Convert.ToHexString(key), out TableRecord record);
                Check(name, to, fold, key, record.IsFound ? record : TableRecord.None(key), applied);
            }
        }

        Require(shown.Count == 0, name, to, $"a scan shows keys that were never written: {string.Join(' ', shown.Keys)}");
    }

    /// <summary>
    /// A response must be the fold of one branch of the log. A lost branch counts only while a node may not know of the loss.
    /// </summary>
    private static void CheckAny(SimPartition partition, Action<SimFold> check)
    {
        SimFold[] folds = [.. partition.Folds];
        for (int i = 0; i < folds.Length - 1; i++)
        {
            try
            {
                check(folds[i]);
                return;
            }
            catch (SimViolation)
            {
                // It may be the fold of another branch.
            }
        }

        check(folds[^1]);
    }

    private NodeId PlaceOf(TopicPartition name, bool isForLeader) =>
        isForLeader && _leaders.TryGetValue(name, out NodeId leader) ? leader : clients.Any();

    /// <summary>The minimum offset for a linearizable read: all writes acknowledged and all such reads completed before it.</summary>
    private Offset LeastOf(SimPartition partition, bool isLinearizable)
    {
        (int losses, Offset shown) = _shown.GetValueOrDefault(partition.Name);
        return !isLinearizable ? Offset.Zero
            : losses == partition.Losses ? Offset.Max(partition.AcknowledgedEnd, shown)
            : partition.AcknowledgedEnd;
    }

    /// <summary>No minimum offset applies while a power cut may lose records, or if one did during the read.</summary>
    private static Offset? DueOf(SimPartition partition, Offset least, int losses)
    {
        if (!partition.IsAtRisk && partition.Losses == losses)
        {
            return least;
        }

        partition.AllowLoss(SimLossRule.MemoryDurability, "a table may lack acknowledged records");
        return null;
    }

    private bool TakeError(TopicPartition name, CallEnd end, BrokerError? error)
    {
        if (!_isOver)
        {
            Later();
        }

        if (end == CallEnd.Responded && error is null)
        {
            return false;
        }

        _leaders[name] = clients.Next(error);
        return true;
    }

    private Offset Take(SimPartition partition, NodeId to, TableFreshness freshness, Offset? least, bool isLinearizable)
    {
        Responses++;
        TopicPartition name = partition.Name;
        Offset applied = freshness.Applied;
        clients.Cluster.Trace.Note("table", to.Value, applied.Value, least?.Value ?? 0, isLinearizable ? 1 : 0, name.Topic);
        Offset committed = Offset.Max(partition.EverCommittedEnd, TrimmedUpto(name));
        Require(applied <= committed, name, to, $"a table is at {applied}, committed is {committed}");
        if (applied < least)
        {
            throw new SimViolation(
                "LinearizableSeesAll", $"{name}: node {to} shows {applied} to a linearizable question, known before was {least}");
        }

        if (isLinearizable && least is not null)
        {
            _leaders[name] = to;
            (int losses, Offset shown) = _shown.GetValueOrDefault(name);
            _shown[name] = (partition.Losses, losses == partition.Losses ? Offset.Max(applied, shown) : applied);
        }

        return applied;
    }

    private void Check(TopicPartition name, NodeId to, SimFold fold, byte[] key, in TableRecord shown, Offset applied)
    {
        SimVersion? due = fold.At(key, applied);
        bool isSame = due is { Value: { } value } newest
            ? shown.IsFound && shown.Offset == newest.Offset.Value && shown.Value.Span.SequenceEqual(value)
            : !shown.IsFound;
        if (isSame)
        {
            return;
        }

        bool isTrimmed = !shown.IsFound && due!.Value.Offset < TrimmedUpto(name);
        bool isSuperseded = due is { } lacking && clients.Cluster.Checks.Find(name)!.Compaction!.WasSuperseded(key, lacking.Offset);
        string at = shown.IsFound ? $"the record at {shown.Offset}" : "nothing";
        Require(
            isTrimmed || isSuperseded,
            name,
            to,
            $"key {Convert.ToHexString(key)} is shown as {at} up to {applied}, the newest is at {due?.Offset}"
            + (due is { Value: null } ? ", a tombstone" : ""));
    }

    private void Require(bool holds, TopicPartition name, NodeId node, string what)
    {
        if (!holds)
        {
            throw new SimViolation("TableIsFold", $"{name}: node {node}: {what}");
        }
    }
}
