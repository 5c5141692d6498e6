namespace LogBroker.Storage;

/// <summary>
/// Deleted segments that readers still hold slices of. Their disk space is freed only when the last slice is disposed, so slices that are
/// too old are revoked. Thread-safe.
/// </summary>
public sealed class DeletedSegments(TimeProvider time)
{
    /// <summary>The default of <see cref="SliceAgeMsMax"/>.</summary>
    public const int SliceAgeMsDefault = 60_000;

    private readonly Lock _gate = new();
    private readonly List<Segment> _held = [];

    /// <summary>Age in milliseconds after which a slice of a deleted segment is revoked.</summary>
    public int SliceAgeMsMax { get; set; } = SliceAgeMsDefault;

    /// <summary>Bytes of deleted segments that are still held.</summary>
    public long HeldBytes
    {
        get
        {
            lock (_gate)
            {
                return _held.Sum(s => s.Bytes);
            }
        }
    }

    /// <summary>Revokes slices that are too old and drops unreferenced segments. Called periodically.</summary>
    public void Sweep() => Sweep(SliceAgeMsMax);

    internal void Sweep(int sliceAgeMsMax)
    {
        long oldest = time.GetTimestamp() - (long)(time.TimestampFrequency * (sliceAgeMsMax / 1000.0));
        lock (_gate)
        {
            _held.RemoveAll(s => !s.RevokeSlices(oldest));
        }
    }

    internal void Add(Segment segment)
    {
        lock (_gate)
        {
            if (!_held.Contains(segment))
            {
                _held.Add(segment);
            }
        }
    }
}
