using LogBroker.Kafka;

namespace LogBroker.Server;

/// <summary>
/// The fetch session cache. A full fetch creates a session and incremental fetches continue it; a client without one sends the full list
/// each time. Bounded as in Kafka: when it is full, a session idle for two minutes is evicted, or a smaller one for a larger one.
/// Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="sessionsMax">The maximum number of sessions.</param>
/// <param name="partitionsMax">The maximum number of partitions in all sessions.</param>
internal sealed class FetchSessions(TimeProvider time, int sessionsMax = 1_000, int partitionsMax = 1_000_000)
{
    private const int FirstEpoch = 0;
    private const int LastEpoch = -1;

    private static readonly TimeSpan SafeTime = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Kept> _kept = [];
    private long _partitions;

    /// <summary>How many sessions there are.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _kept.Count;
            }
        }
    }

    /// <summary>Returns the request's session, which it holds exclusively until <see cref="End"/>.</summary>
    /// <returns>Null with the error when the client must start a new session.</returns>
    public FetchSession? Begin(FetchRequest request, short version, out KafkaError error, string owner = "")
    {
        error = KafkaError.None;
        lock (_lock)
        {
            // Treat another user's session as nonexistent: it would reveal which topics that user reads.
            if (_kept.TryGetValue(request.SessionId, out Kept? named) && named.Session.Owner != owner)
            {
                request.SessionId = 0;
            }

            if (request.SessionEpoch is FirstEpoch or LastEpoch)
            {
                Remove(request.SessionId);
                return new FetchSession(request, version) { Owner = owner };
            }

            if (!_kept.TryGetValue(request.SessionId, out Kept? kept))
            {
                error = KafkaError.FetchSessionIdNotFound;
                return null;
            }

            if (request.SessionEpoch != kept.Epoch || kept.IsInUse)
            {
                error = KafkaError.InvalidFetchSessionEpoch;
                return null;
            }

            if (!kept.Session.Fits(version))
            {
                error = KafkaError.FetchSessionTopicIdError;
                return null;
            }

            kept.Epoch = kept.Epoch == int.MaxValue ? 1 : kept.Epoch + 1;
            kept.IsInUse = true;
            kept.UsedAt = time.GetTimestamp();
            kept.Session.Change(request);
            Recount(kept);
            return kept.Session;
        }
    }

    /// <summary>Releases the session, and returns the session id for the response; 0 for none.</summary>
    public int End(FetchRequest request, FetchSession session)
    {
        lock (_lock)
        {
            if (request.SessionEpoch == LastEpoch || session.Items.Count == 0)
            {
                Remove(request.SessionId);
                return 0;
            }

            if (request.SessionEpoch == FirstEpoch)
            {
                return Keep(session);
            }

            if (_kept.TryGetValue(request.SessionId, out Kept? kept) && kept.Session == session)
            {
                kept.IsInUse = false;
            }

            return request.SessionId;
        }
    }

    private int Keep(FetchSession session)
    {
        int count = session.Items.Count;
        if ((_kept.Count >= sessionsMax && !TryEvict(count)) || _partitions + count > partitionsMax)
        {
            return 0;
        }

        int id;
        do
        {
            id = Random.Shared.Next(1, int.MaxValue);
        }
        while (_kept.ContainsKey(id));

        long now = time.GetTimestamp();
        var kept = new Kept(session, now) { UsedAt = now };
        _kept.Add(id, kept);
        Recount(kept);
        return id;
    }

    /// <summary>Evicts the least recently used session if it is idle, or else the smallest one that is no longer new.</summary>
    private bool TryEvict(int partitions)
    {
        int oldest = 0;
        int smallest = 0;
        foreach ((int id, Kept kept) in _kept)
        {
            bool isUnused = time.GetElapsedTime(kept.UsedAt) > SafeTime;
            if (isUnused && (oldest == 0 || kept.UsedAt < _kept[oldest].UsedAt))
            {
                oldest = id;
            }

            bool isWorthLess = kept.Partitions < partitions && time.GetElapsedTime(kept.MadeAt) > SafeTime;
            if (isWorthLess && (smallest == 0 || kept.Partitions < _kept[smallest].Partitions))
            {
                smallest = id;
            }
        }

        int leaving = oldest != 0 ? oldest : smallest;
        Remove(leaving);
        return leaving != 0;
    }

    private void Remove(int id)
    {
        if (_kept.Remove(id, out Kept? kept))
        {
            _partitions -= kept.Partitions;
        }
    }

    private void Recount(Kept kept)
    {
        _partitions += kept.Session.Items.Count - kept.Partitions;
        kept.Partitions = kept.Session.Items.Count;
    }

    private sealed class Kept(FetchSession session, long madeAt)
    {
        public FetchSession Session => session;

        public long MadeAt => madeAt;

        public long UsedAt { get; set; }

        /// <summary>The epoch that the next request must have.</summary>
        public int Epoch { get; set; } = 1;

        public int Partitions { get; set; }

        public bool IsInUse { get; set; }
    }
}
