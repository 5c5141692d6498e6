using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Shared code of the ACL handlers, and the authorized operations that responses report.</summary>
internal static class KafkaAcls
{
    private const sbyte Any = 1;
    private const int NotRequested = int.MinValue;

    // Bit masks of the operations that apply to each resource type.
    private const int TopicOperations = 3_576;
    private const int GroupOperations = 3_400;
    private const int ClusterOperations = 8_096;

    /// <summary>
    /// The error that rejects an ACL request, if any. Without authentication it is SECURITY_DISABLED: admin consoles take exactly this
    /// error to mean that ACLs are off, and any other as a failure.
    /// </summary>
    public static AdminError CheckRequest(Caller caller, KafkaPermissions permissions, BrokerError? forwardError) =>
        caller.Connection.Authenticator.Options.Authenticates
            ? AdminErrors.Of(permissions.CheckCluster(caller) ?? forwardError)
            : AdminErrors.Create(KafkaError.SecurityDisabled, "ACLs are disabled: without authentication, every client has full access");

    /// <summary>Converts a request's ACL filter.</summary>
    public static AccessRuleFilter FilterOf(
        sbyte resource, string? name, sbyte pattern, string? principal, string? host, sbyte operation, sbyte permission) => new()
        {
            Resource = resource == Any ? null : (AccessResource)resource,
            Name = name,
            Pattern = pattern == Any ? null : (AccessPattern)pattern,
            Principal = principal,
            Host = host,
            Operation = operation == Any ? null : (AccessOperation)operation,
            Permission = permission == Any ? null : (AccessPermission)permission,
        };

    /// <summary>The "authorized operations" field of a response.</summary>
    public static int AuthorizedOperations(
        this KafkaCall call, bool isRequested, AccessResource resource, string name = AccessRule.ClusterName) =>
        !isRequested ? NotRequested : call.Caller.OperationsOn(resource, name) & resource switch
        {
            AccessResource.Topic => TopicOperations,
            AccessResource.Group => GroupOperations,
            _ => ClusterOperations,
        };
}
