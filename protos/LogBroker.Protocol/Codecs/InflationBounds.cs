namespace LogBroker.Protocol;

/// <summary>
/// Limits on the decompressed size of a batch. Log lines in a JSON envelope compress at most 40:1 (zstd, level 19), and identical records
/// much more; a batch beyond these limits is treated as malicious.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class InflationBounds
{
    /// <summary>The default limit on the decompressed size, whatever the compressed size.</summary>
    public const int BytesMax = 64 * 1024 * 1024;

    /// <summary>The maximum ratio of decompressed to compressed size.</summary>
    public const int RatioMax = 500;

    /// <summary>This size is allowed at any ratio.</summary>
    public const int BytesAlways = 4 * 1024 * 1024;

    /// <summary>The limit for this compressed size, capped at an absolute maximum.</summary>
    internal static int Of(int compressedBytes, int bytesMax = BytesMax) =>
        (int)Math.Min(bytesMax, Math.Max(BytesAlways, (long)compressedBytes * RatioMax));
}
