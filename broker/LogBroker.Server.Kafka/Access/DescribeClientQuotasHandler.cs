using LogBroker.Cluster;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>DescribeClientQuotas: the quotas whose entities match a filter.</summary>
internal sealed class DescribeClientQuotasHandler(IBroker broker)
    : KafkaHandler<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(KafkaApi.DescribeClientQuotas, 0, 1)
{
    private const sbyte ExactName = 0;
    private const sbyte AnyName = 2;

    protected override ValueTask<DescribeClientQuotasResponse?> RespondAsync(DescribeClientQuotasRequest request, KafkaCall call)
    {
        AdminError error = AdminErrors.Of(Permissions.CheckCluster(call.Caller)
            ?? KafkaQuotaEntities.EntityOf(request.Components.Select(c => (c.EntityType, (string?)null))).Error);
        return new(new DescribeClientQuotasResponse
        {
            ErrorCode = error.Code,
            ErrorMessage = error.Message,
            Entries = error.IsError ? null : [.. Find(request)],
        });
    }

    private IEnumerable<DescribeClientQuotasResponse.EntryData> Find(DescribeClientQuotasRequest request) =>
        from quota in broker.Access.State.QuotasByEntity()
        let parts = KafkaQuotaEntities.PartsOf(quota.Entity)
        where !request.Strict || parts.Length == request.Components.Length
        where request.Components.All(requested => parts.Any(part => Matches(requested, part.Type, part.Name)))
        select new DescribeClientQuotasResponse.EntryData
        {
            Entity = [.. parts.Select(p => new DescribeClientQuotasResponse.EntityData { EntityType = p.Type, EntityName = p.Name })],
            Values = [.. quota.Values.Select(v => new DescribeClientQuotasResponse.ValueData { Key = v.Key, Value = v.Value })],
        };

    private static bool Matches(DescribeClientQuotasRequest.ComponentData requested, string type, string? name) =>
        requested.EntityType == type && (requested.MatchType == AnyName
            || name == (requested.MatchType == ExactName ? KafkaQuotaEntities.Normalize(type, requested.Match) : null));
}
