namespace LogBroker.Client;

/// <summary>What the sender of a partition is to do next.</summary>
internal enum TakeOutcome
{
    Nothing,
    Batch,
    NeedsIdentity,
    NeedsNextEpoch,
}
