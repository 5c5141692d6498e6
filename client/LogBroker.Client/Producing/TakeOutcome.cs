namespace LogBroker.Client;

/// <summary>The result of asking a partition for its next batch: none, a batch, or that it first needs a producer id or epoch.</summary>
internal enum TakeOutcome
{
    Nothing,
    Batch,
    NeedsIdentity,
    NeedsNextEpoch,
}
