namespace LogBroker.HttpApi;

/// <summary>The most bytes of a body, after decompression.</summary>
/// <param name="Bytes">The limit.</param>
/// <param name="Source">The setting that it comes from, for messages.</param>
internal sealed record BodyLimit(int Bytes, string Source);
