using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The console's <c>quota list</c>, <c>set</c> and <c>delete</c>.</summary>
internal static class QuotasApi
{
    public static async Task<object> ListAsync(ApiCall call) => (await call.Client.Access.ListQuotasAsync(call.Cancellation)).Select(Shown);

    /// <summary>Returns each limit of a change as it is now, and as it would be.</summary>
    public static async Task<object> PlanAsync(ApiCall call)
    {
        (QuotaEntity entity, Dictionary<string, double?> limits) = await ReadAsync(call);
        IUserAccess access = call.Session.User.Access;
        if (limits.Select(limit => access.CheckQuota(entity, limit.Key, limit.Value)).FirstOrDefault(e => e is not null) is { } refusal)
        {
            throw new ArgumentException(refusal.Message);
        }

        IReadOnlyDictionary<string, double>? now =
            (await call.Client.Access.ListQuotasAsync(call.Cancellation)).FirstOrDefault(quota => quota.Entity == entity)?.Values;
        return new
        {
            Changes =
                from limit in limits
                let before = now is not null && now.TryGetValue(limit.Key, out double value) ? value : (double?)null
                where before != limit.Value
                select new { limit.Key, Before = TextOf(limit.Key, before), After = TextOf(limit.Key, limit.Value) },
            Now = now?.OrderBy(limit => limit.Key, StringComparer.Ordinal),
            Warning = entity.User is { Length: > 0 } user ? PrincipalNames.WarningOf(user) : null,
        };
    }

    public static async Task<object> ChangeAsync(ApiCall call)
    {
        (QuotaEntity entity, Dictionary<string, double?> limits) = await ReadAsync(call);
        await call.Client.Access.AlterQuotasAsync(
            entity,
            limits.Where(limit => limit.Value is not null).Select(limit => KeyValuePair.Create(limit.Key, limit.Value!.Value)),
            limits.Where(limit => limit.Value is null).Select(limit => limit.Key),
            call.Cancellation);
        return new { };
    }

    public static object Shown(QuotaDescription quota) => new
    {
        quota.Entity,
        Limits = quota.Values.ToDictionary(one => one.Key, one => new { one.Value, Text = QuotaText.Shown(one.Key, one.Value) }),
    };

    private static string? TextOf(string key, double? value) => value is { } limit ? QuotaText.Shown(key, limit) : null;

    /// <summary>An empty text removes its limit.</summary>
    private static async Task<(QuotaEntity Entity, Dictionary<string, double?> Limits)> ReadAsync(ApiCall call)
    {
        Change change = await call.Exchange.ReadAsync<Change>();
        string? name = AclRules.UserOf(change.User ?? "") is { Length: > 0 } user ? user : change.User;
        var entity = new QuotaEntity(name, change.ClientId, change.Ip);
        return (entity, change.Limits.ToDictionary(limit => limit.Key, limit => string.IsNullOrEmpty(limit.Value) ? (double?)null
            : QuotaText.Parse(limit.Key, limit.Value.Replace(" ", "", StringComparison.Ordinal)) ?? throw new ArgumentException(
                $"{limit.Key}: {ShownValue.Of(limit.Value)} is not a number above 0; write it like {QuotaText.ExampleOf(limit.Key)}")));
    }

    private sealed record Change(string? User, string? ClientId, string? Ip, Dictionary<string, string> Limits);
}
