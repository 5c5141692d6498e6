using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>A member's connection to a coordinator, in either group protocol.</summary>
internal interface IMemberLink
{
    NodeId Node { get; }

    /// <summary>True once the member has closed it or seen it end.</summary>
    bool IsOver { get; }

    void Open(OpenMemberStreamRequest opening, IReadOnlyCollection<TopicPartition> held);

    /// <summary>Sends a heartbeat with the number of the last applied assignment and the owned partitions.</summary>
    void Heartbeat(int epoch, int seen, IReadOnlyCollection<TopicPartition> held);

    /// <summary>Closes the connection. The node is notified unless the close is silent.</summary>
    void Close(bool isSilent = false);
}

/// <summary>Receives the messages on a member's connection.</summary>
internal interface IStreamReader
{
    void Assigned(IMemberLink stream, MemberMessage.Assigned assignment);

    void Alive(IMemberLink stream);

    /// <summary>The coordinator ended the stream, with an error or because the member left.</summary>
    void Ended(IMemberLink stream, BrokerError? error);

    /// <summary>The connection broke. In-flight messages may or may not have arrived.</summary>
    void Broken(IMemberLink stream);
}

/// <summary>
/// The stream between one member and one node process, ordered in both directions until it breaks. The model records a coordinator's
/// message when it is sent; the member receives it later or never. Not thread-safe.
/// </summary>
internal sealed class MemberStreamLink(Clients clients, SimGroup group, string member, NodeId to, IStreamReader reader)
    : IMemberLink, IMemberSink
{
    private const int PendingHeartbeatsMax = 3;

    private readonly SimNode _node = clients.Cluster.Node(to);
    private readonly Queue<long> _heartbeatTicks = new();
    private IMembership? _membership;
    private int _life;
    private int _assignmentsSent;
    private long _lastThereTicks;
    private long _lastHereTicks;
    private bool _isBroken;

    public NodeId Node => to;

    public bool IsOver { get; private set; }

    private long NowTicks => clients.Cluster.Scheduler.NowTicks;

    public void Open(OpenMemberStreamRequest opening, IReadOnlyCollection<TopicPartition> held) => Send(broker =>
    {
        _life = _node.Lives;
        group.Opened(member, held, SimScheduler.Ms(opening.SessionTimeoutMs));
        _heartbeatTicks.Enqueue(NowTicks);
        _membership = broker.Groups.Join(opening, this);
    });

    public void Heartbeat(int epoch, int seen, IReadOnlyCollection<TopicPartition> held)
    {
        HeldPartitions[] shown = HeldOf(held);
        Send(_ =>
        {
            if (_membership is not { } open)
            {
                clients.Cluster.Scheduler.After(clients.DrawLatency(), NotifyBroken); // the process that the opening waited for is gone
                return;
            }

            if (seen == _assignmentsSent && seen > 0)
            {
                group.Released(member, held);
            }

            _heartbeatTicks.Enqueue(NowTicks);
            open.Heartbeat(epoch, seen, shown);
        });
    }

    public void Close(bool isSilent = false)
    {
        IsOver = true;
        if (!isSilent)
        {
            SendClose();
        }
    }

    public void Assigned(MemberMessage.Assigned assignment)
    {
        _assignmentsSent++;
        if (_assignmentsSent == 1 && _heartbeatTicks.TryDequeue(out long opened))
        {
            group.OnSessionRenewed(member, opened, to);
        }

        while (_heartbeatTicks.Count > PendingHeartbeatsMax)
        {
            _heartbeatTicks.Dequeue(); // the assignment responds to one heartbeat, but it is unknown which
        }

        clients.Cluster.Trace.Note("assigned", to.Value, assignment.Number, assignment.Epoch, assignment.Partitions.Count, member);
        group.OnAssigned(to, member, assignment.Epoch, PartitionsOf(assignment));
        Deliver(() => reader.Assigned(this, assignment));
    }

    public void Alive(int memberEpoch)
    {
        if (_heartbeatTicks.TryDequeue(out long atTicks))
        {
            group.OnSessionRenewed(member, atTicks, to);
        }

        Deliver(() => reader.Alive(this));
    }

    public void Ended(BrokerError? error)
    {
        clients.Cluster.Trace.Note(
            "stream ended", to.Value, (long)(error?.Code ?? 0), text: member, details: $"{member} {error}");
        if (error?.Code is null or ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMember)
        {
            group.Ended(member);
        }

        Deliver(() => reader.Ended(this, error));
    }

    public static HeldPartitions[] HeldOf(IEnumerable<TopicPartition> held) =>
    [
        .. held.GroupBy(p => p.Topic, StringComparer.Ordinal)
            .Select(t => new HeldPartitions(t.Key, null, [.. t.Select(p => p.Partition).Order()])),
    ];

    public static TopicPartition[] PartitionsOf(MemberMessage.Assigned assignment) =>
        [.. assignment.Topics.SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name, p)))];

    /// <summary>Delivers a member's message to the node in order, or reveals that the connection is gone.</summary>
    private void Send(Action<Broker> arrived)
    {
        if (clients.IsLost())
        {
            Break();
        }

        _lastThereTicks = Math.Max(_lastThereTicks, NowTicks + clients.DrawLatency());
        clients.Cluster.Scheduler.At(_lastThereTicks, () =>
        {
            bool isOther = _life != 0 && _life != _node.Lives;
            if (_isBroken || isOther || _node.State is not (SimNodeState.Up or SimNodeState.Stopping))
            {
                clients.Cluster.Scheduler.After(clients.DrawLatency(), NotifyBroken);
                return;
            }

            int life = _node.Lives;
            _node.Call(broker =>
            {
                if (!_isBroken && life == _node.Lives)
                {
                    arrived(broker);
                }

                return Task.CompletedTask;
            });
        });
    }

    private void Deliver(Action notify)
    {
        if (clients.IsLost())
        {
            Break();
            return;
        }

        _lastHereTicks = Math.Max(_lastHereTicks, NowTicks + clients.DrawLatency());
        clients.Cluster.Scheduler.At(_lastHereTicks, () =>
        {
            if (!IsOver)
            {
                notify();
            }
        });
    }

    /// <summary>Breaks the connection after a lost message. Each end detects that at its own time.</summary>
    private void Break()
    {
        if (_isBroken)
        {
            return;
        }

        SendClose();
        clients.Cluster.Scheduler.After(clients.DrawLatency() + SimScheduler.Ms(clients.Random.Between(0, 300)), NotifyBroken);
    }

    private void NotifyBroken()
    {
        if (!IsOver)
        {
            IsOver = true;
            reader.Broken(this);
        }
    }

    private void SendClose()
    {
        _lastThereTicks = Math.Max(_lastThereTicks, NowTicks + clients.DrawLatency());
        clients.Cluster.Scheduler.At(_lastThereTicks, () =>
        {
            _isBroken = true;
            if (_membership is { } open && _life == _node.Lives)
            {
                _node.Call(_ =>
                {
                    group.Closed(member);
                    open.Close();
                    return Task.CompletedTask;
                });
            }
        });
    }
}
