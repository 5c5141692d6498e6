namespace LogBroker.Protocol;

/// <summary>A voter and its data directory's id at cluster bootstrap or partition creation. A wiped node has a new id.</summary>
/// <remarks>See R27 in docs/internals/replication.md.</remarks>
public readonly record struct BootstrapVoter(NodeId Node, DirectoryId Directory);
