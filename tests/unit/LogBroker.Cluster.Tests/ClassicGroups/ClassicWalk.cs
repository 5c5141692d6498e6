using LogBroker.Kafka;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// A random run of a classic group: clients join, leave, crash, pause and restart as static members; responses are late or lost;
/// coordinators fail over. After every step, no two clients that could commit read the same partition.
/// </summary>
internal sealed class ClassicWalk
{
    private const int Partitions = 7;

    private readonly SimRandom _random;
    private readonly GroupLimits _limits;
    private readonly List<WalkClient> _clients = [];
    private readonly Dictionary<long, WalkClient> _requests = [];
    private ClassicGroupMachine _machine;
    private byte[] _record = ClassicRecord.Value(new GroupMetadataValue());
    private long _nowMs = 1_000;
    private long? _wakeAtMs;
    private long _lastRequestId;
    private int _lastId;
    private int _written;

    public ClassicWalk(ulong seed)
    {
        _random = new SimRandom(seed);
        _limits = new GroupLimits { InitialDelayMs = _random.Pick([0, 500, 3_000]), StallMs = 60_000 };
        _machine = Rebuild();
    }

    public int Generations => _machine.Generation;

    public int Failovers { get; private set; }

    public int Fenced { get; private set; }

    public void Step()
    {
        switch (_random.Next(100))
        {
            case < 45:
                DeliverResponse();
                break;
            case < 80 when _clients.Count > 0:
                Live(_random.Pick(_clients));
                break;
            case < 92:
                Pass((long)_random.UpTo(4_000));
                break;
            default:
                Disturb();
                break;
        }

        Check();
    }

    /// <summary>
    /// Stops the faults. Every remaining client must get an assignment in bounded time, and all partitions must be assigned.
    /// </summary>
    public void Stabilize()
    {
        _clients.RemoveAll(c => c.IsDead);
        foreach (WalkClient client in _clients)
        {
            client.IsPaused = false;
        }

        for (int round = 0; round < 2_000; round++)
        {
            while (DeliverResponse())
            {
                Check();
            }

            foreach (WalkClient client in _clients)
            {
                Live(client);
            }

            WalkClient[] alive = [.. _clients.Where(c => !c.IsDead)];
            bool isStable = _machine.State is ClassicGroupState.Stable or ClassicGroupState.Empty;
            if (isStable && _machine.MembersCount == alive.Length && alive.All(c => c.IsSettled(_machine)))
            {
                Assert.Equal(alive.Length == 0 ? 0 : Partitions, alive.Sum(c => c.Held.Length));
                return;
            }

            Pass(1_000);
        }

        string members = string.Join(' ', _machine.MemberIds);
        Assert.Fail($"no end in {_machine.State} {_machine.Generation} of {members}; {string.Join(", ", _clients)}");
    }

    /// <summary>Lets a client send its next request.</summary>
    private void Live(WalkClient client)
    {
        if (client.IsDead || client.IsPaused || client.PendingRequest != 0)
        {
            return;
        }

        if (client.HasToJoin)
        {
            var join = new ClassicJoin(
                "g", client.Identity, "c", "h", client.SessionMs, client.RebalanceMs, "consumer", client.Protocols)
            {
                RequiresMemberId = client.IsNew,
                MaySkipAssignment = client.IsNew,
            };
            client.Held = []; // an eager client revokes all partitions first
            Send(client, requestId => new ClassicEvent.Joined(requestId, join, $"m{++_lastId}"));
        }
        else if (client.HasSynced)
        {
            Send(client, requestId => new ClassicEvent.Heartbeat(requestId, client.Identity, client.Generation));
        }
        else
        {
            (string, byte[])[] given = [.. client.ToAssign.Select((id, i) => (id, Share(i, client.ToAssign.Length)))];
            var sync = new ClassicSync("g", client.Identity, client.Generation, null, null, given);
            Send(client, requestId => new ClassicEvent.Synced(requestId, sync));
        }
    }

    private static byte[] Share(int member, int of) =>
        [.. Enumerable.Range(0, Partitions).Where(p => p % of == member).Select(p => (byte)p)];

    private void Send(WalkClient client, Func<long, ClassicEvent> happened)
    {
        client.PendingRequest = ++_lastRequestId;
        _requests[client.PendingRequest] = client;
        Apply(happened(client.PendingRequest));
    }

    /// <summary>Delivers a response to a client. Returns false when none is in flight.</summary>
    private bool DeliverResponse()
    {
        WalkClient[] waiting = [.. _clients.Where(c => c.Inbox.Count > 0 && !c.IsPaused)];
        if (waiting.Length == 0)
        {
            return false;
        }

        WalkClient client = _random.Pick(waiting);
        ClassicResponse response = client.Inbox.Dequeue();
        if (response.RequestId == client.PendingRequest)
        {
            client.PendingRequest = 0;
            client.Take(response);
        }

        return true;
    }

    private void Disturb()
    {
        WalkClient? client = _clients.Count == 0 ? null : _random.Pick(_clients);
        switch (_random.Next(9))
        {
            case 0 or 1 or 2 when _clients.Count(c => !c.IsDead) < 6:
                string? instanceId = _random.Chance(0.4) ? $"i{_random.Next(3)}" : null;
                (int sessionMs, int rebalanceMs) = ((int)_random.Between(6_000, 20_000), (int)_random.Between(6_000, 40_000));
                _clients.Add(new WalkClient(instanceId, sessionMs, rebalanceMs, isNew: _random.Next(2) == 0)
                {
                    Protocols = _random.Pick<ClassicProtocol[]>([[new("range", [])], [new("range", [1]), new("sticky", [])]]),
                });
                break;
            case 3 when client is not null:
                client.IsDead = true;
                client.Held = [];
                break;
            case 4 when client is not null:
                client.IsPaused = !client.IsPaused;
                break;
            case 5 when client is { IsDead: false, PendingRequest: 0 }:
                Apply(new ClassicEvent.Left(++_lastRequestId, [client.Identity]));
                client.IsDead = true;
                client.Held = [];
                break;
            case 6 when client is { IsDead: false }:
                client.PendingRequest = 0; // the request times out, and a late response is ignored
                break;
            case 7:
                FailOver();
                break;
            default:
                Pass((long)_random.UpTo(30_000));
                _clients.RemoveAll(c => c.IsDead && _random.Chance(0.5));
                break;
        }
    }

