using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Stores, fetches, alters and deletes committed offsets. Thread-safe: all work runs on the partition's loop. An offset takes effect when
/// its record is committed. R- and T-numbers are rules in docs/internals/replication.md and transactions.md.
/// </summary>
internal sealed class GroupOffsets(
    LocalNode self, ClusterMetrics metrics, CoordinatorRuntime runtime, ServedGroups groups, OffsetWriter writer,
    GroupTransactions transactions)
{
    private const int StableWaitMs = 1_000;

    /// <summary>Stores the valid offsets, and fills in errors for the rest. Thread-safe; responds on the partition's loop.</summary>
    /// <param name="commit">The commit, with validated fields.</param>
    /// <param name="topics">The topic's id per offset.</param>
    /// <param name="errors">Per offset, why it must not be stored, or null.</param>
    /// <param name="response">Called with null, or with an error for the whole commit.</param>
    public void Commit(OffsetCommit commit, TopicId[] topics, BrokerError?[] errors, Action<BrokerError?> response) =>
        WhenAdmitted(commit.Group, commit.Transaction, response, admission =>
        {
            BrokerError? error = Validate(commit, topics, errors);
            if (error is not null || errors.All(e => e is not null))
            {
                response(error);
                return;
            }

            Store(commit.Group, admission, EntriesOf(commit.Offsets, topics, errors), response);
        });

    /// <summary>Stores a Kafka client's offsets. The member is validated by Kafka's rules.</summary>
    public void Commit(ClassicCommit commit, TopicId[] topics, BrokerError?[] errors, Action<KafkaError> response)
    {
        void Respond(BrokerError? error) => response(CoordinatorErrors.OfCommit(error));
        WhenAdmitted(commit.Group, commit.Transaction, Respond, admission =>
        {
            IEnumerable<PartitionId> partitions = ValidPartitionsOf(commit.Offsets, topics, errors);
            KafkaError refused = groups.Find(commit.Group) switch
            {
                null => commit.Generation < 0 ? KafkaError.None : KafkaError.GroupIdNotFound,
                var group when admission is null => group.ValidateCommit(commit, partitions, self.MonotonicMs),
                var group => group.ValidateTransactionalCommit(commit, partitions, self.MonotonicMs),
            };
            if (refused != KafkaError.None || errors.All(e => e is not null))
            {
                response(refused);
                return;
            }

            Store(commit.Group, admission, EntriesOf(commit.Offsets, topics, errors), Respond);
        });
    }

    /// <summary>Fetches committed offsets. Thread-safe; responds on the partition's loop.</summary>
    public void Fetch(OffsetFetch fetch, Action<Result<StoredOffset[]>> response) => runtime.Post(() =>
    {
        long deadlineMs = self.MonotonicMs + StableWaitMs;
        if (!MayNameAddedPartition(fetch))
        {
            FetchNow(fetch, deadlineMs, response);
            return;
        }

        groups.CatchUp(error => runtime.Post(() =>
        {
            if (error is null)
            {
                FetchNow(fetch, deadlineMs, response);
            }
            else
            {
                response(runtime.Redirect(fetch.Group));
            }
        }));
    });

    /// <summary>Sets or deletes offsets of an empty group, and responds after the commit. Thread-safe.</summary>
    public void Alter(
        string id, IReadOnlyList<OffsetTarget> targets, TopicId[] topics, bool validateOnly,
        Action<Result<OffsetChange[]>> response) => runtime.Post(() =>
    {
        CoordinatedGroup? group = groups.Find(id);
        if ((runtime.Refusal(id) ?? runtime.Writer.BusyError(id) ?? group?.RequireEmpty()) is { } error)
        {
            response(error);
            return;
        }

        OffsetChange[] changes = [.. targets.Select(t => new OffsetChange(t.Partition, StoredOf(group, t.Partition).Offset, t.Offset))];
        if (validateOnly || changes.Length == 0)
        {
            response(changes);
            return;
        }

        long nowMs = self.WallClockMs;
        var entries = new List<(TopicPartition, CommittedEntry?)>(targets.Count);
        for (int i = 0; i < targets.Count; i++)
        {
            long offset = targets[i].Offset;
            entries.Add((targets[i].Partition, offset < 0 ? null : new CommittedEntry(offset, -1, "", nowMs, topics[i])));
        }

        group = groups.FindOrAdd(id);
        group.Resets++;
        writer.Write(group, entries, e => response(e is null ? changes : e));
    });

    /// <summary>Deletes an empty group, and responds after the commit. Thread-safe.</summary>
    public void Delete(string id, bool validateOnly, Action<BrokerError?> response) =>
        runtime.Post(() => DeleteNow(id, validateOnly, response));

    /// <summary>Deletes offsets of topics that no member subscribes to, and responds after the commit. Thread-safe.</summary>
    public void DeleteOffsets(
        string id, IReadOnlyList<TopicPartition> partitions, Action<(KafkaError, KafkaError[])> response) => runtime.Post(() =>
    {
        CoordinatedGroup? group = groups.Find(id);
        KafkaError refused = group switch
        {
            _ when runtime.Refusal(id) is { } error => CoordinatorErrors.Of(error),
            null => KafkaError.GroupIdNotFound,
            { Classic: { MembersCount: > 0, ProtocolType: not ConsumerProtocol.Type } } => KafkaError.NonEmptyGroup,
            _ => KafkaError.None,
        };
        if (refused != KafkaError.None)
        {
            response((refused, []));
            return;
        }

        Func<string, bool> isSubscribedTo = group!.MembersCount == 0 ? _ => false : group.Subscriptions();
        KafkaError[] codes = [.. partitions.Select(p => isSubscribedTo(p.Topic) ? KafkaError.GroupSubscribedToTopic : KafkaError.None)];
        var tombstones = new List<(TopicPartition, CommittedEntry?)>();
        for (int i = 0; i < codes.Length; i++)
        {
            if (codes[i] == KafkaError.None && group.Offsets.ContainsKey(partitions[i]))
            {
                tombstones.Add((partitions[i], null));
            }
        }

        if (tombstones.Count == 0)
        {
            response((KafkaError.None, codes));
            return;
        }

        writer.Write(group, tombstones, e => response((CoordinatorErrors.Of(e), e is null ? codes : [])));
    });

    /// <summary>
    /// Runs a commit on the partition's loop. A transactional commit first waits until the transaction coordinator permits the write, so
    /// that the group member is validated after that wait (T23).
    /// </summary>
    private void WhenAdmitted(string group, TransactionalWrite? transaction, Action<BrokerError?> refuse, Action<Admission?> commit) =>
        runtime.Post(() =>
        {
            if ((runtime.Refusal(group) ?? runtime.Writer.BusyError(group)) is { } error)
            {
                refuse(error);
            }
            else if (transaction is { } write)
            {
                transactions.Admit(group, write, refuse, commit);
            }
            else
            {
                commit(null);
            }
        });

    private static IEnumerable<PartitionId> ValidPartitionsOf(
        IReadOnlyList<OffsetToStore> offsets, TopicId[] topics, BrokerError?[] errors) =>
        Enumerable.Range(0, errors.Length).Where(i => errors[i] is null)
            .Select(i => new PartitionId(topics[i], offsets[i].Partition.Partition));

    private List<(TopicPartition, CommittedEntry?)> EntriesOf(IReadOnlyList<OffsetToStore> offsets, TopicId[] topics, BrokerError?[] errors)
    {
        long nowMs = self.WallClockMs;
        var entries = new List<(TopicPartition, CommittedEntry?)>(errors.Length);
        for (int i = 0; i < errors.Length; i++)
        {
            if (errors[i] is null)
            {
                OffsetToStore offset = offsets[i];
                entries.Add((offset.Partition, new CommittedEntry(offset.Offset, offset.LeaderEpoch, offset.Metadata, nowMs, topics[i])));
            }
        }

        return entries;
    }

    private void Store(string id, Admission? admission, List<(TopicPartition, CommittedEntry?)> entries, Action<BrokerError?> response)
    {
        if (admission is null)
        {
            writer.Write(groups.FindOrAdd(id), entries, response);
        }
        else
        {
            transactions.Store(groups.FindOrAdd(id), admission, entries, response);
        }

        metrics.OffsetCommits.Add(entries.Count);
    }

    /// <summary>A client may learn of added partitions before this node does, and would then miss their starts.</summary>
    private bool MayNameAddedPartition(OffsetFetch fetch) => groups.Find(fetch.Group) is not null
        && fetch.Partitions?.Any(p => p.Partition >= groups.Topics.Find(p.Topic)?.PartitionCount) == true;

    private void FetchNow(OffsetFetch fetch, long deadlineMs, Action<Result<StoredOffset[]>> response)
    {
        CoordinatedGroup? group = groups.Find(fetch.Group);
        bool skipsCheck = fetch.Member.Length == 0 || group is null or { Classic: not null };
        BrokerError? notMember = skipsCheck ? null : group!.Machine.ValidateCommit(fetch.Member, fetch.MemberEpoch);
        if ((runtime.Refusal(fetch.Group) ?? notMember) is { } error)
        {
            response(error);
            return;
        }

        bool hasUncommittedRemovals = group?.PendingOffsets.UncommittedRemovals > 0;
        IEnumerable<StoredOffset> stored = (fetch.Partitions ?? group?.Offsets.Keys.Union(group.PendingOffsets.Partitions) ?? [])
            .Select(p => StoredOf(group, p) with { IsUnstable = group?.PendingOffsets.Of(p).Count > 0 });
        if (fetch.Partitions is null)
        {
            stored = stored.Where(s => s.IsCommitted || (s.IsUnstable && fetch.WaitsUntilStable))
                .OrderBy(s => s.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(s => s.Partition.Partition);
        }

        StoredOffset[] offsets = [.. stored];
        if ((hasUncommittedRemovals || (fetch.WaitsUntilStable && Array.Exists(offsets, o => o.IsUnstable)))
            && self.MonotonicMs < deadlineMs)
        {
            writer.RetryLater(deadlineMs, () => FetchNow(fetch, deadlineMs, response));
        }
        else
        {
            response(hasUncommittedRemovals ? OffsetsTopic.Kind.Loading(fetch.Group, runtime.Replica.Name) : offsets);
        }
    }

    private void DeleteNow(string id, bool validateOnly, Action<BrokerError?> response)
    {
        CoordinatedGroup? group = groups.Find(id);
        BrokerError? error = runtime.Refusal(id) ?? (group is null ? GroupErrors.Unknown(id) : group.RequireEmpty());
        if (error is not null || validateOnly)
        {
            response(error);
        }
        else if (group!.Pending.Count > 0)
        {
            group.Await(e =>
            {
                if (e is null)
                {
                    DeleteNow(id, validateOnly, response); // also deletes what the pending changes wrote
                }
                else
                {
                    response(e);
                }
            });
        }
        else
        {
            writer.RemoveGroup(group, response);
        }
    }

    /// <summary>Returns an error for the whole commit, or null. Partitions that the member does not own get their own errors.</summary>
    private BrokerError? Validate(OffsetCommit commit, TopicId[] topics, BrokerError?[] errors)
    {
        CoordinatedGroup? group = groups.Find(commit.Group);
        if (group is null)
        {
            return commit.Member.Length == 0 ? null : GroupErrors.UnknownMember(commit.Group, commit.Member);
        }

        if (group.Classic is not null)
        {
            return commit.Member.Length == 0 ? group.RequireEmpty() : GroupErrors.UnknownMember(commit.Group, commit.Member);
        }

        if (!group.Machine.HasHeldSince(commit.Member, commit.MemberEpoch, ValidPartitionsOf(commit.Offsets, topics, errors))
            && group.Machine.ValidateCommit(commit.Member, commit.MemberEpoch) is { } refused)
        {
            return refused;
        }

        for (int i = 0; i < errors.Length; i++)
        {
            errors[i] ??= group.Machine.ValidateCommit(
                commit.Member, new PartitionId(topics[i], commit.Offsets[i].Partition.Partition));
        }

        return null;
    }

    /// <summary>Returns the committed offset. A topic that was deleted and recreated has none.</summary>
    public StoredOffset StoredOf(CoordinatedGroup? group, TopicPartition partition)
    {
        CommittedEntry? entry = group?.Offsets.GetValueOrDefault(partition);
        bool isRecreated = entry is not null
            && (groups.IsDeleted(entry.Topic) || (groups.Topics.Find(partition.Topic) is { } topic && topic.Id != entry.Topic));
        if (entry is null || isRecreated)
        {
            return StoredOffset.None(partition);
        }

        CommittedEntry valid = entry.AfterRecoveries(groups.TopicOf(entry.Topic), partition.Partition);
        var stored = new StoredOffset(partition, valid.Offset, valid.LeaderEpoch, valid.Metadata, valid.CommittedAtMs);
        return valid.Offset == entry.Offset ? stored : stored with { LostOffset = entry.Offset };
    }
}
