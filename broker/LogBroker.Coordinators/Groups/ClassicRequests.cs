namespace LogBroker.Coordinators;

/// <summary>
/// Routes each classic-protocol request to its group's classic or consumer-protocol machine. Thread-safe; responses are delivered on the
/// partition's loop.
/// </summary>
internal sealed class ClassicRequests(
    LocalNode self,
    CoordinatorRuntime runtime,
    ServedGroups groups,
    GroupProtocolConverter kinds,
    ClassicMembers classic,
    ClassicMemberAdapter adapter)
{
    public void Join(ClassicJoin join, Action<ClassicResponse> response) => runtime.Post(() =>
    {
        if ((runtime.Refusal(join.Group) ?? runtime.Writer.BusyError(join.Group)) is { } error)
        {
            response(new ClassicResponse.Code(0, CoordinatorErrors.Of(error)));
            return;
        }

        if (groups.Find(join.Group) is { Machine.Filter.Length: > 0 })
        {
            response(new ClassicResponse.Code(0, Kafka.KafkaError.InconsistentGroupProtocol)); // Kafka's consumers cannot have a filter
            return;
        }

        bool isNew = join.Member.MemberId.Length == 0;
        string id = $"{self.Settings.NewId()}";
        string classicId = $"{join.Member.InstanceId ?? join.ClientId}-{id}";
        if (!ClassicRecord.CanStore(join, isNew ? classicId : join.Member.MemberId))
        {
            response(new ClassicResponse.Code(0, Kafka.KafkaError.InvalidRequest));
            return;
        }

        CoordinatedGroup? group = isNew ? groups.FindOrAdd(join.Group) : groups.Find(join.Group);
        if (group is { Classic: null, MembersCount: > 0 })
        {
            adapter.Join(group, join, id, response);
            return;
        }

        if (isNew)
        {
            kinds.BecomeClassic(group!);
        }

        classic.Submit(group, callId => new ClassicEvent.Joined(callId, join, classicId), response);
    });

    public void Sync(ClassicSync sync, Action<ClassicResponse> response) =>
        Route(sync.Group, callId => new ClassicEvent.Synced(callId, sync), group => adapter.Sync(group, sync, response), response);

    public void Heartbeat(string id, ClassicIdentity member, int generation, Action<ClassicResponse> response) => Route(
        id,
        callId => new ClassicEvent.Heartbeat(callId, member, generation),
        group => adapter.Heartbeat(group, member, generation, response),
        response);

    public void Leave(string id, IReadOnlyList<ClassicIdentity> members, Action<ClassicResponse> response) =>
        Route(id, callId => new ClassicEvent.Left(callId, members), group => adapter.Leave(group, members, response), response);

    private void Route(
        string id, Func<long, ClassicEvent> request, Action<CoordinatedGroup> handleInConsumerGroup, Action<ClassicResponse> response) =>
            runtime.Post(() =>
    {
        if (runtime.Refusal(id) is { } error)
        {
            response(new ClassicResponse.Code(0, CoordinatorErrors.Of(error)));
            return;
        }

        CoordinatedGroup? group = groups.Find(id);
        if (group is { Classic: null, MembersCount: > 0 })
        {
            handleInConsumerGroup(group);
        }
        else
        {
            classic.Submit(group, request, response);
        }
    });
}
