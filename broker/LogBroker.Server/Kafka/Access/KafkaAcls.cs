using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>What the handlers of access rules have in common, and rights as Kafka's clients are told them.</summary>
internal static class KafkaAcls
{
    private const sbyte Any = 1;
    private const int NotAsked = int.MinValue;

    // All that can be done to each kind of resource.
    private const int TopicOperations = 3_576;
    private const int GroupOperations = 3_400;
    private const int ClusterOperations = 8_096;

    /// <summary>
    /// Why the caller cannot work on rules. Without authentication they are switched off: consoles take this very error for that, and any
    /// other for a failure.
    /// </summary>
    public static AdminError Refusal(Caller caller, AccessOperation operation, BrokerError? other) =>
        caller.Visit.Gate.Options.Authenticates
            ? AdminErrors.Of(caller.CheckCluster(operation) ?? other)
            : AdminErrors.Because(KafkaError.SecurityDisabled, "there are no access rules: whoever can connect may do everything");

    /// <summary>A filter of a request.</summary>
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

    /// <summary>The field "authorized operations" of an answer.</summary>
    public static int Operations(this KafkaCall call, bool isAsked, AccessResource resource, string name = AccessRule.ClusterName) =>
        !isAsked ? NotAsked : call.Caller.OperationsOn(resource, name) & resource switch
        {
            AccessResource.Topic => TopicOperations,
            AccessResource.Group => GroupOperations,
            _ => ClusterOperations,
        };
}
