namespace LogBroker.Protocol;

/// <summary>The levels of codecs, counted as in Kafka's settings <c>compression.gzip.level</c> and the like.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CompressionLevels
{
    /// <summary>The lowest and the highest level of a codec; null for one without levels.</summary>
    public static (int Min, int Max)? Of(CompressionCodec codec) => codec switch
    {
        CompressionCodec.Gzip => (1, 9),
        CompressionCodec.Lz4 => (1, 17),
        CompressionCodec.Zstd => (-131_072, 22),
        _ => null,
    };
}
