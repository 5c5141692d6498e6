using LogBroker.Protocol;

namespace LogBroker.Hosting;

/// <summary>The damage that scrubbing has found in replicas that keep serving, at most one place in each segment. Thread-safe.</summary>
internal sealed class RemainingDamage
{
    private readonly Dictionary<ScrubPosition, string> _details = [];

    public ScrubPosition[] Positions
    {
        get
        {
            lock (_details)
            {
                return [.. _details.Keys];
            }
        }
    }

    public bool IsEmpty => Positions.Length == 0;

    /// <summary>Returns false if this damage was known, with the same detail.</summary>
    public bool Add(ScrubPosition position, string detail)
    {
        lock (_details)
        {
            bool isNew = _details.GetValueOrDefault(position) != detail;
            _details[position] = detail;
            return isNew;
        }
    }

    public void RemoveWhere(Func<ScrubPosition, bool> isGone)
    {
        lock (_details)
        {
            foreach (ScrubPosition position in _details.Keys.Where(isGone).ToArray())
            {
                _details.Remove(position);
            }
        }
    }

    /// <summary>For each partition, the detail of its first damage that is still part of the log.</summary>
    public Dictionary<PartitionId, string> FirstOfEach(Func<ScrubPosition, bool> isKept)
    {
        lock (_details)
        {
            return _details.Where(each => isKept(each.Key))
                .OrderBy(each => each.Key.Offset)
                .DistinctBy(each => each.Key.Partition)
                .ToDictionary(each => each.Key.Partition, each => each.Value);
        }
    }
}
