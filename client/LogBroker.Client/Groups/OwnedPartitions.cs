using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The partitions that a member owns, their positions, and the caller's current record. One lock, never held across an await, orders the
/// application's calls and assignment changes. A partition that is revoked and assigned again gets a new <see cref="HeldPartition"/>,
/// so no old state can affect it.
/// </summary>
internal sealed class OwnedPartitions
{
    private readonly Fetcher _fetcher;
    private readonly OwnedCursors _reading;
    private readonly Lock _lock = new();
    private readonly Dictionary<PartitionKey, HeldPartition> _held = [];

    /// <summary>The same partitions by name. If a topic was re-created, the newer one wins.</summary>
    private readonly Dictionary<TopicPartition, HeldPartition> _byName = [];

    /// <summary>
    /// Incremented for each Join stream and each lost membership. Assignments received under an older number are ignored.
    /// </summary>
    private int _stream;

    /// <summary>True if a partition with returned but uncommitted records was released or lost since the last rewind.</summary>
    private bool _hasDroppedUncommitted;

    public OwnedPartitions(Fetcher fetcher)
    {
        _fetcher = fetcher;
        _reading = new OwnedCursors(fetcher);
        Current = new CurrentRecords(_lock, _reading);
    }

    public CurrentRecords Current { get; }

    /// <summary>True if commits list the <see cref="FinishedOffsets"/>. Set before the first poll.</summary>
    public bool KeepsFinished { get; set; }

    /// <summary>True with <see cref="CommitMode.WhenDone"/>.</summary>
    public bool TracksUnfinished { get; init; }

    /// <summary>All partitions, including those that are being revoked.</summary>
    public List<HeldPartition> All
    {
        get
        {
            lock (_lock)
            {
                return [.. _held.Values];
            }
        }
    }

    public HeldPartition? Find(TopicPartition id)
    {
        lock (_lock)
        {
            return _byName.GetValueOrDefault(id);
        }
    }

    /// <summary>The number of the current stream, for <see cref="AddAssigned"/>.</summary>
    public int StreamNumber
    {
        get
        {
            lock (_lock)
            {
                return _stream;
            }
        }
    }

    /// <summary>Returns the owned partitions for a new stream to report. Assignments of earlier streams are then ignored.</summary>
    public List<HeldPartition> BeginStream()
    {
        lock (_lock)
        {
            _stream++;
            return [.. _held.Values];
        }
    }

    /// <summary>The partitions as the user sees them: without those that are being revoked.</summary>
    public List<AssignedPartition> Describe()
    {
        lock (_lock)
        {
            return
            [
                .. _held.Values.Where(static h => !h.IsRevoked)
                    .OrderBy(static h => h.Id.Topic, StringComparer.Ordinal).ThenBy(static h => h.Id.Partition)
                    .Select(static h => new AssignedPartition(
                        h.Id.Topic, h.Id.Partition, h.Position, h.Committed, h.HighWatermark, h.IsPaused)),
            ];
        }
    }

    /// <summary>
    /// Adds the new partitions of an assignment. Returns null and changes nothing if it came from an earlier stream: the member has since
    /// reported fewer partitions to the coordinator, or other members may own them.
    /// </summary>
    public List<HeldPartition>? AddAssigned(IReadOnlyCollection<PartitionKey> target, int stream)
    {
        var added = new List<HeldPartition>();
        lock (_lock)
        {
            if (stream != _stream)
            {
                return null;
            }

            foreach (PartitionKey key in target)
            {
                if (!_held.ContainsKey(key))
                {
                    var held = new HeldPartition(key) { Unfinished = TracksUnfinished ? new() : null };
                    _held.Add(key, held);
                    _byName[key.Id] = held;
                    added.Add(held);
                }
            }
        }

        return added;
    }

    /// <summary>Stops returning records of partitions that are not in the assignment. Returns all that are being revoked.</summary>
    public List<HeldPartition> RevokeAllBut(IReadOnlySet<PartitionKey> target)
    {
        HashSet<TopicPartition>? names = null;
        bool endsBatch = false;
        List<HeldPartition> revoked;
        lock (_lock)
        {
            foreach (HeldPartition held in _held.Values)
            {
                if (!target.Contains(held.Key) && !held.IsRevoked)
                {
                    held.IsRevoked = true;
                    _reading.Stop(held);

                    // Its topic was re-created: an offset of the old one must not be committed for the new one.
                    names ??= [.. target.Select(static k => k.Id)];
                    held.IsLost |= names.Contains(held.Id);
                    endsBatch |= Current.IsCollecting(held);
                }
            }

            revoked = [.. _held.Values.Where(static h => h.IsRevoked)];
        }

        if (endsBatch)
        {
            // The caller is waiting to fill a batch, and other members are waiting for the caller.
            _fetcher.WakeReader();
        }

        return revoked;
    }

