namespace LogBroker.Protocol;

/// <summary>Classifies why a batch was refused, for protocols that have several error codes for it.</summary>
public static class RefusedBatch
{
    /// <summary>True when the error is about the bytes of a batch, and not about where or when it came.</summary>
    public static bool IsMeantBy(BrokerError error) =>
        error.Metadata.TryGetValue("field", out string? field)
        && (field == "records" || field.StartsWith("records.", StringComparison.Ordinal));

    /// <summary>True for a checksum mismatch: the bytes changed in transit. Other corrupt batches were built that way.</summary>
    public static bool HasWrongChecksum(BrokerError error) =>
        error.Code == ErrorCode.CorruptBatch && error.Metadata.ContainsKey("expected");
}
