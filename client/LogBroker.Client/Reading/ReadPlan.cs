namespace LogBroker.Client;

/// <summary>The arguments of a read. Null <c>Partitions</c> means all; null <c>Until</c> means no end.</summary>
internal sealed record ReadPlan(string[] Topics, int[]? Partitions, Position From, Position? Until, ReadOptions Options);
