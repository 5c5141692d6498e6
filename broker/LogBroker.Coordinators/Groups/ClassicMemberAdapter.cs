using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Serves classic members of a consumer-protocol group. Each JoinGroup reaches <see cref="GroupMachine"/> as a member stream whose only
/// message becomes the join response. The member keeps the assignment from that join until it rejoins. When its assignment must change, a
/// heartbeat returns REBALANCE_IN_PROGRESS. An eager client (which revokes everything before it joins) needs one join; a cooperative one
/// needs two. Not thread-safe: used only from the partition's loop.
/// </summary>
internal sealed class ClassicMemberAdapter(CoordinatorRuntime runtime, ServedGroups groups, GroupMembers members)
{
    /// <summary>Handles JoinGroup. The generation is the member epoch, and there is no group leader.</summary>
    public void Join(CoordinatedGroup group, ClassicJoin join, string newId, Action<ClassicResponse> response)
    {
        ConsumerProtocolSubscription? subscription = join.ProtocolType == ConsumerProtocol.Type && join.Protocols.Count > 0
            ? ConsumerProtocol.SubscriptionOf(join.Protocols[0].Metadata)
            : null;
        KafkaError refusal = ValidateJoin(group, join, subscription);
        if (refusal != KafkaError.None)
        {
            response(new ClassicResponse.Code(0, refusal));
            return;
        }

        string id = join.Member.MemberId.Length == 0 ? newId : join.Member.MemberId;
        if (id == newId && join is { RequiresMemberId: true, Member.InstanceId: null })
        {
            response(new ClassicResponse.Joined(0, new ClassicJoinResponse(KafkaError.MemberIdRequired, newId)));
            return;
        }

        GroupMember? member = group.Machine.Find(id);
        var joiner = new ClassicMember(id, join.Member.InstanceId ?? (member is { IsStatic: true } ? member.Metadata.InstanceId : null));
        joiner.Update(join);
        GroupPartitionSet held = member is null
            ? GroupPartitionSet.Empty
            : ConsumerProtocol.OwnedBy(subscription!, groups.Topics).Intersect(member.Assigned.Union(member.PendingRevocation));
        var opening = new OpenMemberStreamRequest(group.Id, id, Math.Max(member?.Epoch ?? 0, 0))
        {
            ValidatedMetadata = ConsumerProtocol.MetadataOf(joiner, subscription!),
            Held = [.. held.ByTopic().Select(t => new HeldPartitions("", t.Topic, t.Partitions))],
        };
        members.Open(new MemberStream(runtime.Replica, members, group.Id, id, new JoinSink(id, join.Protocols[0].Name, response)), opening);
    }

    /// <summary>Handles SyncGroup: returns the assignment from the member's join.</summary>
    public void Sync(CoordinatedGroup group, ClassicSync sync, Action<ClassicResponse> response)
    {
        KafkaError error = group.Validate(sync.Member, sync.Generation, out GroupMember member);
        if (error == KafkaError.None)
        {
            ClassicProtocol[] protocols = member.Metadata.ClassicProtocols;
            bool isMismatch = (sync.ProtocolType is { } type && type != ConsumerProtocol.Type)
                || (sync.Protocol is { } name && name != protocols[0].Name);
            error = isMismatch ? KafkaError.InconsistentGroupProtocol : KafkaError.None;
        }

        if (error != KafkaError.None)
        {
            Respond(group, new ClassicResponse.Code(0, error), response);
            return;
        }

        ClassicProtocol protocol = member.Metadata.ClassicProtocols[0];
        byte[] assignment = ConsumerProtocol.Write(member.Assigned, groups.Topics, protocol.Metadata);
        RenewSession(group, member);

        // Validate again after the commit: this member's partitions may have been assigned to others in the meantime.
        group.Await(failed =>
        {
            KafkaError latestError = group switch
            {
                _ when failed is not null => CoordinatorErrors.Of(failed),
                { Classic: not null } => KafkaError.RebalanceInProgress,
                _ => group.Validate(sync.Member, sync.Generation, out _),
            };
            response(latestError != KafkaError.None
                ? new ClassicResponse.Code(0, latestError)
                : new ClassicResponse.Synced(
                    0, new ClassicSyncResponse(KafkaError.None, ConsumerProtocol.Type, protocol.Name, assignment)));
        });
    }

    /// <summary>Handles Heartbeat. The response says whether the member must rejoin.</summary>
    public void Heartbeat(CoordinatedGroup group, ClassicIdentity identity, int generation, Action<ClassicResponse> response)
    {
        KafkaError error = group.Validate(identity, generation, out GroupMember member);
        if (error == KafkaError.None)
        {
            RenewSession(group, member);
            error = member.MustRejoin ? KafkaError.RebalanceInProgress : KafkaError.None;
        }

        Respond(group, new ClassicResponse.Code(0, error), response);
    }

