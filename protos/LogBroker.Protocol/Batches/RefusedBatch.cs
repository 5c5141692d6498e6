namespace LogBroker.Protocol;

/// <summary>Tells apart what is wrong with a refused batch, for protocols that have several errors for it.</summary>
public static class RefusedBatch
{
    /// <summary>True when the error is about the bytes of a batch, and not about where or when it came.</summary>
    public static bool IsMeantBy(BrokerError error) =>
        error.Metadata.TryGetValue("field", out string? field)
        && (field == "records" || field.StartsWith("records.", StringComparison.Ordinal));

    /// <summary>True when a checksum does not fit its batch: the bytes changed on their way. Other corrupt batches were made so.</summary>
    public static bool HasWrongChecksum(BrokerError error) =>
        error.Code == ErrorCode.CorruptBatch && error.Metadata.ContainsKey("expected");
}
