using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <content>Reads, commits, and injects member faults.</content>
internal sealed partial class GroupConsumer
{
    private int _turn;
    private bool _isCommitting;
    private int _commits;

    /// <summary>Fetches from the next partition, round-robin.</summary>
    private void Read()
    {
        int ms = (int)clients.Random.Between(1, _isCalm ? 20 : 1 + (Swarm.ProduceMsMax / 2));
        Scheduler.After(SimScheduler.Ms(ms), () => Act(Read));
        OwnedPartition[] ready = [.. _held.Values.Where(h => h.Next != Offset.None && !h.IsLeaving)];
        if (_isDown || ready.Length == 0)
        {
            return;
        }

        OwnedPartition owned = ready[_turn++ % ready.Length];
        if (!owned.IsReading)
        {
            ReadOne(owned);
        }

        bool isDue = clients.Random.Next(_isCalm ? 2 : 6) == 0;
        if (isDue && !_isCommitting && !_isApplying)
        {
            Commit(ready, static () => { });
        }
    }

    private void ReadOne(OwnedPartition owned)
    {
        NodeId from = owned.From is { } known ? known : clients.Any();
        Offset at = owned.Next;
        (string member, int births) = (_member, _births);
        owned.IsReading = true;
        PartitionReader.Fetch(clients, _link, from, owned.Partition, at, 0, true, (end, item) => Act(() =>
        {
            owned.IsReading = false;
            if (births != _births || _isDown)
            {
                return; // the response has no reader any more
            }

            if (end != CallEnd.Responded || item!.Error is not null)
            {
                owned.From = null;
                Failed(owned, item?.Error);
                return;
            }

            Offset next = PartitionReader.Take(clients.Cluster, owned.Partition, from, at, item.Bytes);
            owned.From = clients.Random.Next(4) == 0 ? null : from;
            if (next > at)
            {
                group.Of(owned.Partition).Read(member, at, next, TrimmedUpto(owned.Partition));
                owned.Next = next;
            }
        }));
    }

    private void Failed(OwnedPartition owned, BrokerError? error)
    {
        Offset trimmed = TrimmedUpto(owned.Partition);
        if (error?.Code == ErrorCode.OffsetOutOfRange && owned.Next < trimmed)
        {
            owned.Next = trimmed;
        }
        else if (error?.Code == ErrorCode.OffsetOutOfRange)
        {
            SimPartition known = clients.Cluster.Checks.Find(owned.Partition)!;
            if (known.MayHaveLost)
            {
                known.AllowLoss(SimLossRule.MemoryDurability, "what a group has read and committed is gone");
                owned.Next = Offset.Min(owned.Next, known.Demanded.Position.Offset);
                return;
            }

            throw new SimViolation(
                "CommittedIsThere", $"group {group.Name}: {owned.Partition} at {owned.Next} answers {error}, trimmed at {trimmed}");
        }
    }

    /// <summary>Resumes at the committed offset, which the coordinator returns after a leadership check.</summary>
    private void FindPosition(OwnedPartition owned)
    {
        SimGroupOffset known = group.Of(owned.Partition);
        long acknowledged = known.Acknowledged;
        NodeId to = _stream?.Node ?? clients.Any();
        clients.Request(_link, to, b => b.Groups.FetchCommitted(group.Name, [owned.Partition], CancellationToken.None), (end, response) =>
        {
            if (end == CallEnd.Responded && response.IsOk)
            {
                StoredOffset stored = response.Value[0];
                clients.Cluster.Trace.Note("group at", to.Value, stored.Offset, acknowledged, text: owned.Partition.Topic);
                if (clients.AddedTicks.TryGetValue(owned.Partition, out long addedTicks))
                {
                    group.FoundInAddedPartition(owned.Partition, addedTicks, stored.Offset);
                }

                known.Found(stored.Offset, acknowledged, to);
                Act(() =>
                {
                    if (owned.Next == Offset.None)
                    {
                        owned.Next = new Offset(Math.Max(0, stored.Offset));
                        owned.Committed = owned.Next;
                    }
                });
                return;
            }

            Later(20, 200, () =>
            {
                if (_held.GetValueOrDefault(owned.Partition) == owned)
                {
                    FindPosition(owned);
                }
            });
        });
    }

    /// <summary>Commits the positions of these partitions, then continues whatever the result.</summary>
    private void Commit(OwnedPartition[] partitions, Action done)
    {
        RepeatLateCommits();
        OwnedPartition[] due = [.. partitions.Where(h => h.Next != Offset.None && h.Next > h.Committed)];
        if (due.Length == 0)
        {
            done();
            return;
        }

        _isCommitting = true;
        (int epoch, string member, int births) = (_epoch, _member, _births);
        Offset[] at = [.. due.Select(h => h.Next)];
        SimCommitView[] views = [.. due.Select(h => group.CommitBegins(member, h.Partition, h.Next.Value))];
        string once = $"{member} {++_commits}"; // identical commits within a millisecond would look like a duplicate batch
        var commit = new OffsetCommit(
            group.Name, member, epoch, [.. due.Select(h => new OffsetToStore(h.Partition, h.Next.Value, -1, once))]);
        NodeId to = _stream?.Node ?? clients.Any();
        ClassicMemberState? seat = _seat;
        clients.Request(_link, to, b => seat?.Commit(b, commit) ?? b.Groups.Commit(commit, CancellationToken.None), (end, response) =>
        {
            for (int i = 0; i < due.Length; i++)
            {
                BrokerError? error = end != CallEnd.Responded ? null : response.IsOk ? response.Value[i] : response.Error;
                bool isStored = end == CallEnd.Responded && error is null;
                Note(member, epoch, due[i], at[i].Value, views[i], end, error);
                due[i].Committed = isStored ? at[i] : due[i].Committed;
                if (isStored && seat is null)
                {
                    _lastCommits[due[i].Partition] = (due[i], commit with { Offsets = [commit.Offsets[i]] });
                }
            }

            Act(() =>
            {
                if (births == _births && !_isDown)
                {
                    _isCommitting = false;
                    done();
                }
            });
        });
    }