    public void Release(IEnumerable<HeldPartition> partitions)
    {
        lock (_lock)
        {
            foreach (HeldPartition held in partitions)
            {
                if (_held.GetValueOrDefault(held.Key) == held)
                {
                    _held.Remove(held.Key);
                }

                if (_byName.GetValueOrDefault(held.Id) == held)
                {
                    _byName.Remove(held.Id);
                }

                held.IsRevoked = true;
                _hasDroppedUncommitted |= held.Position != held.RewindTo;
                _reading.Stop(held);
            }
        }
    }

    /// <summary>Drops all partitions, because the group may have reassigned them. Earlier assignments are ignored.</summary>
    public List<HeldPartition> LoseAll()
    {
        lock (_lock)
        {
            _stream++;
            List<HeldPartition> lost = [.. _held.Values];
            foreach (HeldPartition held in lost)
            {
                held.IsLost = true;
                _hasDroppedUncommitted |= held.Position != held.RewindTo;
                _reading.Stop(held);
            }

            _held.Clear();
            _byName.Clear();
            Current.WakeWaiters();
            return lost;
        }
    }

    /// <summary>Sets the start position of a new partition, unless a seek came first.</summary>
    public void SetStartPosition(HeldPartition held, long position, long committed, string metadata = "")
    {
        lock (_lock)
        {
            held.IsResolved = true;
            held.IsStarted = true;
            if (held.Committed < 0)
            {
                held.Committed = committed;
            }

            FinishedOffsets? finished = KeepsFinished ? FinishedOffsets.Parse(metadata, SourceOf(held), committed) : null;
            held.CommittedMetadata = finished is { Ranges.Length: > 0 } ? metadata : "";
            if (held.Position < 0)
            {
                held.FinishedBefore = finished;
                held.IsAtLookedUpStart = committed < 0;
                held.Position = position;
                held.Processed = position;
                held.RewindTo = position;
            }

            _reading.Start(held);
        }
    }

    /// <summary>Moves the position. If the current record belongs to this partition, it is not marked as processed.</summary>
    public void Seek(HeldPartition held, long position, bool isLookedUp = false)
    {
        lock (_lock)
        {
            held.Unfinished?.RemoveFrom(position);
            Current.Drop(held);
            held.FinishedBefore = TracksUnfinished ? FinishedOffsets.None : null;
            held.HasChosenOffset = false;
            held.IsStarted = true;
            held.IsAtLookedUpStart = isLookedUp;
            held.Position = position;
            held.Processed = position;
            held.RewindTo = position;
            held.ProcessedEpoch = -1;
            _reading.Stop(held);
            held.LastFetchedEpoch = 0;
            _reading.Restart(held);
        }
    }

    /// <summary>
    /// The offsets of all records that were returned to the caller since the last commit. Null if a partition with such records was revoked
    /// or lost since the last <see cref="Rewind"/>: its next owner processes them again, so their results must not be committed.
    /// </summary>
    public List<PendingCommit>? TakeForTransaction()
    {
        lock (_lock)
        {
            Current.MarkForCommit();
            ForgetChosenOffsets();
            IEnumerable<PendingCommit> moved = _held.Values.Where(static h => !h.IsLost).Select(static h => h.Committable)
                .Where(static c => c.Offset >= 0 && (c.Offset != c.Held.Committed || c.Offset != c.Held.RewindTo));
            return _hasDroppedUncommitted || _held.Values.Any(static h => h.IsLost && h.Position != h.RewindTo) ? null : [.. moved];
        }
    }

    /// <summary>Delivers all records since the last commit again, because their transaction was aborted.</summary>
    public void Rewind()
    {
        lock (_lock)
        {
            _hasDroppedUncommitted = false;
            foreach (HeldPartition held in _held.Values.Where(static h => h.Position != h.RewindTo))
            {
                Seek(held, held.RewindTo);
            }
        }
    }

    /// <summary>Ignores a record whose partition the member no longer owns.</summary>
    public void MarkDone(TopicPartition partition, long offset, DateTimeOffset timestamp)
    {
        lock (_lock)
        {
            _byName.GetValueOrDefault(partition)?.Unfinished!.MarkDone(offset, timestamp);
            Current.WakeWaiters();
        }
    }

    /// <summary>Delivers the records again that were not marked as done.</summary>
    public void RewindToUnfinished()
    {
        lock (_lock)
        {
            foreach (HeldPartition held in _held.Values)
            {
                if (held.Unfinished?.First is { } first)
                {
                    FinishedOffsets? finished = held.Finished();
                    Seek(held, first);
                    held.FinishedBefore = finished;
                }
            }
        }
    }

