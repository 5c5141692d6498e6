using LogBroker.HttpApi;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Http;

/// <summary>Applies the broker's own checks, for the console's buttons and plans. Thread-safe.</summary>
internal sealed class UserAccess(Caller caller) : IUserAccess
{
    private static readonly ScramCredential AnyCredential = new([0], ScramMechanism.IterationsMin, [], []);

    private readonly Authenticator _auth = caller.Connection.Authenticator;

    public bool May(AccessOperation operation, AccessResource resource, string? name)
    {
        if (caller.IsUnrestricted)
        {
            return true;
        }

        if (resource == AccessResource.Cluster)
        {
            return caller.May(operation, resource, AccessRule.ClusterName);
        }

        if ((operation, resource) is (AccessOperation.Create, AccessResource.Topic) && May(operation, AccessResource.Cluster, null))
        {
            return true;
        }

        return name is null
            ? _auth.State.Rules.Of(caller.Principals).Any(rule => rule.Resource == resource && rule.Permission == AccessPermission.Allow
                && (rule.Operation == operation || rule.Operation == AccessOperation.All))
            : caller.May(operation, resource, name);
    }

    public BrokerError? CheckUser(string name, string password) =>
        Check(new AccessChange.OfUser(name, ScramMechanism.All[0], AnyCredential)) ?? AccessChecks.CheckPassword(password);

    public BrokerError? CheckRule(AccessRule rule) => Check(new AccessChange.OfRule(rule, IsAdded: true));

    public BrokerError? CheckQuota(QuotaEntity entity, string key, double? value) => Check(new AccessChange.OfQuota(entity, key, value));

    /// <summary>The checks of principals reveal the nodes' configuration, so only a user who may change access gets them.</summary>
    private BrokerError? Check(AccessChange change)
    {
        AccessOperation needed = change is AccessChange.OfQuota ? AccessOperation.AlterConfigs : AccessOperation.Alter;
        return May(needed, AccessResource.Cluster, null) ? _auth.Principals.Check(change) : AccessChecks.Check(change);
    }
}
