using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>A committed record of a key; a null value is a tombstone.</summary>
internal readonly record struct SimVersion(Offset Offset, byte[]? Value);

/// <summary>
/// A compacted partition's committed records by key, to check table reads against the log at any offset. Not thread-safe.
/// </summary>
internal sealed class SimFold
{
    private readonly SortedDictionary<string, List<SimVersion>> _histories = new(StringComparer.Ordinal);

    /// <summary>Every key ever written, in byte order.</summary>
    public IEnumerable<byte[]> Keys => _histories.Keys.Select(Convert.FromHexString);

    /// <summary>Adds a committed record. That of a transaction comes with its marker, so it may be older than others.</summary>
    public void Add(in LogRecord record)
    {
        if (record.Key is not { } key)
        {
            return;
        }

        string name = Convert.ToHexString(key.Span);
        if (!_histories.TryGetValue(name, out List<SimVersion>? history))
        {
            _histories[name] = history = [];
        }

        Offset offset = record.Offset;
        history.Insert(history.FindLastIndex(v => v.Offset < offset) + 1, new SimVersion(offset, record.Value?.ToArray()));
    }

    /// <summary>All records of a key, the oldest first.</summary>
    public IReadOnlyList<SimVersion> History(ReadOnlySpan<byte> key) =>
        _histories.TryGetValue(Convert.ToHexString(key), out List<SimVersion>? history) ? history : [];

    /// <summary>The newest record of a key, or null.</summary>
    public SimVersion? Newest(ReadOnlySpan<byte> key) => History(key) is { Count: > 0 } all ? all[^1] : null;

    /// <summary>The newest record of a key before an offset, or null.</summary>
    public SimVersion? At(ReadOnlySpan<byte> key, Offset end)
    {
        IReadOnlyList<SimVersion> history = History(key);
        int count = history.Count;
        while (count > 0 && history[count - 1].Offset >= end)
        {
            count--;
        }

        return count == 0 ? null : history[count - 1];
    }
}
