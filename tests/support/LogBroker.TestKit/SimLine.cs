using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// What was committed in one partition, in order. There is one such line in the life of a partition, but where durability is memory: a
/// power cut may take its newest records, and another line goes on from what is left. One thread.
/// </summary>
internal sealed class SimLine
{
    private readonly List<SimItem> _records = [];

    public IReadOnlyList<SimItem> Records => _records;

    /// <summary>Offset behind the last record.</summary>
    public Offset End => _records.Count == 0 ? Offset.Zero : _records[^1].Position.Offset;

    /// <summary>The newest records by key, of a compacted topic.</summary>
    public SimFold Fold { get; } = new();

    /// <summary>Of a line that was left, the epoch in which another one took its place.</summary>
    public Epoch LeftIn { get; set; }

    public void Add(SimItem record) => _records.Add(record);

    /// <summary>True when this very batch is what was committed there.</summary>
    public bool Has(Offset baseOffset, ulong body) =>
        baseOffset >= Offset.Zero && baseOffset < End && RecordBefore(baseOffset + 1) is var there
        && there.BaseOffset == baseOffset && there.Body == body;

    /// <summary>True when a log has in front of an offset what was committed here.</summary>
    public bool IsOf(SimShadow log, Offset upto) =>
        upto <= End && _records.Count > 0 && RecordBefore(upto) is var last
        && last.Position.Offset == upto && log.Has(last.Position, last.Chain);

    /// <summary>How many records from the first on a log has.</summary>
    public int CountIn(SimShadow log)
    {
        int count = _records.Count;
        while (count > 0 && !log.Has(_records[count - 1].Position, _records[count - 1].Chain))
        {
            count--;
        }

        return count;
    }

    /// <summary>The last record that ends at or behind an offset; there is one at least.</summary>
    public SimItem RecordBefore(Offset end)
    {
        int low = 0;
        int high = _records.Count - 1;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = _records[middle].Position.Offset < end ? (middle + 1, high) : (low, middle);
        }

        return _records[low];
    }
}
