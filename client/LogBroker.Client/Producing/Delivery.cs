namespace LogBroker.Client;

/// <summary>A record's listener.</summary>
/// <param name="Target">
/// A <see cref="ReceiptSource"/>, a <see cref="DeliveryCallback"/>, a <see cref="FlushScope"/>, a <see cref="HandlerScope"/>, or null.
/// </param>
/// <param name="State">A callback's state, or the <see cref="HandlerScope"/> in which a scope's record was enqueued, or null.</param>
internal readonly record struct Delivery(object? Target, object? State);

/// <summary>A listener and the record of the batch that it listens to.</summary>
/// <param name="Delivery">The listener.</param>
/// <param name="Index">The record's index in the batch; for a removed record, the bitwise complement of its failure's index.</param>
/// <param name="TimestampMs">The record's time.</param>
internal readonly record struct IndexedDelivery(Delivery Delivery, int Index, long TimestampMs);