    private void FailOver()
    {
        Failovers++;
        _machine = Rebuild();
        foreach (WalkClient client in _requests.Values)
        {
            client.PendingRequest = 0; // the client learns that the coordinator has moved
        }

        _requests.Clear();
        Apply(new ClassicEvent.TimePassed());
    }

    private void Pass(long ms)
    {
        long endMs = _nowMs + ms;
        while (_wakeAtMs is { } wakeAtMs && wakeAtMs <= endMs)
        {
            _nowMs = Math.Max(_nowMs, wakeAtMs);
            Apply(new ClassicEvent.TimePassed());
        }

        _nowMs = endMs;
    }

    private void Apply(ClassicEvent e)
    {
        int before = _machine.Generation;
        var effects = new ClassicEffects();
        _machine.Apply(e, _nowMs, effects);
        _wakeAtMs = effects.WakeAtMs;
        Assert.True(_machine.Generation >= before, "the generation went back");
        Assert.True(_wakeAtMs is null || _wakeAtMs > _nowMs || e is not ClassicEvent.TimePassed, "it would wake for ever");
        foreach (ClassicResponse response in effects.Responses)
        {
            if (_requests.Remove(response.RequestId, out WalkClient? client))
            {
                client.Inbox.Enqueue(response);
            }

            Fenced += response is ClassicResponse.Code { Error: KafkaError.FencedInstanceId } ? 1 : 0;
        }

        if (effects.MustWriteRecord)
        {
            _record = ClassicRecord.Value(_machine.RecordAt(0));
            Assert.Equal(_record, ClassicRecord.Value(Rebuild().RecordAt(0)));
            Assert.True(_machine.Generation >= _written, "an older generation was written");
            _written = _machine.Generation;
        }
    }

    private ClassicGroupMachine Rebuild() => new("g", _limits, ClassicRecord.Read(_record)!);

    /// <summary>Checks that no two clients whose commits would be accepted read the same partition.</summary>
    private void Check()
    {
        var owners = new Dictionary<byte, WalkClient>();
        foreach (WalkClient client in _clients.Where(c => c.Held.Length > 0))
        {
            if (_machine.ValidateCommit(client.Identity, client.Generation, 0) != KafkaError.None)
            {
                continue;
            }

            foreach (byte partition in client.Held)
            {
                Assert.True(owners.TryAdd(partition, client), $"partition {partition} has two owners in {client.Generation}");
            }
        }
    }
}

/// <summary>An eager client of the classic protocol, with at most one request in flight.</summary>
internal sealed class WalkClient(string? instanceId, int sessionMs, int rebalanceMs, bool isNew)
{
    private string _id = "";

    public ClassicIdentity Identity => new(_id, instanceId);

    public int SessionMs => sessionMs;

    public int RebalanceMs => rebalanceMs;

    /// <summary>True when the client uses the newest protocol versions.</summary>
    public bool IsNew => isNew;

    public required ClassicProtocol[] Protocols { get; init; }

    /// <summary>The last generation that the client received. Its commits carry it.</summary>
    public int Generation { get; private set; }

    public bool HasToJoin { get; private set; } = true;

    public bool HasSynced { get; private set; }

    /// <summary>The partitions that the client reads.</summary>
    public byte[] Held { get; set; } = [];

    /// <summary>The members that the client, as the group leader, must assign partitions to.</summary>
    public string[] ToAssign { get; private set; } = [];

    /// <summary>The id of the pending request, or 0.</summary>
    public long PendingRequest { get; set; }

    public Queue<ClassicResponse> Inbox { get; } = new();

    public bool IsPaused { get; set; }

    public bool IsDead { get; set; }

    public override string ToString() => $"{_id}/{instanceId}: {Generation}{(HasToJoin ? " joins" : HasSynced ? "" : " syncs")}"
        + $"{(IsDead ? " dead" : "")} asks {PendingRequest}";

    public bool IsSettled(ClassicGroupMachine machine) => HasSynced && !HasToJoin && Generation == machine.Generation;

    public void Take(ClassicResponse response)
    {
        switch (response)
        {
            case ClassicResponse.Joined { Value: var joined }:
                _id = joined.MemberId;
                (Generation, HasSynced, HasToJoin) = (joined.Generation, false, joined.Error != KafkaError.None);
                ToAssign = joined.SkipsAssignment ? [] : [.. joined.Members.Select(m => m.Member.MemberId)];
                break;
            case ClassicResponse.Synced { Value: var synced }:
                (HasSynced, Held) = (true, synced.Assignment);
                break;
            case ClassicResponse.Code { Error: KafkaError.FencedInstanceId }:
                (IsDead, Held) = (true, []);
                break;
            case ClassicResponse.Code { Error: not KafkaError.None and var error }:
                HasToJoin = true;
                if (error == KafkaError.UnknownMemberId)
                {
                    (_id, Held) = ("", []);
                }

                break;
        }
    }
}