    /// <summary>Sends the last commit of each released partition again, as a member does that resumes after a pause.</summary>
    private void RepeatLateCommits()
    {
        foreach (var (owned, last) in _lastCommits.Values.Where(c => !_held.ContainsKey(c.Owned.Partition)).ToArray())
        {
            _lastCommits.Remove(owned.Partition);
            OffsetToStore stored = last.Offsets[0];
            OffsetCommit late = last with { Offsets = [stored with { Metadata = stored.Metadata + " late" }] };
            SimCommitView view = group.CommitBegins(late.Member, owned.Partition, stored.Offset);
            clients.Request(_link, _stream?.Node ?? clients.Any(), b => b.Groups.Commit(late, CancellationToken.None), (end, response) =>
            {
                BrokerError? error = end != CallEnd.Responded ? null : response.IsOk ? response.Value[0] : response.Error;
                Note(late.Member, late.MemberEpoch, owned, stored.Offset, view, end, error);
            });
        }
    }

    private void Note(string member, int epoch, OwnedPartition owned, long offset, SimCommitView view, CallEnd end, BrokerError? error)
    {
        clients.Cluster.Trace.Note(
            "group commit", (int)end, offset, epoch, (long)(error?.Code ?? 0), member,
            clients.Cluster.Trace.IsText ? $"{group.Name} {member} {epoch}: {owned.Partition} {offset} {end} {error}" : "");
        if (end == CallEnd.Responded && error is null)
        {
            group.Committed(member, epoch, owned.Partition, offset, view);
        }
        else if (end == CallEnd.NoResponse || error?.Code == ErrorCode.OutcomeUnknown)
        {
            group.Of(owned.Partition).Unknown.Add(offset);
        }
        else if (error?.Code is ErrorCode.StaleMemberEpoch or ErrorCode.UnknownMember or ErrorCode.NotAssigned)
        {
            group.Fenced++;
        }
    }

    /// <summary>Schedules the next random member fault.</summary>
    private void Trouble() => Scheduler.After(SimScheduler.Ms(clients.Random.Between(200, 2 * Swarm.MemberTroubleMs)), () =>
    {
        if (_isCalm)
        {
            return;
        }

        Trouble();
        if (_isFrozen || _isDown)
        {
            return;
        }

        switch (clients.Random.Next(4))
        {
            case 0:
                Crash();
                break;
            case 1:
                Leave();
                break;
            default:
                Freeze();
                break;
        }
    });

    /// <summary>Simulates a crash. A new member joins later.</summary>
    private void Crash()
    {
        clients.Cluster.Trace.Note("member crash", 0, text: _member);
        Away(isSilent: clients.Random.Next(2) == 0);
        Return();
    }

    private void Away(bool isSilent)
    {
        _isDown = true;
        CloseStream(isSilent);
        LoseAll();
        (_isApplying, _isCommitting) = (false, false);
    }

    private void Return() =>
        Scheduler.After(SimScheduler.Ms(_isCalm ? 10 : clients.Random.Between(10, 2 * Swarm.SessionMs)), Join);

    /// <summary>Simulates a pause. On resuming, the member first commits with its old epoch.</summary>
    private void Freeze()
    {
        clients.Cluster.Trace.Note("member freeze", 0, text: _member);
        _isFrozen = true;
        Scheduler.After(SimScheduler.Ms(clients.Random.Between(50, 3 * Swarm.SessionMs)), () =>
        {
            clients.Cluster.Trace.Note("member thaw", 0, text: _member);
            _isFrozen = false;
            if (!_isApplying && !_isCommitting)
            {
                Commit([.. _held.Values], static () => { });
            }

            while (!_isFrozen && _whenThawed.TryDequeue(out Action? action))
            {
                action();
            }
        });
    }

    /// <summary>Commits, leaves the group and rejoins later.</summary>
    private void Leave()
    {
        if (_isApplying || _isCommitting || _epoch == 0)
        {
            return;
        }

        _isApplying = true; // blocks assignment changes meanwhile
        Commit([.. _held.Values], () =>
        {
            (string member, int epoch, NodeId to) = (_member, _epoch, _stream?.Node ?? clients.Any());
            ClassicMemberState? seat = _seat;
            clients.Cluster.Trace.Note("member leave", to.Value, epoch, text: member);
            Away(isSilent: false);
            clients.Request(
                _link,
                to,
                b =>
                {
                    group.Ended(member);
                    return seat?.Leave(b, group.Name) ?? b.Groups.Leave(group.Name, member, epoch, false, CancellationToken.None);
                },
                (end, error) =>
                {
                    if (end == CallEnd.Responded && error is null)
                    {
                        group.Left(member);
                    }

                    Return();
                });
        });
    }
}
