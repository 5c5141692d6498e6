using LogBroker.Kafka;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Drives one classic group with a fake clock. After every write it rebuilds the state machine from the stored record and checks that both
/// have the same state.
/// </summary>
internal sealed class ClassicScript(GroupLimits? limits = null)
{
    public const string Group = "billing";

    private readonly GroupLimits _limits = limits ?? new GroupLimits { InitialDelayMs = 0 };
    private readonly Dictionary<long, ClassicResponse> _responses = [];
    private byte[] _record = ClassicRecord.Value(new GroupMetadataValue());
    private long _lastRequestId;
    private int _lastId;
    private long? _wakeAtMs;
    private ClassicGroupMachine? _machine;

    public ClassicGroupMachine Machine => _machine ??= Rebuild();

    public long NowMs { get; private set; } = 1_000_000;

    /// <summary>How often the record was written.</summary>
    public int Writes { get; private set; }

    /// <summary>The subscription metadata of a consumer of these topics.</summary>
    public static byte[] Wants(params string[] topics) =>
        Versioned.Write(new ConsumerProtocolSubscription { Topics = topics }, version: 1);

    /// <summary>Submits a request, and returns the id under which its response will be stored.</summary>
    public long Submit(Func<long, ClassicEvent> happened)
    {
        Apply(happened(++_lastRequestId));
        return _lastRequestId;
    }

    public long Join(ClassicIdentity member = default, Func<ClassicJoin, ClassicJoin>? with = null, params string[] protocols)
    {
        string[] names = protocols.Length == 0 ? ["range"] : protocols;
        var join = new ClassicJoin(
            Group,
            member.MemberId is null ? new ClassicIdentity("", null) : member,
            "client",
            "/10.0.0.1",
            10_000,
            60_000,
            "consumer",
            [.. names.Select(n => new ClassicProtocol(n, Wants("orders")))]);
        join = with is null ? join : with(join);
        return Submit(requestId => new ClassicEvent.Joined(requestId, join, $"{join.Member.InstanceId ?? join.ClientId}-{++_lastId}"));
    }

    public long Sync(ClassicJoinResponse joined, params (string MemberId, string Assignment)[] assignments) => Sync(
        new ClassicIdentity(joined.MemberId, null), joined.Generation, assignments);

    public long Sync(ClassicIdentity member, int generation, params (string MemberId, string Assignment)[] assignments)
    {
        (string, byte[])[] given = [.. assignments.Select(a => (a.MemberId, System.Text.Encoding.UTF8.GetBytes(a.Assignment)))];
        return Submit(requestId => new ClassicEvent.Synced(requestId, new ClassicSync(Group, member, generation, null, null, given)));
    }

    public KafkaError Beat(ClassicJoinResponse joined, string? instanceId = null, int? generation = null) => CodeOf(Submit(requestId =>
        new ClassicEvent.Heartbeat(requestId, new ClassicIdentity(joined.MemberId, instanceId), generation ?? joined.Generation)));

    public KafkaError Leave(string memberId, string? instanceId = null) =>
        ((ClassicResponse.Left)_responses[Submit(id => new ClassicEvent.Left(id, [new ClassicIdentity(memberId, instanceId)]))])
            .Members[0];

    public bool HasResponse(long requestId) => _responses.ContainsKey(requestId);

    public ClassicJoinResponse Joined(long requestId) =>
        Assert.IsType<ClassicResponse.Joined>(_responses.GetValueOrDefault(requestId)).Value;

    public string Synced(long requestId) =>
        System.Text.Encoding.UTF8.GetString(
            Assert.IsType<ClassicResponse.Synced>(_responses.GetValueOrDefault(requestId)).Value.Assignment);

    public KafkaError CodeOf(long requestId) => Assert.IsType<ClassicResponse.Code>(_responses.GetValueOrDefault(requestId)).Error;

    /// <summary>Joins and syncs members. Each gets its own id as its assignment, and the first one leads.</summary>
    public ClassicJoinResponse[] Settled(int count)
    {
        long[] requests = [.. Enumerable.Range(0, count).Select(_ => Join())];
        requests[0] = count > 1 ? Join(new ClassicIdentity(Joined(requests[0]).MemberId, null)) : requests[0]; // the others wait for it

        ClassicJoinResponse[] joined = [.. requests.Select(Joined)];
        (string, string)[] each = [.. joined.Select(j => (j.MemberId, "for " + j.MemberId))];
        long[] syncs = [.. joined.Select(j => Sync(j, j.Leader == j.MemberId ? each : []))];
        Assert.Equal(joined.Select(j => "for " + j.MemberId), syncs.Select(Synced));
        return joined;
    }

    /// <summary>Advances the clock and fires the timers that are due.</summary>
    public void Pass(long ms)
    {
        long endMs = NowMs + ms;
        while (_wakeAtMs is { } wakeAtMs && wakeAtMs <= endMs)
        {
            NowMs = Math.Max(NowMs, wakeAtMs);
            Apply(new ClassicEvent.TimePassed());
        }

        NowMs = endMs;
    }

    /// <summary>Simulates a failover: rebuilds the state machine from the record and drops pending requests.</summary>
    public void Failover()
    {
        _machine = Rebuild();
        Apply(new ClassicEvent.TimePassed());
    }

    private void Apply(ClassicEvent e)
    {
        var effects = new ClassicEffects();
        Machine.Apply(e, NowMs, effects);
        _wakeAtMs = effects.WakeAtMs;
        foreach (ClassicResponse response in effects.Responses)
        {
            _responses.Add(response.RequestId, response);
        }

        if (effects.MustWriteRecord)
        {
            Writes++;
            _record = ClassicRecord.Value(Machine.RecordAt(0));
            Assert.Equal(_record, ClassicRecord.Value(Rebuild().RecordAt(0)));
        }
    }

    private ClassicGroupMachine Rebuild() => new(Group, _limits, ClassicRecord.Read(_record)!);
}
