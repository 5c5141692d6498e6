using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>A member's connection to a coordinator, whatever protocol they speak.</summary>
internal interface IMemberEnd
{
    NodeId Node { get; }

    /// <summary>The member closed it or has heard its end.</summary>
    bool IsOver { get; }

    void Open(MemberOpening opening, IReadOnlyCollection<TopicPartition> held);

    /// <summary>The member is there, has acted on the assignment of that number, and holds this.</summary>
    void Heartbeat(int epoch, int seen, IReadOnlyCollection<TopicPartition> held);

    /// <summary>The member wants nothing more of it; the node hears that, unless the member went without a word.</summary>
    void Close(bool isSilent = false);
}

/// <summary>Takes what comes on the connection of a member.</summary>
internal interface IStreamReader
{
    void Assigned(IMemberEnd stream, MemberMessage.Assigned assignment);

    void Alive(IMemberEnd stream);

    /// <summary>The coordinator ended the stream, with an error or because the member left.</summary>
    void Ended(IMemberEnd stream, BrokerError? error);

    /// <summary>The connection broke: whatever was on its way may have arrived or not.</summary>
    void Broken(IMemberEnd stream);
}

/// <summary>
/// The stream between one member and one process of a node: both ways in order, until the connection breaks. What a coordinator says is
/// noted the moment it says so, and heard later or never. One thread.
/// </summary>
internal sealed class MemberStreamEnd(Clients clients, SimGroup group, string member, NodeId to, IStreamReader reader)
    : IMemberEnd, IMemberSink
{
    private const int AnswersBehindMax = 3;

    private readonly SimNode _node = clients.Cluster.Node(to);
    private readonly Queue<long> _heard = new();
    private IMembership? _membership;
    private int _life;
    private int _told;
    private long _lastThereTicks;
    private long _lastHereTicks;
    private bool _isBroken;

    public NodeId Node => to;

    /// <summary>The member closed it or has heard its end.</summary>
    public bool IsOver { get; private set; }

    private long NowTicks => clients.Cluster.Scheduler.NowTicks;

    public void Open(MemberOpening opening, IReadOnlyCollection<TopicPartition> held) => Send(broker =>
    {
        _life = _node.Lives;
        group.Opened(member, held, SimScheduler.Ms(opening.SessionTimeoutMs));
        _heard.Enqueue(NowTicks);
        _membership = broker.Groups.Join(opening, this);
    });

    public void Heartbeat(int epoch, int seen, IReadOnlyCollection<TopicPartition> held)
    {
        HeldPartitions[] shown = HeldOf(held);
        Send(_ =>
        {
            if (_membership is not { } open)
            {
                clients.Cluster.Scheduler.After(clients.Way(), TellBroken); // the process that the opening waited for is gone
                return;
            }

            if (seen == _told && seen > 0)
            {
                group.Released(member, held);
            }

            _heard.Enqueue(NowTicks);
            open.Heartbeat(epoch, seen, shown);
        });
    }

    /// <summary>The member wants nothing more of it; the node hears that, unless the member went without a word.</summary>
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
        _told++;
        if (_told == 1 && _heard.TryDequeue(out long opened))
        {
            group.Heard(member, opened, to);
        }

        while (_heard.Count > AnswersBehindMax)
        {
            _heard.Dequeue(); // answered by an assignment: which one is not known
        }

        clients.Cluster.Trace.Note("assigned", to.Value, assignment.Number, assignment.Epoch, assignment.Partitions.Count, member);
        group.Told(to, member, assignment.Epoch, PartitionsOf(assignment));
        Deliver(() => reader.Assigned(this, assignment));
    }

    public void Alive(int memberEpoch)
    {
        if (_heard.TryDequeue(out long atTicks))
        {
            group.Heard(member, atTicks, to);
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

    /// <summary>Something of the member arrives at the node, in order, or shows that the connection is gone.</summary>
    private void Send(Action<Broker> arrived)
    {
        if (clients.IsLost())
        {
            Break();
        }

        _lastThereTicks = Math.Max(_lastThereTicks, NowTicks + clients.Way());
        clients.Cluster.Scheduler.At(_lastThereTicks, () =>
        {
            bool isOther = _life != 0 && _life != _node.Lives;
            if (_isBroken || isOther || _node.State is not (SimNodeState.Up or SimNodeState.Stopping))
            {
                clients.Cluster.Scheduler.After(clients.Way(), TellBroken);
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

    private void Deliver(Action tell)
    {
        if (clients.IsLost())
        {
            Break();
            return;
        }

        _lastHereTicks = Math.Max(_lastHereTicks, NowTicks + clients.Way());
        clients.Cluster.Scheduler.At(_lastHereTicks, () =>
        {
            if (!IsOver)
            {
                tell();
            }
        });
    }

    /// <summary>Something got lost for good: both ends find out, each when it does.</summary>
    private void Break()
    {
        if (_isBroken)
        {
            return;
        }

        SendClose();
        clients.Cluster.Scheduler.After(clients.Way() + SimScheduler.Ms(clients.Random.Between(0, 300)), TellBroken);
    }

    private void TellBroken()
    {
        if (!IsOver)
        {
            IsOver = true;
            reader.Broken(this);
        }
    }

    private void SendClose()
    {
        _lastThereTicks = Math.Max(_lastThereTicks, NowTicks + clients.Way());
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
