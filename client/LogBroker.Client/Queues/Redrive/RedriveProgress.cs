using System.Globalization;

namespace LogBroker.Client;

/// <summary>
/// The offset ranges of one dead-letter partition in which a queue has nothing left to redrive. Ranges, because a redrive may choose among
/// the dead letters. Each is stored with its first offset in the key and the offset after it as the value. Not thread-safe.
/// </summary>
internal sealed class RedriveProgress
{
    private readonly string _keyPrefix;
    private readonly Queue<(long From, long Until)> _stored;
    private readonly Dictionary<long, long> _unsaved = [];
    private long _rangeFrom;

    /// <summary>
    /// The key has the topic's id, so that a dead-letter topic that was created again starts without progress. Ranges that were stored in
    /// the clusters that it was mirrored from count too. A range ends where a later recovery has given its offsets to new letters.
    /// </summary>
    public RedriveProgress(
        string queue, TopicMetadata topic, int partition, IEnumerable<(string Key, string? Value, DateTimeOffset SavedAt)> saved)
    {
        string PrefixOf(string topicId) => $"{queue}:redrive/{topicId}/{partition}/";

        Partition = partition;
        _keyPrefix = PrefixOf(topic.TopicId);
        string[] prefixes = [.. topic.AllIds.Select(PrefixOf)];
        List<(long From, long Until)> ranges = [];
        foreach ((string key, string? value, DateTimeOffset savedAt) in saved)
        {
            string? prefix = Array.Find(prefixes, known => key.StartsWith(known, StringComparison.Ordinal));
            if (prefix is not null
                && long.TryParse(key.AsSpan(prefix.Length), CultureInfo.InvariantCulture, out long from)
                && long.TryParse(value, CultureInfo.InvariantCulture, out long until))
            {
                long reused = topic.Partitions.ElementAtOrDefault(partition)?.ReusedSince(savedAt) ?? long.MaxValue;
                ranges.Add((Math.Min(from, reused), Math.Min(until, reused)));
            }
        }

        _stored = new(ranges.Order());
        Start = _stored.Aggregate(0L, static (start, range) => range.From <= start ? Math.Max(start, range.Until) : start);
    }

    public int Partition { get; }

    /// <summary>The first offset that is in no range.</summary>
    public long Start { get; }

    /// <summary>True if an earlier redrive has covered an offset. The offsets of successive calls must rise.</summary>
    public bool Covers(long offset)
    {
        while (_stored.TryPeek(out (long From, long Until) range) && range.Until <= offset)
        {
            _stored.Dequeue();
        }

        return _stored.Count > 0 && _stored.Peek().From <= offset;
    }

    /// <summary>Records the result for the next dead letter that was not covered. None may be left out.</summary>
    public void Advance(long offset, bool isRedriven)
    {
        if (isRedriven)
        {
            _unsaved[_rangeFrom] = offset + 1;
        }
        else
        {
            _rangeFrom = offset + 1;
        }
    }

    public (string Key, string Value)[] TakeUnsaved()
    {
        CultureInfo invariant = CultureInfo.InvariantCulture;
        (string, string)[] entries = [.. _unsaved.Select(r => (_keyPrefix + r.Key.ToString(invariant), r.Value.ToString(invariant)))];
        _unsaved.Clear();
        return entries;
    }
}
