namespace LogBroker.Cluster;

/// <summary>
/// Routes each classic-protocol request to its group's classic or consumer-protocol machine. Thread-safe; responses are delivered in the
/// poll.
/// </summary>
internal sealed class ClassicRequests(
    ReplicaEnvironment env,
    PartitionReplica replica,
    ServedGroups groups,
    GroupWriter writer,
    GroupKinds kinds,
    ClassicMembers classic,
    AdoptedMembers adopted)
{
    public void Join(ClassicJoin join, Action<ClassicAnswer> answer) => replica.Post(() =>
    {
        if ((groups.Refusal(join.Group) ?? writer.Crowded(join.Group)) is { } error)
        {
            answer(new ClassicAnswer.Code(0, CoordinatorErrors.Of(error)));
            return;
        }

        bool isNew = join.Member.MemberId.Length == 0;
        CoordinatedGroup? group = isNew ? groups.FindOrAdd(join.Group) : groups.Find(join.Group);
        string id = $"{env.Settings.NewId()}";
        if (group is { Classic: null, MembersCount: > 0 })
        {
            adopted.Join(group, join, id, answer);
            return;
        }

        if (isNew)
        {
            kinds.BecomeClassic(group!);
        }

        classic.Take(group, ask => new ClassicEvent.Joined(ask, join, $"{join.Member.InstanceId ?? join.ClientId}-{id}"), answer);
    });

    public void Sync(ClassicSync sync, Action<ClassicAnswer> answer) =>
        Ask(sync.Group, ask => new ClassicEvent.Synced(ask, sync), group => adopted.Sync(group, sync, answer), answer);

    public void Heartbeat(string id, ClassicIdentity member, int generation, Action<ClassicAnswer> answer) => Ask(
        id,
        ask => new ClassicEvent.Heard(ask, member, generation),
        group => adopted.Heartbeat(group, member, generation, answer),
        answer);

    public void Leave(string id, IReadOnlyList<ClassicIdentity> members, Action<ClassicAnswer> answer) =>
        Ask(id, ask => new ClassicEvent.Left(ask, members), group => adopted.Leave(group, members, answer), answer);

    private void Ask(
        string id, Func<long, ClassicEvent> request, Action<CoordinatedGroup> ofAdopted, Action<ClassicAnswer> answer) => replica.Post(() =>
    {
        if (groups.Refusal(id) is { } error)
        {
            answer(new ClassicAnswer.Code(0, CoordinatorErrors.Of(error)));
            return;
        }

        CoordinatedGroup? group = groups.Find(id);
        if (group is { Classic: null, MembersCount: > 0 })
        {
            ofAdopted(group);
        }
        else
        {
            classic.Take(group, request, answer);
        }
    });
}
