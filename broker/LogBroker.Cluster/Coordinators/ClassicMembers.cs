using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Applies the requests of classic members to their group machines, writes the records, and responds after they commit. A request stays
/// pending here while the group delays it. Owned by the partition's poll.
/// </summary>
internal sealed class ClassicMembers(ReplicaEnvironment env, ServedGroups groups, GroupWriter writer, GroupKinds kinds)
{
    private static readonly ClassicEvent TimePassed = new ClassicEvent.TimePassed();

    private readonly ClassicEffects _effects = new();
    private readonly Dictionary<long, (string Group, Action<ClassicAnswer> Answer)> _asks = [];
    private long _lastAsk;

    /// <summary>Submits a request to a group, which responds immediately or later.</summary>
    public void Take(CoordinatedGroup? group, Func<long, ClassicEvent> request, Action<ClassicAnswer> answer)
    {
        if (group?.Classic is null)
        {
            answer(new ClassicAnswer.Code(0, KafkaError.UnknownMemberId));
            return;
        }

        long ask = ++_lastAsk;
        _asks.Add(ask, (group.Id, answer));
        Tell(group, request(ask));
        groups.RemoveIfNothing(group);
    }

    /// <summary>Converts a group to the consumer protocol and makes its members rejoin. On error, nothing changes.</summary>
    public BrokerError? GiveOver(CoordinatedGroup group)
    {
        if (group.Classic is null)
        {
            return null;
        }

        BrokerError? error = kinds.BecomeConsumer(group);
        if (error is null)
        {
            AnswerAll(id => id == group.Id, _ => KafkaError.RebalanceInProgress);
        }

        return error;
    }

    /// <summary>Restarts session timers: a new coordinator has not received any heartbeats yet.</summary>
    public void BeginTimes()
    {
        foreach (CoordinatedGroup group in groups.All.Where(g => g.Classic is { MembersCount: > 0 }).ToArray())
        {
            Tell(group, TimePassed);
        }
    }

    /// <summary>Handles a classic group's expired timer.</summary>
    public void LookAtTime(CoordinatedGroup group)
    {
        Tell(group, TimePassed);
        groups.RemoveIfNothing(group);
    }

    /// <summary>Fails all pending requests because this node no longer coordinates the groups.</summary>
    public void GiveUp() => AnswerAll(_ => true, id => CoordinatorErrors.Of(groups.WhyNotServed(id)));

    /// <summary>Applies an event to a group machine and carries out its effects: first the record, then the responses.</summary>
    private void Tell(CoordinatedGroup group, ClassicEvent happened)
    {
        ClassicGroupMachine machine = group.Classic!;
        _effects.Clear();
        machine.Apply(happened, env.RunningMs, _effects);
        group.WakeAtMs = _effects.WakeAtMs ?? long.MaxValue;
        groups.WakeAt(group.WakeAtMs);
        groups.IsChanged = true;
        ClassicAnswer[] answers = [.. _effects.Answers];
        if (!_effects.Writes)
        {
            if (answers.Length > 0)
            {
                group.Say(() => Say(answers));
            }

            return;
        }

        GroupMetadataValue record = machine.RecordAt(env.WallClockMs);
        var change = new GroupChange(group, [new RecordToWrite(ClassicRecord.Key(group.Id), ClassicRecord.Value(record))])
        {
            Apply = () => group.EmptySinceMs = env.WallClockMs,
        };
        change.Said.Add(() => Say(answers));
        if (writer.Write(change) is { } error)
        {
            BeginAnew(group, error);
            return;
        }

        group.ClassicRecord = record;
    }

    /// <summary>
    /// Handles a leader's assignment that is too large for a batch. The group resumes from its last record, as after a failover. Pending
    /// requests fail, and their members rejoin or give up.
    /// </summary>
    private void BeginAnew(CoordinatedGroup group, BrokerError error)
    {
        BrokerLog.GroupTooLarge(env.Log, group.Id, error.Message);
        group.Classic = new ClassicGroupMachine(group.Id, groups.Limits, group.ClassicRecord ?? new GroupMetadataValue());
        AnswerAll(id => id == group.Id, _ => KafkaError.Unknown);
        Tell(group, TimePassed);
    }

    private void AnswerAll(Func<string, bool> isMeant, Func<string, KafkaError> error)
    {
        foreach ((long ask, (string group, Action<ClassicAnswer> answer)) in _asks.Where(a => isMeant(a.Value.Group)).ToArray())
        {
            _asks.Remove(ask);
            answer(new ClassicAnswer.Code(ask, error(group)));
        }
    }

    private void Say(ClassicAnswer[] answers)
    {
        foreach (ClassicAnswer answer in answers)
        {
            if (_asks.Remove(answer.Ask, out (string Group, Action<ClassicAnswer> Answer) waiting))
            {
                waiting.Answer(answer);
            }
        }
    }
}
