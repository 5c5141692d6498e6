using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>Tells in advance what the broker would refuse a user. It changes and audits nothing.</summary>
public interface IUserAccess
{
    /// <summary>True if the user has a permission. Without a name: if an ACL allows it on some resource of the type.</summary>
    bool May(AccessOperation operation, AccessResource resource, string? name);

    /// <summary>Validates a user's name and password; null if they are valid.</summary>
    BrokerError? CheckUser(string name, string password);

    /// <summary>Validates a new ACL; null if it is valid.</summary>
    BrokerError? CheckRule(AccessRule rule);

    /// <summary>Validates a limit of a quota, or its removal; null if it is valid.</summary>
    BrokerError? CheckQuota(QuotaEntity entity, string key, double? value);
}
