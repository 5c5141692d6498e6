using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>A group's position in a partition that another node leads.</summary>
internal readonly record struct RemotePlace(NodeId Leader, string Group, GroupPlace Place);

/// <summary>
/// Caches, for lag metrics, the end offsets that other nodes report for partitions they lead. A scrape sends new requests, at most once a
/// second, and shows the results of earlier ones; without scrapes nothing is sent. Thread-safe and non-blocking.
/// </summary>
internal sealed class RemoteEnds(ReplicaEnvironment env)
{
    private const int AskMsMin = 1_000;

    /// <summary>Entries expire after this time, which is longer than a scrape interval.</summary>
    private const int KnownMsMax = 300_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Group, PartitionId Partition), Told> _told = [];
    private readonly Dictionary<NodeId, Round> _rounds = [];
    private long _askedMs = -AskMsMin;
    private long _round;

    /// <summary>Sends one request to each leader. Positions that do not fit are requested in later rounds.</summary>
    /// <param name="places">Enumerated only when a request is due.</param>
    public void Ask(IEnumerable<RemotePlace> places)
    {
        var asked = new List<(NodeId Leader, PartitionEndsAsked Message)>();
        lock (_lock)
        {
            long nowMs = env.RunningMs;
            if (nowMs - _askedMs < AskMsMin)
            {
                return;
            }

            (_askedMs, _round) = (nowMs, _round + 1);
            foreach (KeyValuePair<(string, PartitionId), Told> old in _told.Where(t => nowMs - t.Value.AtMs > KnownMsMax).ToArray())
            {
                _told.Remove(old.Key);
            }

            foreach (IGrouping<NodeId, RemotePlace> ofLeader in places.GroupBy(p => p.Leader))
            {
                RemotePlace[] some = [.. ofLeader.OrderBy(ToldAtMs).Take(PartitionEndsAsked.PlacesMax)];
                _rounds[ofLeader.Key] = new Round(_round, some);
                asked.Add((ofLeader.Key, new PartitionEndsAsked(_round, [.. some.Select(p => p.Place)])));
            }
        }

        foreach ((NodeId leader, PartitionEndsAsked message) in asked)
        {
            env.Peers.Send(leader, message);
        }
    }

    /// <summary>Handles a response. Unsolicited responses and those of earlier rounds are ignored.</summary>
    public void Take(NodeId from, PartitionEndsTold told)
    {
        lock (_lock)
        {
            if (!_rounds.TryGetValue(from, out Round? round) || round.Number != told.Round || round.Places.Length != told.Ends.Count)
            {
                return;
            }

            _rounds.Remove(from);
            for (int i = 0; i < round.Places.Length; i++)
            {
                if (told.Ends[i].LogStart != Offset.None)
                {
                    RemotePlace place = round.Places[i];
                    _told[(place.Group, place.Place.Partition)] = new Told(place.Place.Next, told.Ends[i], env.RunningMs);
                }
            }
        }
    }

    /// <summary>Returns the last report on a partition and the group position it was for; null if there is no recent one.</summary>
    public (Offset Next, PartitionEnd End)? Find(string group, PartitionId partition)
    {
        lock (_lock)
        {
            return _told.TryGetValue((group, partition), out Told told) && env.RunningMs - told.AtMs <= KnownMsMax
                ? (told.Next, told.End)
                : null;
        }
    }

    private long ToldAtMs(RemotePlace place) =>
        _told.TryGetValue((place.Group, place.Place.Partition), out Told told) ? told.AtMs : long.MinValue;

    private readonly record struct Told(Offset Next, PartitionEnd End, long AtMs);

    private sealed record Round(long Number, RemotePlace[] Places);
}