    /// <summary>The first record of each partition that is not marked as done although a later one is.</summary>
    public List<(HeldPartition Held, long Offset)> RecordsThatHoldBackCommits()
    {
        lock (_lock)
        {
            return
            [
                .. _held.Values.Where(static h => h.Unfinished?.HasDoneAfterFirst(h.Position) == true)
                    .Select(static h => (h, h.Unfinished!.First!.Value)),
            ];
        }
    }

    /// <summary>Keeps commits in callbacks away from these partitions, because the application has chosen their offsets.</summary>
    public void ProtectChosenOffsets(List<PendingCommit> chosen)
    {
        lock (_lock)
        {
            foreach (PendingCommit commit in chosen)
            {
                commit.Held.HasChosenOffset = true;
            }
        }
    }

    /// <summary>Ends the effect of <see cref="ProtectChosenOffsets"/>, because the application commits its position.</summary>
    public void ForgetChosenOffsets()
    {
        lock (_lock)
        {
            foreach (HeldPartition held in _held.Values)
            {
                held.HasChosenOffset = false;
            }
        }
    }

    /// <summary>Fetches from the position again, after a cursor was removed from its fetcher and its records were used up.</summary>
    public void FetchAgain(PartitionCursor cursor)
    {
        lock (_lock)
        {
            if (cursor.Held!.Cursor == cursor)
            {
                _reading.Restart(cursor.Held);
            }
        }
    }

    public void Pause(HeldPartition held)
    {
        lock (_lock)
        {
            held.IsPaused = true;
            _reading.Stop(held);
        }
    }

    public void Resume(HeldPartition held)
    {
        lock (_lock)
        {
            held.IsPaused = false;
            _reading.Start(held);
        }
    }

    /// <summary>
    /// Continues at the log start, and gives up the earlier records that are not committed, because they cannot be read again. Returns
    /// the first offset that the application has not finished; null if the cursor was stopped or replaced.
    /// </summary>
    public long? SkipDeleted(PartitionCursor cursor, long logStart, bool commitsManually)
    {
        lock (_lock)
        {
            HeldPartition held = cursor.Held!;
            if (held.Cursor != cursor)
            {
                return null;
            }

            long firstUnfinished = commitsManually ? held.RewindTo : held.Committable.Offset;
            held.Unfinished?.RemoveFrom(0);
            Current.Drop(held);
            cursor.Next = logStart;
            held.Position = logStart;
            held.Processed = logStart;
            held.ProcessedEpoch = -1;
            held.RewindTo = logStart;
            return firstUnfinished;
        }
    }

    /// <summary>Stops reading a partition after a failure. <see cref="RestartStalled"/> resumes at the same position.</summary>
    public void Stall(HeldPartition held)
    {
        lock (_lock)
        {
            _reading.Stop(held);
            held.IsStalled = true;
        }
    }

    /// <summary>Resumes the stalled partitions.</summary>
    public void RestartStalled()
    {
        lock (_lock)
        {
            foreach (HeldPartition held in _held.Values)
            {
                if (held.IsStalled)
                {
                    held.IsStalled = false;
                    _reading.Start(held);
                }
            }
        }
    }

    /// <summary>The processed offsets that are not committed yet, of the given partitions or, if null, of all.</summary>
    public List<PendingCommit> Uncommitted(IReadOnlyCollection<HeldPartition>? some = null)
    {
        lock (_lock)
        {
            return
            [
                .. (some ?? _held.Values).Where(static h => !h.IsLost && !h.HasChosenOffset)
                    .Select(h => h.CommittableWithFinished(SourceOf(h)))
                    .Where(static c => c.Offset >= 0 && (c.Offset != c.Held.Committed || c.Metadata != c.Held.CommittedMetadata)),
            ];
        }
    }

    /// <summary>The commits whose partitions the member has owned continuously since they were requested.</summary>
    public PendingCommit[] StillHeld(PendingCommit[] commits)
    {
        lock (_lock)
        {
            return [.. commits.Where(c => !c.Held.IsLost && _held.GetValueOrDefault(c.Held.Key) == c.Held)];
        }
    }

    /// <summary>The offsets of partitions that were released before their offsets were stored.</summary>
    public List<PendingCommit> ReleasedUncommitted(List<PendingCommit> commits)
    {
        lock (_lock)
        {
            return [.. commits.Where(p => _held.GetValueOrDefault(p.Held.Key) != p.Held && p.Held.Committed != p.Offset)];
        }
    }

    public void SetCommitted(HeldPartition held, long offset, string metadata = "")
    {
        lock (_lock)
        {
            held.Committed = offset;
            held.CommittedMetadata = metadata;
            held.RewindTo = offset;
        }
    }

    public void SetHighWatermark(HeldPartition held, long offset)
    {
        lock (_lock)
        {
            held.HighWatermark = offset;
        }
    }

    private string SourceOf(HeldPartition held) => FinishedOffsets.SourceOf(held.Key.TopicId, _fetcher.Options.Filter);
}