    /// <summary>Handles LeaveGroup.</summary>
    public void Leave(CoordinatedGroup group, IReadOnlyList<ClassicIdentity> leaving, Action<ClassicResponse> response)
    {
        var codes = new KafkaError[leaving.Count];
        for (int i = 0; i < codes.Length; i++)
        {
            GroupMember? member = leaving[i].InstanceId is { } instanceId
                ? group.Machine.FindInstance(instanceId)
                : group.Machine.Find(leaving[i].MemberId);
            if (member is null)
            {
                codes[i] = KafkaError.UnknownMemberId;
            }
            else if (leaving[i].MemberId.Length > 0 && leaving[i].MemberId != member.Id)
            {
                codes[i] = KafkaError.FencedInstanceId;
            }
            else
            {
                codes[i] = KafkaError.None;
                members.Dispatch(group, new GroupEvent.MemberLeft(member.Id, Math.Max(member.Epoch, 0), IsTemporary: false));
            }
        }

        Respond(group, new ClassicResponse.Left(0, codes), response);
    }

    private void RenewSession(CoordinatedGroup group, GroupMember member) =>
        members.Dispatch(group, new GroupEvent.HeartbeatReceived(member.Stream, member.Id, member.Epoch, 0, null));

    /// <summary>Responds once all changes so far are committed, or with the error if they fail.</summary>
    private static void Respond(CoordinatedGroup group, ClassicResponse value, Action<ClassicResponse> response) =>
        group.Await(error => response(error is null ? value : new ClassicResponse.Code(0, CoordinatorErrors.Of(error))));

    private KafkaError ValidateJoin(CoordinatedGroup group, ClassicJoin join, ConsumerProtocolSubscription? subscription)
    {
        if (join.SessionTimeoutMs < groups.Limits.TimeoutMsMin || join.SessionTimeoutMs > groups.Limits.TimeoutMsMax)
        {
            return KafkaError.InvalidSessionTimeout;
        }

        string id = join.Member.MemberId;
        IEnumerable<GroupMember> others = group.Machine.MemberIds
            .Where(other => other != id)
            .Select(other => group.Machine.Find(other)!)
            .Where(m => m.IsClassic);
        bool sharesProtocol = join.Protocols.Any(p => others.All(m => Array.Exists(m.Metadata.ClassicProtocols, o => o.Name == p.Name)));
        if (subscription is null || !sharesProtocol)
        {
            return KafkaError.InconsistentGroupProtocol;
        }

        if (id.Length == 0)
        {
            return KafkaError.None;
        }

        if (join.Member.InstanceId is { } instanceId)
        {
            if (group.Machine.FindInstance(instanceId) is not { } holder)
            {
                return KafkaError.UnknownMemberId;
            }

            return holder.Id == id ? KafkaError.None : KafkaError.FencedInstanceId;
        }

        // An unknown member that owns nothing may join with the id it was given. One that owns partitions was removed from the group.
        GroupMember? member = group.Machine.Find(id);
        bool isKnown = member is null ? ConsumerProtocol.OwnedBy(subscription, groups.Topics).Count == 0 : member.IsClassic;
        return isKnown ? KafkaError.None : KafkaError.UnknownMemberId;
    }

    /// <summary>The stream of one join: its first message is the response.</summary>
    internal sealed class JoinSink(string id, string protocol, Action<ClassicResponse> response) : IMemberSink
    {
        private bool _hasResponded;

        public void Assigned(MemberMessage.Assigned assignment) =>
            Respond(new ClassicResponse.Joined(0, new ClassicJoinResponse(KafkaError.None, id)
            {
                Generation = assignment.Epoch,
                ProtocolType = ConsumerProtocol.Type,
                Protocol = protocol,
            }));

        public void Alive(int memberEpoch)
        {
        }

        public void Ended(BrokerError? error) => Respond(new ClassicResponse.Code(0, error?.Code switch
        {
            null => KafkaError.UnknownMemberId,
            ErrorCode.FencedMemberEpoch => KafkaError.RebalanceInProgress, // a later join of the same member
            ErrorCode.UnreleasedInstanceId => KafkaError.FencedInstanceId,
            _ => CoordinatorErrors.Of(error),
        }));

        private void Respond(ClassicResponse value)
        {
            if (!_hasResponded)
            {
                _hasResponded = true;
                response(value);
            }
        }
    }
}
