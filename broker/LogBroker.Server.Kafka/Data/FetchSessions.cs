using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>
/// The fetch session cache. A full fetch creates a session and incremental fetches continue it; a client without one sends the full list
/// each time. Bounded as in Kafka: when it is full, a session idle for two minutes is evicted, or a smaller session makes way for a larger
/// one. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="sessionsMax">The maximum number of sessions.</param>
/// <param name="partitionsMax">The maximum number of partitions in all sessions.</param>
internal sealed class FetchSessions(TimeProvider time, int sessionsMax = 1_000, int partitionsMax = 1_000_000)
{
    private const int InitialEpoch = 0;
    private const int FinalEpoch = -1;

    private static readonly TimeSpan EvictionAgeMin = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, CachedSession> _sessions = [];
    private long _partitions;

    /// <summary>How many sessions there are.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _sessions.Count;
            }
        }
    }

    /// <summary>Returns the request's session, which it holds exclusively until <see cref="Release"/>.</summary>
    /// <returns>Null with the error when the client must start a new session.</returns>
    public FetchSession? Acquire(FetchRequest request, short version, out KafkaError error, string owner = "")
    {
        error = KafkaError.None;
        lock (_lock)
        {
            // Treat another user's session as nonexistent: it would reveal which topics that user reads.
            if (_sessions.TryGetValue(request.SessionId, out CachedSession? named) && named.Session.Owner != owner)
            {
                request.SessionId = 0;
            }

            if (request.SessionEpoch is InitialEpoch or FinalEpoch)
            {
                Remove(request.SessionId);
                return new FetchSession(request, version) { Owner = owner };
            }

            if (!_sessions.TryGetValue(request.SessionId, out CachedSession? cached))
            {
                error = KafkaError.FetchSessionIdNotFound;
                return null;
            }

            if (request.SessionEpoch != cached.Epoch || cached.IsInUse)
            {
                error = KafkaError.InvalidFetchSessionEpoch;
                return null;
            }

            if (!cached.Session.SupportsVersion(version))
            {
                error = KafkaError.FetchSessionTopicIdError;
                return null;
            }

            cached.Epoch = cached.Epoch == int.MaxValue ? 1 : cached.Epoch + 1;
            cached.IsInUse = true;
            cached.UsedAt = time.GetTimestamp();
            cached.Session.ApplyIncremental(request);
            Recount(cached);
            return cached.Session;
        }
    }

    /// <summary>Releases the session, and returns the session id for the response; 0 for none.</summary>
    public int Release(FetchRequest request, FetchSession session)
    {
        lock (_lock)
        {
            if (request.SessionEpoch == FinalEpoch || session.Items.Count == 0)
            {
                Remove(request.SessionId);
                return 0;
            }

            if (request.SessionEpoch == InitialEpoch)
            {
                return TryCache(session);
            }

            if (_sessions.TryGetValue(request.SessionId, out CachedSession? cached) && cached.Session == session)
            {
                cached.IsInUse = false;
            }

            return request.SessionId;
        }
    }

    private int TryCache(FetchSession session)
    {
        int count = session.Items.Count;
        if ((_sessions.Count >= sessionsMax && !TryEvict(count)) || _partitions + count > partitionsMax)
        {
            return 0;
        }

        int id;
        do
        {
            id = Random.Shared.Next(1, int.MaxValue);
        }
        while (_sessions.ContainsKey(id));

        long now = time.GetTimestamp();
        var cached = new CachedSession(session, now) { UsedAt = now };
        _sessions.Add(id, cached);
        Recount(cached);
        return id;
    }

    /// <summary>Evicts the least recently used session if it is idle, or else the smallest one that is no longer new.</summary>
    private bool TryEvict(int partitions)
    {
        int oldest = 0;
        int smallest = 0;
        foreach ((int id, CachedSession cached) in _sessions)
        {
            bool isUnused = time.GetElapsedTime(cached.UsedAt) > EvictionAgeMin;
            if (isUnused && (oldest == 0 || cached.UsedAt < _sessions[oldest].UsedAt))
            {
                oldest = id;
            }

            bool isSmaller = cached.Partitions < partitions && time.GetElapsedTime(cached.CreatedAt) > EvictionAgeMin;
            if (isSmaller && (smallest == 0 || cached.Partitions < _sessions[smallest].Partitions))
            {
                smallest = id;
            }
        }

        int victim = oldest != 0 ? oldest : smallest;
        Remove(victim);
        return victim != 0;
    }

    private void Remove(int id)
    {
        if (_sessions.Remove(id, out CachedSession? cached))
        {
            _partitions -= cached.Partitions;
        }
    }

    private void Recount(CachedSession cached)
    {
        _partitions += cached.Session.Items.Count - cached.Partitions;
        cached.Partitions = cached.Session.Items.Count;
    }

    private sealed class CachedSession(FetchSession session, long createdAt)
    {
        public FetchSession Session => session;

        public long CreatedAt => createdAt;

        public long UsedAt { get; set; }

        /// <summary>The epoch that the next request must have.</summary>
        public int Epoch { get; set; } = 1;

        public int Partitions { get; set; }

        public bool IsInUse { get; set; }
    }
}
