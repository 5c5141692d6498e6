using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>
/// Chooses where each step of a backward search begins (I6). A log can be read only forwards, and a step must reach the offset where the
/// last one began. So the window is estimated from the size of the records seen, and narrowed when it proves too long. Not thread-safe.
/// </summary>
internal sealed class BackwardWindow
{
    private const int GrowthMax = 8;

    /// <summary>A step may decompress this many times its stored size, which stays well within what a filter scans at once.</summary>
    private const int RatioMax = 4;

    private double _bytesPerOffset;
    private long _offsetsMax = 1;
    private Offset? _narrowedFrom;

    /// <summary>True if the window must begin exactly at <see cref="From"/>, instead of at the start of that offset's batch.</summary>
    public bool IsNarrowed => _narrowedFrom is not null;

    /// <summary>The start of a window of about this many bytes. The first one is the last batch.</summary>
    public Offset From(Offset until, int bytes) =>
        _narrowedFrom ?? until - (long)Math.Clamp(bytes / _bytesPerOffset, 1, Math.Min(_offsetsMax, until.Value));

    /// <summary>
    /// Narrows a window whose read ended early. The first time that is probably the end of a segment; after that, halving bounds the tries.
    /// </summary>
    public void OnEndedEarly(Offset from, Offset reached, Offset until) =>
        _narrowedFrom = IsNarrowed ? Offset.Max(reached, from + ((until - from) / 2)) : reached;

    /// <summary>Records the size of the batches of a window that was searched whole.</summary>
    public void OnSearched(long offsets, long storedBytes, long decompressedBytes)
    {
        _bytesPerOffset = Math.Max(1, Math.Max(storedBytes, decompressedBytes / RatioMax)) / (double)offsets;
        _offsetsMax = Math.Min(offsets, long.MaxValue / (2 * GrowthMax)) * GrowthMax;
        _narrowedFrom = null;
    }
}
