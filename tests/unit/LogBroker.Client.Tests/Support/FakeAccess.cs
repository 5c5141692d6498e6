using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;

namespace LogBroker.Client.Tests;

/// <summary>The service Access of a fake broker, for one caller at a time. It enforces nothing.</summary>
internal sealed class FakeAccess
{
    public Dictionary<string, string> Passwords { get; } = [];

    public List<AccessRule> Rules { get; } = [];

    public Dictionary<(QuotaEntity Entity, string Key), double> Quotas { get; } = [];

    /// <summary>The headers of the last WhoAmI.</summary>
    public (string? Authorization, string? ClientId) LastHeaders { get; private set; }

    public void AddTo(GrpcServices services, FakeBroker broker)
    {
        services.Unary(AccessMethods.WhoAmI, (_, context) =>
        {
            LastHeaders =
                (context.RequestHeaders.GetValue("authorization"), context.RequestHeaders.GetValue(AccessMessages.ClientIdHeader));
            return Task.FromResult(new WhoAmIResponse { Principal = "User:ANONYMOUS", Method = "none" });
        });
        services.Unary(AccessMethods.SetUser, (request, _) =>
        {
            broker.RequireController();
            Passwords[request.Name] = request.Password;
            return Task.FromResult(new SetUserResponse());
        });
        services.Unary(AccessMethods.CreateAcls, (request, _) =>
        {
            Rules.AddRange(request.Rules.Select(AccessMessages.RuleOf));
            return Task.FromResult(new CreateAclsResponse());
        });
        services.Unary(AccessMethods.ListAcls, (request, _) => Task.FromResult(new ListAclsResponse { Rules = { Find(request.Filter) } }));
        services.Unary(AccessMethods.DeleteAcls, (request, _) =>
        {
            var response = new DeleteAclsResponse { Deleted = { request.Filters.SelectMany(Find) } };
            Rules.RemoveAll(response.Deleted.Select(AccessMessages.RuleOf).Contains);
            return Task.FromResult(response);
        });
        services.Unary(AccessMethods.AlterQuota, (request, _) =>
        {
            QuotaEntity entity = AccessMessages.EntityOf(request.Subject);
            request.Set.ToList().ForEach(limit => Quotas[(entity, limit.Key)] = limit.Value);
            request.Unset.ToList().ForEach(key => Quotas.Remove((entity, key)));
            return Task.FromResult(new AlterQuotaResponse());
        });
        services.Unary(AccessMethods.ListQuotas, (_, _) => Task.FromResult(new ListQuotasResponse { Quotas = { Quotas.Select(Listed) } }));
    }

    private static ListQuotasResponse.Types.Quota Listed(KeyValuePair<(QuotaEntity Entity, string Key), double> quota) =>
        new() { Subject = AccessMessages.ToMessage(quota.Key.Entity), Values = { { quota.Key.Key, quota.Value } } };

    private IEnumerable<Acl> Find(Acl filter) => Rules.Where(AccessMessages.FilterOf(filter).Matches).Select(AccessMessages.ToMessage);
}
