using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>The effect of a command.</summary>
/// <param name="Change">The record to commit; null if the catalog is already as the command wants it.</param>
/// <param name="Outcome">The response.</param>
internal sealed record SchemaPlan(RegistryChange? Change, RegistryOutcome Outcome);
