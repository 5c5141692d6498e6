namespace LogBroker.Client;

/// <summary>A record's listener.</summary>
/// <param name="Target">A <see cref="ReceiptSource"/>, a <see cref="DeliveryCallback"/>, a <see cref="FlushScope"/>, or null.</param>
/// <param name="State">A callback's state.</param>
/// <param name="Call">The call of a handler that has enqueued the record, and whose attempt waits for it; or null.</param>
internal readonly record struct Delivery(object? Target, object? State, HandlerScope? Call = null)
{
    public bool HasListener => Target is not null || Call is not null;
}

/// <summary>A listener and the record of the batch that it listens to.</summary>
/// <param name="Delivery">The listener.</param>
/// <param name="Index">The record's index in the batch; for a removed record, the bitwise complement of its failure's index.</param>
/// <param name="TimestampMs">The record's time.</param>
internal readonly record struct IndexedDelivery(Delivery Delivery, int Index, long TimestampMs);
