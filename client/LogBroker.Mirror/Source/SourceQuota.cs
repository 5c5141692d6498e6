namespace LogBroker.Mirror.Source;

/// <summary>The quotas of one entity.</summary>
/// <param name="Entity">Names by type ("user", "client-id" or "ip"). A null name is the type's default.</param>
/// <param name="Values">Limits by key, such as "producer_byte_rate".</param>
internal sealed record SourceQuota(IReadOnlyDictionary<string, string?> Entity, IReadOnlyDictionary<string, double> Values);
