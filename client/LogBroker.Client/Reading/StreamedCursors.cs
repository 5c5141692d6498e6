using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// The partitions of one fetch stream, by id. Ids are never reused, so a response that was in flight during a seek cannot be mistaken for
/// one of the new position. Thread-safe.
/// </summary>
internal sealed class StreamedCursors(Fetcher fetcher, ServerCursors assigned)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<long, PartitionCursor> _byId = [];
    private long _lastId;

    /// <summary>The partition with an id, or null when it has left the stream.</summary>
    public PartitionCursor? Find(long id)
    {
        lock (_lock)
        {
            return _byId.GetValueOrDefault(id);
        }
    }

    /// <summary>Records that the server has dropped a partition. If it is still routed there, the next update adds it again.</summary>
    public void OnDropped(long id)
    {
        lock (_lock)
        {
            _byId.Remove(id);
        }
    }

    /// <summary>Writes the added and removed partitions into a request, and returns all that are routed to this server.</summary>
    public PartitionCursor[] Update(StreamFetchRequest request)
    {
        // The list is read under the lock: a partition that has just moved to another server must not be added again.
        lock (_lock)
        {
            PartitionCursor[] wanted = fetcher.CursorsOf(assigned);
            if (wanted.Length == _byId.Count && !_byId.Values.Any(static c => c.IsDone || c.IsRemoved))
            {
                return wanted;
            }

            HashSet<PartitionCursor> missing = [.. wanted];
            foreach ((long id, PartitionCursor cursor) in _byId)
            {
                if (!missing.Remove(cursor))
                {
                    _byId.Remove(id);
                    request.Remove.Add(id);
                }
            }

            foreach (PartitionCursor cursor in wanted.Where(missing.Contains).Take(Limits.PartitionsPerFetchMax))
            {
                _byId.Add(++_lastId, cursor);
                request.Add.Add(new StreamFetchPartition { Id = _lastId, From = fetcher.RequestFor(cursor), UntilOffset = cursor.Until });
            }

            return wanted;
        }
    }
}
