using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>A group's position in a partition that another node leads.</summary>
internal readonly record struct RemotePosition(NodeId Leader, string Group, LagPosition Position);

/// <summary>A leader's report on a partition, for the group position <paramref name="Next"/>. It arrived at a monotonic time.</summary>
internal readonly record struct RemoteEnd(Offset Next, PartitionOffsets End, long AtMs);

/// <summary>
/// Caches, for lag metrics, the end offsets that other nodes report for partitions they lead. A scrape sends new requests, at most once a
/// second, and shows the results of earlier ones; without scrapes nothing is sent. Thread-safe and non-blocking.
/// </summary>
public sealed class RemoteEndOffsets(LocalNode self, PeerRouter peers, long firstRequestId = 1, int requestMsMin = 1_000)
{
    /// <summary>Entries expire after this time, which is longer than a scrape interval.</summary>
    private const int ExpiryMs = 300_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Group, PartitionId Partition), RemoteEnd> _reports = [];
    private readonly Dictionary<NodeId, Round> _pendingRequests = [];
    private long _requestedMs = -requestMsMin;
    private long _lastRequestId = firstRequestId - 1;

    /// <summary>Sends one request to each leader. Positions that do not fit are requested in later rounds.</summary>
    /// <param name="positions">Enumerated only when a request is due.</param>
    internal void Request(IEnumerable<RemotePosition> positions)
    {
        var requests = new List<(NodeId Leader, PartitionOffsetsQuery Message)>();
        lock (_lock)
        {
            long nowMs = self.MonotonicMs;
            if (nowMs - _requestedMs < requestMsMin)
            {
                return;
            }

            _requestedMs = nowMs;
            _lastRequestId++;
            foreach (KeyValuePair<(string, PartitionId), RemoteEnd> old in _reports.Where(t => nowMs - t.Value.AtMs > ExpiryMs).ToArray())
            {
                _reports.Remove(old.Key);
            }

            foreach (IGrouping<NodeId, RemotePosition> ofLeader in positions.GroupBy(p => p.Leader))
            {
                RemotePosition[] batch = [.. ofLeader.OrderBy(ReportedAtMs).Take(PartitionOffsetsQuery.PositionsMax)];
                _pendingRequests[ofLeader.Key] = new Round(_lastRequestId, batch);
                requests.Add((ofLeader.Key, new PartitionOffsetsQuery(_lastRequestId, [.. batch.Select(p => p.Position)])));
            }
        }

        foreach ((NodeId leader, PartitionOffsetsQuery message) in requests)
        {
            peers.Send(leader, message);
        }
    }

    /// <summary>Handles a response. Unsolicited responses and those of earlier rounds are ignored.</summary>
    internal void OnResponse(NodeId from, PartitionOffsetsReport report)
    {
        lock (_lock)
        {
            if (!_pendingRequests.TryGetValue(from, out Round? round)
                || round.Number != report.Round || round.Positions.Length != report.Offsets.Count)
            {
                return;
            }

            _pendingRequests.Remove(from);
            for (int i = 0; i < round.Positions.Length; i++)
            {
                if (report.Offsets[i].LogStart != Offset.None)
                {
                    RemotePosition remote = round.Positions[i];
                    _reports[(remote.Group, remote.Position.Partition)] =
                        new RemoteEnd(remote.Position.Next, report.Offsets[i], self.MonotonicMs);
                }
            }
        }
    }

    /// <summary>Returns the last report on a partition; null if there is no recent one.</summary>
    internal RemoteEnd? Find(string group, PartitionId partition)
    {
        lock (_lock)
        {
            return _reports.TryGetValue((group, partition), out RemoteEnd report) && self.MonotonicMs - report.AtMs <= ExpiryMs
                ? report
                : null;
        }
    }

    private long ReportedAtMs(RemotePosition remote) =>
        _reports.TryGetValue((remote.Group, remote.Position.Partition), out RemoteEnd report) ? report.AtMs : long.MinValue;

    private sealed record Round(long Number, RemotePosition[] Positions);
}
