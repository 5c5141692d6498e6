using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The partitions that a member holds, their positions, and what the caller works on. Requests of the caller and changes by the membership
/// meet here, under one lock that is never held during an await. A partition that goes and comes back is a new <see cref="HeldPartition"/>,
/// so nothing of its former life can affect it.
/// </summary>
internal sealed class Holdings
{
    private readonly Fetcher _fetcher;
    private readonly HeldReading _reading;
    private readonly Lock _lock = new();
    private readonly Dictionary<PartitionKey, HeldPartition> _held = [];

    /// <summary>The same by name. When a topic was deleted and created again, the newer one counts.</summary>
    private readonly Dictionary<TopicPartition, HeldPartition> _byName = [];

    /// <summary>Counts the streams to coordinators, and losses. An assignment is valid only until the next of them.</summary>
    private int _stream;

    public Holdings(Fetcher fetcher)
    {
        _fetcher = fetcher;
        _reading = new HeldReading(fetcher);
        Hand = new CallerHand(_lock, _reading);
    }

    /// <summary>What the caller works on.</summary>
    public CallerHand Hand { get; }

    /// <summary>All partitions, including those that are being given up.</summary>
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

    /// <summary>The number of the present stream, for <see cref="Take"/>.</summary>
    public int Stream
    {
        get
        {
            lock (_lock)
            {
                return _stream;
            }
        }
    }

    /// <summary>
    /// Begins a stream, which reports the partitions that are held now. Assignments of earlier streams are ignored from then on.
    /// </summary>
    public List<HeldPartition> BeginStream()
    {
        lock (_lock)
        {
            _stream++;
            return [.. _held.Values];
        }
    }

    /// <summary>The partitions as the user sees them: without those that are being taken away.</summary>
    public List<AssignedPartition> Describe()
    {
        lock (_lock)
        {
            return
            [
                .. _held.Values.Where(static h => !h.IsGivenUp)
                    .OrderBy(static h => h.Id.Topic, StringComparer.Ordinal).ThenBy(static h => h.Id.Partition)
                    .Select(static h => new AssignedPartition(
                        h.Id.Topic, h.Id.Partition, h.Position, h.Committed, h.HighWatermark, h.IsPaused)),
            ];
        }
    }

    /// <summary>
    /// Adds the new partitions of an assignment; the others stay as they are. Null, and no change, when the assignment is not of the
    /// present stream: the coordinator was told of fewer partitions since, or others may have them.
    /// </summary>
    public List<HeldPartition>? Take(IReadOnlyCollection<PartitionKey> target, int stream)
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
                    var held = new HeldPartition(key);
                    _held.Add(key, held);
                    _byName[key.Id] = held;
                    added.Add(held);
                }
            }
        }

        return added;
    }

    /// <summary>
    /// Stops returning records of partitions that are not in an assignment. Returns all partitions that are to be given up.
    /// </summary>
    public List<HeldPartition> GiveUpAllBut(IReadOnlySet<PartitionKey> target)
    {
        HashSet<TopicPartition>? names = null;
        bool endsBatch = false;
        List<HeldPartition> givenUp;
        lock (_lock)
        {
            foreach (HeldPartition held in _held.Values)
            {
                if (!target.Contains(held.Key) && !held.IsGivenUp)
                {
                    held.IsGivenUp = true;
                    _reading.Stop(held);

                    // Its topic was deleted and made again: an offset of the old one must not be committed for the new one.
                    names ??= [.. target.Select(static k => k.Id)];
                    held.IsLost |= names.Contains(held.Id);
                    endsBatch |= Hand.Gathers(held);
                }
            }

            givenUp = [.. _held.Values.Where(static h => h.IsGivenUp)];
        }

        if (endsBatch)
        {
            // Its caller waits for more records, and the others for the caller.
            _fetcher.Nudge();
        }

        return givenUp;
    }

    /// <summary>Lets go of partitions.</summary>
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

                held.IsGivenUp = true;
                _reading.Stop(held);
            }
        }
    }

    /// <summary>Gives up everything, because the group may have given it to others. Earlier assignments are ignored.</summary>
    public List<HeldPartition> LoseAll()
    {
        lock (_lock)
        {
            _stream++;
            List<HeldPartition> lost = [.. _held.Values];
            foreach (HeldPartition held in lost)
            {
                held.IsLost = true;
                _reading.Stop(held);
            }

            _held.Clear();
            _byName.Clear();
            Hand.WakeWaiters();
            return lost;
        }
    }

    /// <summary>Sets where a new partition begins, unless a seek came first.</summary>
    public void Begin(HeldPartition held, long position, long committed)
    {
        lock (_lock)
        {
            held.IsPrepared = true;
            held.IsBegun = true;
            held.Committed = held.Committed < 0 ? committed : held.Committed;
            if (held.Position < 0)
            {
                held.Position = position;
                held.Proven = position;
            }

            _reading.Start(held);
        }
    }

    /// <summary>
    /// Continues at another place. If the caller works on a record of this partition, the next request does not prove it.
    /// </summary>
    public void Seek(HeldPartition held, long position)
    {
        lock (_lock)
        {
            Hand.Drop(held);
            held.IsBegun = true;
            held.Position = position;
            held.Proven = position;
            held.ProvenEpoch = -1;
            _reading.Stop(held);
            held.LastFetchedEpoch = 0;
            _reading.Restart(held);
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

    /// <summary>Skips to an offset, because the records before it were deleted.</summary>
    public void SkipTo(PartitionCursor cursor, long offset)
    {
        lock (_lock)
        {
            HeldPartition held = cursor.Held!;
            if (held.Cursor == cursor && offset > held.Position)
            {
                cursor.Next = offset;
                held.Position = offset;
                held.Proven = Hand.Has(held) ? held.Proven : offset;
            }
        }
    }

    /// <summary>Stops reading a partition after a failure. <see cref="Restart"/> continues from the same place.</summary>
    public void Stall(HeldPartition held)
    {
        lock (_lock)
        {
            _reading.Stop(held);
            held.IsStalled = true;
        }
    }

    /// <summary>Reads what had stalled.</summary>
    public void Restart()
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

    /// <summary>The proven offsets that are not committed yet, of some partitions or (null) all.</summary>
    public List<PendingCommit> Uncommitted(IReadOnlyCollection<HeldPartition>? some = null)
    {
        lock (_lock)
        {
            return
            [
                .. (some ?? _held.Values).Where(static h => !h.IsLost).Select(static h => h.Committable)
                    .Where(static c => c.Offset >= 0 && c.Offset != c.Held.Committed),
            ];
        }
    }

    /// <summary>The commits whose partitions have been held without a break since they were requested.</summary>
    public PendingCommit[] StillHeld(PendingCommit[] commits)
    {
        lock (_lock)
        {
            return [.. commits.Where(c => !c.Held.IsLost && _held.GetValueOrDefault(c.Held.Key) == c.Held)];
        }
    }

    /// <summary>The offsets of partitions that were given up before their offsets were stored.</summary>
    public List<PendingCommit> Gone(List<PendingCommit> inHand)
    {
        lock (_lock)
        {
            return [.. inHand.Where(p => _held.GetValueOrDefault(p.Held.Key) != p.Held && p.Held.Committed != p.Offset)];
        }
    }

    /// <summary>The group has stored an offset.</summary>
    public void SetCommitted(HeldPartition held, long offset)
    {
        lock (_lock)
        {
            held.Committed = offset;
        }
    }

    public void SetHighWatermark(HeldPartition held, long offset)
    {
        lock (_lock)
        {
            held.HighWatermark = offset;
        }
    }
}
