namespace LogBroker.TestKit;

/// <summary>
/// A rule that allows the loss of an acknowledged record. Each has its name from the list of losses in docs/reference/guarantees.md. The
/// other losses of that list are missing here, because the simulator does not cause them.
/// </summary>
internal enum SimLossRule
{
    MemoryDurability,
    NoIntactCopy,
    Recovery,
    Restore,
    NewerArchiveStart,
    Retention,
    Deletion,
}
