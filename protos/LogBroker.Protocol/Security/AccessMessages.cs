using LogBroker.Protocol.V1;

namespace LogBroker.Protocol;

/// <summary>Converts ACLs and quotas to and from gRPC messages, without validation.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AccessMessages
{
    /// <summary>The header in which a call names its client id, percent-encoded, for quotas.</summary>
    public const string ClientIdHeader = "logbroker-client-id";

    /// <summary>A rule.</summary>
    public static Acl ToMessage(AccessRule rule) => new()
    {
        Principal = rule.Principal,
        Operation = (Acl.Types.Operation)rule.Operation,
        Resource = (Acl.Types.Resource)rule.Resource,
        Name = rule.Name,
        Pattern = (Acl.Types.Pattern)rule.Pattern,
        Host = rule.Host,
        Permission = (Acl.Types.Permission)rule.Permission,
    };

    /// <summary>A filter.</summary>
    public static Acl ToMessage(AccessRuleFilter filter) => new()
    {
        Principal = filter.Principal ?? "",
        Operation = (Acl.Types.Operation)(filter.Operation ?? 0),
        Resource = (Acl.Types.Resource)(filter.Resource ?? 0),
        Name = filter.Name ?? "",
        Pattern = (Acl.Types.Pattern)(filter.Pattern ?? 0),
        Host = filter.Host ?? "",
        Permission = (Acl.Types.Permission)(filter.Permission ?? 0),
    };

    /// <summary>A quota entity.</summary>
    public static QuotaSubject ToMessage(QuotaEntity entity)
    {
        var subject = new QuotaSubject();
        if (entity.User is { } user)
        {
            subject.User = user;
        }

        if (entity.ClientId is { } clientId)
        {
            subject.ClientId = clientId;
        }

        if (entity.Ip is { } ip)
        {
            subject.Ip = ip;
        }

        return subject;
    }

    /// <summary>A rule, with the defaults of what is not set.</summary>
    public static AccessRule RuleOf(Acl acl) => new(acl.Principal, (AccessOperation)acl.Operation, (AccessResource)acl.Resource, acl.Name)
    {
        Pattern = acl.Pattern == 0 ? AccessPattern.Literal : (AccessPattern)acl.Pattern,
        Host = acl.Host.Length == 0 ? AccessRule.Any : acl.Host,
        Permission = acl.Permission == 0 ? AccessPermission.Allow : (AccessPermission)acl.Permission,
    };

    /// <summary>A filter.</summary>
    public static AccessRuleFilter FilterOf(Acl acl) => new()
    {
        Principal = acl.Principal.Length == 0 ? null : acl.Principal,
        Operation = acl.Operation == 0 ? null : (AccessOperation)acl.Operation,
        Resource = acl.Resource == 0 ? null : (AccessResource)acl.Resource,
        Name = acl.Name.Length == 0 ? null : acl.Name,
        Pattern = acl.Pattern == 0 ? null : (AccessPattern)acl.Pattern,
        Host = acl.Host.Length == 0 ? null : acl.Host,
        Permission = acl.Permission == 0 ? null : (AccessPermission)acl.Permission,
    };

    /// <summary>A quota entity.</summary>
    public static QuotaEntity EntityOf(QuotaSubject subject) =>
        new(subject.HasUser ? subject.User : null, subject.HasClientId ? subject.ClientId : null, subject.HasIp ? subject.Ip : null);
}
