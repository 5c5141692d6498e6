namespace LogBroker.Client;

/// <summary>The result of the producer's periodic check of one partition.</summary>
/// <param name="HasWork">True while anything is unfinished.</param>
/// <param name="LeaderMayBeStale">True when metadata should be refreshed.</param>
/// <param name="Unresponsive">The sender whose server has not responded for a while, or null.</param>
/// <param name="Stuck">The sender whose stream must be aborted, or null.</param>
internal readonly record struct PartitionHealth(bool HasWork, bool LeaderMayBeStale, NodeSender? Unresponsive, NodeSender? Stuck);
