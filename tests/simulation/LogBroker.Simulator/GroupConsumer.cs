using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// A simulated group consumer, either the SDK's or a classic Kafka one. It follows the coordinator, reads its partitions from the committed
/// offsets, commits its progress, and releases revoked partitions after committing them. It also crashes and returns as a new member,
/// pauses and resumes with stale state, and leaves and rejoins. Not thread-safe.
/// </summary>
internal sealed partial class GroupConsumer(
    Clients clients, SimGroup group, IReadOnlyList<string> topics, int number, bool isClassic = false) : IStreamReader
{
    private const int SilentBeatsMax = 3;

    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private readonly SortedDictionary<TopicPartition, OwnedPartition> _held = new(PartitionOrder.Instance);
    private readonly SortedDictionary<TopicPartition, (OwnedPartition Owned, OffsetCommit Commit)> _lastCommits =
        new(PartitionOrder.Instance);

    private readonly Queue<Action> _whenThawed = new();
    private string _member = "";
    private int _births;
    private int _attempt;
    private int _epoch;
    private int _seen;
    private int _beatMs = 200;
    private long _lastResponseTicks;
    private long _openedTicks;
    private bool _isFrozen;
    private bool _isDown;
    private bool _isCalm;
    private IMemberLink? _stream;
    private ClassicMemberState? _seat;
    private MemberMessage.Assigned? _target;
    private bool _isApplying;

    /// <summary>The highest offset that a requested trim can have reached.</summary>
    public Func<TopicPartition, Offset> TrimmedUpto { get; set; } = _ => Offset.Zero;

    /// <summary>Partitions that it reads.</summary>
    public IEnumerable<TopicPartition> Held => _held.Keys;

    public string Condition => $"group {group.Name}: {_member} in epoch {_epoch} holds {string.Join(' ', _held.Keys)}";

    /// <summary>True when it has joined and has fully applied its last assignment.</summary>
    public bool IsSettled => !_isDown && !_isFrozen && _epoch > 0 && _target is null && !_isApplying && _stream is { IsOver: false };

    private SimScheduler Scheduler => clients.Cluster.Scheduler;

    private Swarm Swarm => clients.Swarm;

    public void Begin()
    {
        Join();
        Scheduler.After(SimScheduler.Ms(clients.Random.Between(1, 200)), Read);
        Trouble();
    }

    /// <summary>Stops injecting member faults.</summary>
    public void End() => _isCalm = true;

    void IStreamReader.Assigned(IMemberLink stream, MemberMessage.Assigned assignment) => Act(() =>
    {
        if (stream == _stream)
        {
            _lastResponseTicks = Scheduler.NowTicks;
            _epoch = assignment.Epoch;
            _beatMs = assignment.HeartbeatIntervalMs;
            _target = assignment;
            Apply();
        }
    });

    void IStreamReader.Alive(IMemberLink stream) => Act(() =>
    {
        if (stream == _stream)
        {
            _lastResponseTicks = Scheduler.NowTicks;
        }
    });

    void IStreamReader.Ended(IMemberLink stream, BrokerError? error) => Act(() =>
    {
        if (stream != _stream || _isDown)
        {
            return;
        }

        CloseStream();
        if (error?.Code is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMember)
        {
            LoseAll();
            _epoch = 0;
        }
        else if (error is not null && !ErrorCatalogue.Get(error.Code).IsRetriable)
        {
            throw new SimViolation("MembersGoOn", $"group {group.Name}: {_member} got {error}");
        }

        Later(1, 100, () => Seek(error));
    });

    void IStreamReader.Broken(IMemberLink stream) => Act(() =>
    {
        if (stream == _stream && !_isDown)
        {
            CloseStream();
            Later(1, 100, () => Seek(null));
        }
    });

    /// <summary>Joins with a new member id.</summary>
    private void Join()
    {
        _member = $"m{number}-{++_births}";
        (_attempt, _epoch, _isDown) = (0, 0, false);
        _seat = isClassic ? new ClassicMemberState(isEager: _births % 2 == 0) : null;
        _lastResponseTicks = Scheduler.NowTicks;
        Seek(null);
        Beat(_births);
    }

    private void Act(Action action)
    {
        if (_isFrozen)
        {
            _whenThawed.Enqueue(action);
        }
        else
        {
            action();
        }
    }

    private void Later(int msMin, int msMax, Action action)
    {
        int births = _births;
        Scheduler.After(SimScheduler.Ms(clients.Random.Between(msMin, msMax)), () => Act(() =>
        {
            if (births == _births && !_isDown)
            {
                action();
            }
        }));
    }

    /// <summary>Opens a stream to the presumed coordinator.</summary>
    private void Seek(BrokerError? error)
    {
        if (_stream is not null)
        {
            return;
        }

        if (CoordinatorIn(error) is { } reported)
        {
            Open(reported);
            return;
        }

        int births = _births;
        clients.Request(_link, clients.Any(), b => b.Groups.FindCoordinator(group.Name, CancellationToken.None), (end, place) => Act(() =>
        {
            if (births != _births || _isDown || _stream is not null)
            {
                return;
            }

            if (end == CallEnd.Responded && place.IsOk)
            {
                Open(place.Value.Node);
            }
            else
            {
                Later(5, 200, () => Seek(null));
            }
        }));
    }

    private static NodeId? CoordinatorIn(BrokerError? error) =>
        error?.Metadata.TryGetValue("coordinatorNodeId", out string? text) is true ? new NodeId(int.Parse(text)) : null;

    private void Open(NodeId node)
    {
        _seen = 0;
        _target = null;
        _openedTicks = Scheduler.NowTicks;
        TopicPartition[] held = _epoch == 0 ? [] : [.. _held.Keys];
        var opening = new OpenMemberStreamRequest(group.Name, _member, _epoch)
        {
            Attempt = ++_attempt,
            Topics = topics,
            Assignor = _births % 2 == 1 ? GroupAssignors.Range : GroupAssignors.Uniform, // the majority choice changes as members die
            SessionTimeoutMs = Swarm.SessionMs,
            RebalanceTimeoutMs = Swarm.SessionMs,
            Held = MemberStreamLink.HeldOf(held),
        };
        _stream = _seat is null
            ? new MemberStreamLink(clients, group, _member, node, this)
            : new ClassicMemberLink(clients, _link, group, _member, node, _seat, this);
        _stream.Open(opening, held);
    }

    private void CloseStream(bool isSilent = false)
    {
        _stream?.Close(isSilent);
        _stream = null;
    }

    /// <summary>Sends a heartbeat with the owned partitions, and checks that the coordinator still responds.</summary>
    private void Beat(int births) => Scheduler.After(SimScheduler.Ms(_beatMs), () => Act(() =>
    {
        if (births != _births || _isDown)
        {
            return;
        }

        Beat(births);
        if (Scheduler.NowTicks - _lastResponseTicks > SimScheduler.Ms(Swarm.SessionMs))
        {
            LoseAll(); // others may have them already
        }

        long silentTicks = Scheduler.NowTicks - Math.Max(_lastResponseTicks, _openedTicks);
        if (_stream is not null && silentTicks > SimScheduler.Ms(_beatMs) * SilentBeatsMax)
        {
            CloseStream();
            Seek(null);
        }
        else if (_epoch > 0 || _seat is not null)
        {
            SendBeat();
        }
    }));

    private void SendBeat() => _stream?.Heartbeat(_epoch, _seen, [.. _held.Keys]);

    /// <summary>Applies the newest assignment: commits and releases revoked partitions, and takes the new ones.</summary>
    private void Apply()
    {
        if (_isApplying || _target is not { } target)
        {
            return;
        }

        _target = null;
        HashSet<TopicPartition> partitions = [.. MemberStreamLink.PartitionsOf(target)];
        OwnedPartition[] leaving = [.. _held.Values.Where(h => !partitions.Contains(h.Partition))];
        IMemberLink? stream = _stream;
        if (leaving.Length > 0)
        {
            _isApplying = true;
            Array.ForEach(leaving, h => h.IsLeaving = true);
            Commit(leaving, () =>
            {
                _isApplying = false;
                Array.ForEach(leaving, h => Drop(h));
                Take(target, partitions, stream);
            });
        }
        else
        {
            Take(target, partitions, stream);
        }
    }

    private void Take(MemberMessage.Assigned target, HashSet<TopicPartition> partitions, IMemberLink? stream)
    {
        if (_stream != stream || _stream is null)
        {
            Apply(); // use the assignment from the newer stream
            return;
        }

        foreach (TopicPartition partition in partitions.Order(PartitionOrder.Instance))
        {
            if (!_held.ContainsKey(partition))
            {
                var owned = new OwnedPartition(partition);
                _held.Add(partition, owned);
                FindPosition(owned);
            }
        }

        _seen = target.Number;
        SendBeat();
        Apply();
    }

    private void Drop(OwnedPartition owned)
    {
        if (_held.TryGetValue(owned.Partition, out OwnedPartition? held) && held == owned)
        {
            _held.Remove(owned.Partition);
        }
    }

    private void LoseAll()
    {
        _held.Clear();
        _target = null;
    }

    /// <summary>The member's state for one assigned partition.</summary>
    private sealed class OwnedPartition(TopicPartition partition)
    {
        public TopicPartition Partition => partition;

        /// <summary>The next offset to read; none before the committed one is known.</summary>
        public Offset Next { get; set; } = Offset.None;

        public Offset Committed { get; set; } = Offset.None;

        public bool IsLeaving { get; set; }

        public bool IsReading { get; set; }

        /// <summary>The node that responded last, or null for any.</summary>
        public NodeId? From { get; set; }
    }

    private sealed class PartitionOrder : IComparer<TopicPartition>
    {
        public static PartitionOrder Instance { get; } = new();

        public int Compare(TopicPartition x, TopicPartition y)
        {
            int topics = string.CompareOrdinal(x.Topic, y.Topic);
            return topics != 0 ? topics : x.Partition.CompareTo(y.Partition);
        }
    }
}
