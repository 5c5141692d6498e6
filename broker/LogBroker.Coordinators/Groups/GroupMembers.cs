using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Applies events from member streams to the group machines, writes the changes, and sends the resulting messages after they commit. Any
/// thread may join and leave; all work runs on the partition's loop.
/// </summary>
internal sealed class GroupMembers(
    LocalNode self, GroupSettings settings, CoordinatorRuntime runtime, ServedGroups groups, ClassicMembers classic)
{
    private static readonly GroupEvent TimePassed = new GroupEvent.TimePassed();
    private static readonly GroupEvent TopicsChanged = new GroupEvent.TopicsChanged();

    private const int RetryDelayMs = 1_000;

    private readonly GroupEffects _effects = new();
    private long _streamsOpened;

    /// <summary>Opens a member's stream. Results go to the sink. Thread-safe.</summary>
    public IMembership Join(OpenMemberStreamRequest opening, IMemberSink sink)
    {
        var stream = new MemberStream(runtime.Replica, this, opening.Group, opening.Member, sink);
        runtime.Post(() => Open(stream, opening));
        return stream;
    }

    /// <summary>Ends a membership; responds after the commit. Thread-safe.</summary>
    public void Leave(string id, string member, int memberEpoch, bool temporarily, Action<BrokerError?> response) => runtime.Post(() =>
    {
        BrokerError? error = runtime.Refusal(id) ?? runtime.Writer.BusyError(id);
        if (error is null && groups.Find(id) is null)
        {
            error = GroupErrors.UnknownMember(id, member);
        }

        if (error is not null)
        {
            response(error);
            return;
        }

        Dispatch(groups.Find(id)!, new GroupEvent.MemberLeft(member, memberEpoch, temporarily), response, response);
    });

    /// <summary>Sets the filter of a group without members; responds after the commit. Thread-safe.</summary>
    public void SetFilter(string id, string filter, Action<BrokerError?> response) => runtime.Post(() =>
    {
        if ((runtime.Refusal(id) ?? runtime.Writer.BusyError(id) ?? groups.Find(id)?.RequireEmpty()) is { } error)
        {
            response(error);
            return;
        }

        CoordinatedGroup group = groups.FindOrAdd(id);
        if (classic.ConvertToConsumer(group) is { } refusal)
        {
            response(refusal);
            return;
        }

        Dispatch(group, new GroupEvent.FilterChanged(filter), response, response);
    });

    /// <summary>Handles a heartbeat on an open stream. Call it on the partition's loop.</summary>
    public void OnHeartbeat(
        MemberStream stream, int memberEpoch, int seen, IReadOnlyList<HeldPartitions>? held, bool wantsAssignment = false)
    {
        if (GroupOfOpenStream(stream) is { } group)
        {
            GroupPartitionSet? owned = held is null ? null : SetOf(held);
            var heartbeat = new GroupEvent.HeartbeatReceived(stream.Number, stream.Member, memberEpoch, seen, owned)
            {
                WantsAssignment = wantsAssignment,
            };
            Dispatch(group, heartbeat, CloseOnError(group, stream));
        }
    }

    /// <summary>Handles a stream that broke or was closed. Call it on the partition's loop.</summary>
    public void OnClosed(MemberStream stream)
    {
        if (GroupOfOpenStream(stream) is { } group)
        {
            group.Streams.Remove(stream.Number);
            Dispatch(group, new GroupEvent.StreamClosed(stream.Number, stream.Member));
        }
    }

    /// <summary>Notifies all groups that topics or partition counts changed.</summary>
    public void OnTopicsChanged() => DispatchToAll(TopicsChanged);

    /// <summary>Restarts session timers: a new coordinator has not received any heartbeats yet.</summary>
    public void StartTimers() => DispatchToAll(TimePassed);

    /// <summary>Fires the group timers that are due.</summary>
    public void CheckTimers(long nowMs)
    {
        foreach (CoordinatedGroup group in groups.Active.ToArray())
        {
            if (!runtime.IsServing)
            {
                return; // an oversized change unloaded the groups
            }

            if (nowMs >= group.WakeAtMs)
            {
                group.WakeAtMs = long.MaxValue;
                CheckTimer(group);
            }

            runtime.WakeAt(group.WakeAtMs);
        }
    }

    private void CheckTimer(CoordinatedGroup group)
    {
        if (group.Classic is not null)
        {
            classic.CheckTimer(group);
            return;
        }

        Dispatch(group, TimePassed);
        if (runtime.IsServing)
        {
            classic.ConvertIfOnlyClassic(group);
        }
    }

    private CoordinatedGroup? GroupOfOpenStream(MemberStream stream) =>
        stream.Number > 0 && groups.Find(stream.Group) is { } group && group.Streams.ContainsKey(stream.Number) ? group : null;

    /// <summary>Opens a member's stream. Call it on the partition's loop.</summary>
    public void Open(MemberStream stream, OpenMemberStreamRequest opening)
    {
        if ((runtime.Refusal(opening.Group) ?? runtime.Writer.BusyError(opening.Group)) is { } error)
        {
            stream.End(error);
            return;
        }

        CoordinatedGroup group = groups.FindOrAdd(opening.Group);
        long number = ++_streamsOpened;
        GroupEvent.MemberJoined joined = EventOf(number, opening);
        if (group.Classic is not null && TryConvert(group, joined) is { } refusal)
        {
            stream.End(refusal);
            groups.RemoveIfUnused(group);
            return;
        }

        stream.Number = number;
        group.Streams.Add(number, stream);
        Dispatch(group, joined, CloseOnError(group, stream));
        groups.RemoveIfUnused(group);
    }

    /// <summary>Validates the first consumer-protocol member of a classic group, and converts the group.</summary>
    private BrokerError? TryConvert(CoordinatedGroup group, GroupEvent.MemberJoined joined) =>
        joined.MemberEpoch > 0
            ? GroupErrors.UnknownMember(group.Id, joined.MemberId)
            : GroupChecks.ValidateMetadata(joined, groups.Limits).Error
                ?? (group.Classic!.IsUnused ? null : group.Machine.ValidateFilter(joined.Filter))
                ?? classic.ConvertToConsumer(group);

    private GroupEvent.MemberJoined EventOf(long stream, OpenMemberStreamRequest opening) =>
        new(stream, opening.Member, opening.MemberEpoch)
        {
            ValidatedMetadata = opening.ValidatedMetadata,
            Attempt = opening.Attempt,
            WasMember = opening.WasMember,
            Protocol = opening.Protocol,
            InstanceId = opening.InstanceId,
            Rack = opening.Rack,
            ClientId = opening.ClientId,
            Host = opening.Address,
            Topics = opening.Topics,
            TopicRegex = opening.TopicRegex,
            Filter = opening.Filter,
            Assignor = opening.Assignor,
            SessionTimeoutMs = opening.SessionTimeoutMs,
            RebalanceTimeoutMs = opening.RebalanceTimeoutMs,
            Held = SetOf(opening.Held),
        };

    private static Action<BrokerError> CloseOnError(CoordinatedGroup group, MemberStream stream) => error =>
    {
        group.Streams.Remove(stream.Number);
        stream.End(error);
    };

    /// <summary>Resolves the partitions that a member reports to ids. Unknown topic names are skipped.</summary>
    private GroupPartitionSet SetOf(IReadOnlyList<HeldPartitions> held)
    {
        GroupTopics topics = groups.Topics;
        return GroupPartitionSet.Of(held.SelectMany(h =>
            (h.Id ?? topics.Find(h.Topic)?.Id) is { } id ? h.Partitions.Select(p => new PartitionId(id, p)) : []));
    }

    /// <summary>
    /// Applies an event to a group machine and carries out its effects: first the records, then the messages once they commit. If the
    /// records exceed a batch, the group is rolled back without affecting other groups, and a join is rejected. Any other event is
    /// reapplied without the new target assignment (which is retried later), and is rejected if it is still too large.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="input">The event.</param>
    /// <param name="refused">Called immediately if the machine rejects the event or its records cannot be written.</param>
    /// <param name="response">Called with null after the commit, or with a write error (instead of <paramref name="refused"/>).</param>
    public void Dispatch(
        CoordinatedGroup group, GroupEvent input, Action<BrokerError>? refused = null, Action<BrokerError?>? response = null)
    {
        bool isLastTry = input is GroupEvent.MemberJoined;
        while (Apply(group, input, ref refused, ref response) is { } change && runtime.Writer.Write(change) is { } error)
        {
            GroupLog.GroupTooLarge(self.Log, group.Id, error.Message);
            if (isLastTry)
            {
                RefuseOnce(error, ref refused, ref response);
            }

            if (!TryRollBack(group))
            {
                RefuseOnce(error, ref refused, ref response);
                runtime.Reload(RetryDelayMs); // with a delay, because the failure may repeat
                return;
            }

            if (isLastTry)
            {
                return;
            }

            isLastTry = true;
        }
    }

    private static void RefuseOnce(BrokerError error, ref Action<BrokerError>? refused, ref Action<BrokerError?>? response)
    {
        Action<BrokerError>? onRefused = refused;
        Action<BrokerError?>? completed = response;
        refused = null;
        response = null;
        if (completed is not null)
        {
            completed(error);
        }
        else
        {
            onRefused?.Invoke(error);
        }
    }

    /// <summary>Applies an event and returns the change to write, or null. After a rejection, no callback is called again.</summary>
    private CoordinatorWrite? Apply(
        CoordinatedGroup group, GroupEvent input, ref Action<BrokerError>? refused, ref Action<BrokerError?>? response)
    {
        _effects.Clear();
        group.Machine.Apply(input, self.MonotonicMs, groups.Topics, _effects);
        group.WakeAtMs = _effects.WakeAtMs ?? long.MaxValue;
        if (input is not GroupEvent.TimePassed && group.Machine.CanBecomeClassic)
        {
            group.WakeAtMs = self.MonotonicMs; // the timer converts it, because the caller may still use the machine
        }

        runtime.WakeAt(group.WakeAtMs);
        runtime.HasUnpublishedChanges = true;
        if (_effects.Refused is { } refusal)
        {
            refused?.Invoke(refusal);
            refused = null;
            response = null;
        }

        MemberMessage[] messages = [.. _effects.Send];
        foreach (MemberMessage.Assigned assigned in messages.OfType<MemberMessage.Assigned>())
        {
            if (group.Streams.TryGetValue(assigned.Stream, out MemberStream? stream))
            {
                stream.LastAssignmentNumber = assigned.Number;
            }
        }

        if (_effects.Append.Count == 0)
        {
            if (messages.Length > 0)
            {
                group.AfterCommit(() => Send(group, messages));
            }

            if (response is not null)
            {
                group.Await(response);
            }

            return null;
        }

        bool writesEpoch = _effects.Append.Any(r => r is GroupRecord.GroupEpochRecord);
        RecordToWrite[] records = [.. _effects.Append.Select(r => new RecordToWrite(r.WriteKey(), r.WriteValue()))];
        var change = new CoordinatorWrite(group, records)
        {
            Apply = () =>
            {
                if (writesEpoch)
                {
                    group.EmptySinceMs = self.WallClockMs;
                }
            },
            Callback = response,
            DeadlineMs = response is null ? long.MaxValue : self.MonotonicMs + settings.CommitMsMax,
        };
        change.Notifications.Add(() => Send(group, messages));
        return change;
    }

    /// <summary>
    /// Rebuilds a group's machine from committed and pending records, because its current state cannot be written. Members keep their
    /// streams. Returns false if the records are unreadable.
    /// </summary>
    private bool TryRollBack(CoordinatedGroup group)
    {
        if (RecordsOf(group.Id) is not { } records)
        {
            return false;
        }

        long nowMs = self.MonotonicMs;
        var machine = new GroupMachine(group.Id, groups.Limits, records);
        var streams = new Dictionary<string, (long Stream, int Number)>(StringComparer.Ordinal);
        foreach (MemberStream stream in group.Streams.Values.Where(s => s.AcceptsMore).OrderBy(s => s.Number))
        {
            streams[stream.Member] = (stream.Number, stream.LastAssignmentNumber); // the newer stream wins; the older one is being closed
        }

        machine.ResumeFrom(group.Machine, streams, nowMs, nowMs + RetryDelayMs);
        group.Machine = machine;
        group.WakeAtMs = nowMs + RetryDelayMs;
        runtime.WakeAt(group.WakeAtMs);
        return true;
    }

    /// <summary>Returns a group's committed and pending records; null if one is unreadable.</summary>
    private List<GroupRecord>? RecordsOf(string group)
    {
        while (!runtime.Store.IsCaughtUp)
        {
            Offset? before = runtime.Store.UpTo;
            if (runtime.Store.Step(isLeading: true) is not null || runtime.Store.UpTo == before)
            {
                return null;
            }
        }

        IEnumerable<RecordToWrite> written = runtime.Store.Of(group).Select(r => new RecordToWrite(r.Key, r.Value));
        IEnumerable<RecordToWrite> pending = runtime.Writer.Uncommitted.Where(c => c.Entity.Id == group).SelectMany(c => c.Records);
        var records = new List<GroupRecord>();
        foreach (RecordToWrite record in written.Concat(pending).Where(r => GroupRecord.VersionOf(r.Key) >= GroupRecord.KeyVersionMin))
        {
            Result<GroupRecord> read = GroupRecord.Read(record.Key, record.Value, record.Value is null);
            if (!read.IsOk)
            {
                return null;
            }

            records.Add(read.Value);
        }

        return records;
    }

    private static void Send(CoordinatedGroup group, MemberMessage[] messages)
    {
        foreach (MemberMessage message in messages)
        {
            if (!group.Streams.TryGetValue(message.Stream, out MemberStream? stream))
            {
                continue;
            }

            if (message is MemberMessage.Fenced or MemberMessage.Ended)
            {
                group.Streams.Remove(message.Stream);
            }

            stream.Send(message);
        }
    }

    private void DispatchToAll(GroupEvent input)
    {
        foreach (CoordinatedGroup group in groups.Active.ToArray())
        {
            if (runtime.IsServing && group.Machine.MembersCount > 0)
            {
                Dispatch(group, input); // an oversized change may unload the groups
            }
        }
    }
}
