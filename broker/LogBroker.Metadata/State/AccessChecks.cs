using System.Net;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Validates users, ACLs and quotas. Pure.</summary>
public static class AccessChecks
{
    /// <summary>The longest name of a user, resource or client id.</summary>
    public const int NameBytesMax = 255;

    /// <summary>The maximum number of ACLs, of credentials and of quotas in a cluster (each).</summary>
    public const int EntriesMax = 100_000;

    private const int PasswordBytesMin = 8;
    private const int PasswordBytesMax = 1_024;

    // Kafka's tools set these, and they are stored without effect.
    private const string ControllerMutationRate = "controller_mutation_rate";
    private const AccessResource DelegationToken = (AccessResource)6;
    private const AccessResource TokenOwner = (AccessResource)7;
    private const AccessOperation CreateTokens = (AccessOperation)13;
    private const AccessOperation TwoPhaseCommit = (AccessOperation)15;

    /// <summary>Validates a change; null if it is valid.</summary>
    public static BrokerError? Check(AccessChange change) => Invalid(change switch
    {
        AccessChange.OfRule(var rule, true) { IsFromKafka: true } => ProblemOfKafkaRule(rule),
        AccessChange.OfRule(var rule, true) { MirrorSource: { } source } => ProblemOfName("mirror_source", source) ?? ProblemOf(rule),
        AccessChange.OfRule(var rule, true) => ProblemOf(rule),
        AccessChange.OfUser(var user, _, { } credential) => ProblemOf(user, credential),
        AccessChange.OfQuota quota => ProblemOf(quota.Entity) ?? ProblemOf(quota),
        _ => null,
    });

    /// <summary>Validates a password; null if it is valid. The error never contains the password.</summary>
    public static BrokerError? CheckPassword(string password)
    {
        if (Encoding.UTF8.GetByteCount(password) is < PasswordBytesMin or > PasswordBytesMax)
        {
            return Invalid($"password must have {PasswordBytesMin} to {PasswordBytesMax} bytes");
        }

        return password.Any(char.IsControl) ? Invalid("password has a control character, such as a line end") : null;
    }

    /// <summary>Validates a user name from any kind of credential. Returns the problem, or null.</summary>
    public static string? ProblemOfUser(string user) =>
        user == AccessRule.Any ? "user \"*\" stands for everybody, and cannot be a name" : ProblemOfName("user", user);

    /// <summary>Validates the name of an identity provider's group. Returns the problem, or null.</summary>
    public static string? ProblemOfGroup(string group) =>
        group == AccessRule.Any ? "group \"*\" is not a wildcard: name one group, or User:* for everybody" : ProblemOfName("group", group);

    /// <summary>Normalizes a client address: unwraps IPv4-mapped IPv6 addresses and drops the zone.</summary>
    public static IPAddress Normalize(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : new IPAddress(address.GetAddressBytes());

    /// <summary>Parses the address in an ACL or quota; null if invalid. Rejects misleading short and octal forms such as 10.1.</summary>
    public static IPAddress? AddressOf(string text) =>
        IPAddress.TryParse(text, out IPAddress? address) && (text.Contains(':') || address.ToString() == text) ? Normalize(address) : null;

    private static BrokerError? Invalid(string? problem) => problem is null ? null : new BrokerError(ErrorCode.InvalidArgument, problem);

    private static string? ProblemOfName(string field, string name)
    {
        if (Encoding.UTF8.GetByteCount(name) is 0 or > NameBytesMax)
        {
            return $"{field} {ShownValue.Of(name)} must have 1 to {NameBytesMax} bytes";
        }

        if (name.Any(char.IsControl))
        {
            return $"{field} {ShownValue.Of(name)} has a control character";
        }

        return name.Trim() != name ? $"{field} {ShownValue.Of(name)} begins or ends with white space" : null;
    }

    private static string? ProblemOfNumber<T>(string field, T value)
        where T : struct, Enum => Enum.IsDefined(value) ? null : $"{field} {value} is none of {string.Join(", ", Enum.GetNames<T>())}";

    /// <summary>
    /// Kafka stores rules that can never match, such as one for a host name. That is harmless for a rule that allows. A rule that denies
    /// would promise a protection that does not exist, so it is validated like any other.
    /// </summary>
    private static string? ProblemOfKafkaRule(AccessRule rule)
    {
        // Replace the Kafka-only values with ordinary ones, so that the normal validation can check the remaining fields.
        AccessRule rest = rule with
        {
            Resource = rule.Resource is DelegationToken or TokenOwner ? AccessResource.Group : rule.Resource,
            Operation = rule.Operation is >= CreateTokens and <= TwoPhaseCommit ? AccessOperation.All : rule.Operation,
        };
        if (rule.Permission != AccessPermission.Allow || rule.Principal.Split(':', 2) is not [var type, var name])
        {
            return ProblemOf(rest);
        }

        return ProblemOfName("principal type", type) ?? ProblemOfName("host", rule.Host) ?? ProblemOf(rest with
        {
            Principal = AccessRule.UserPrefix + name,
            Host = AccessRule.Any,
            Resource = rest.Resource == AccessResource.Topic ? AccessResource.Group : rest.Resource,
        });
    }

    private static string? ProblemOfPrincipal(string principal) => principal switch
    {
        _ when PrincipalNames.IsUser(principal) => ProblemOfName("user", principal[AccessRule.UserPrefix.Length..]),
        _ when PrincipalNames.IsGroup(principal) => ProblemOfGroup(principal[AccessRule.GroupPrefix.Length..]),
        _ => $"principal {ShownValue.Of(principal)} must be User:NAME, User:* or Group:NAME",
    };

    private static string? ProblemOf(AccessRule rule) => ProblemOfPrincipal(rule.Principal) ?? rule switch
    {
        { Pattern: not (AccessPattern.Literal or AccessPattern.Prefixed) } => $"pattern {rule.Pattern} is neither Literal nor Prefixed",
        { Resource: AccessResource.Cluster } when !rule.Covers(AccessRule.ClusterName) =>
            $"name {ShownValue.Of(rule.Name)} is not the cluster resource name, {AccessRule.ClusterName}",
        { Resource: AccessResource.Topic } and not { Name: AccessRule.Any, Pattern: AccessPattern.Literal }
            when !rule.Name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-') =>
            $"name {ShownValue.Of(rule.Name)} would match no topic: give one name or prefix of letters, digits and . _ -, or * alone",
        { Host: not AccessRule.Any } when AddressOf(rule.Host) is null => $"host {ShownValue.Of(rule.Host)} is neither an IP address nor *",
        _ => ProblemOfName("name", rule.Name)
            ?? ProblemOfName("host", rule.Host)
            ?? ProblemOfNumber("operation", rule.Operation)
            ?? ProblemOfNumber("resource", rule.Resource)
            ?? ProblemOfNumber("permission", rule.Permission),
    };

    private static string? ProblemOf(string user, ScramCredential credential) => credential switch
    {
        _ when user.Contains(':') => $"user {ShownValue.Of(user)} has a colon, which ends the name in Basic authentication",
        { Iterations: < ScramMechanism.IterationsMin or > ScramMechanism.IterationsMax } =>
            $"iterations {credential.Iterations} is out of range: {ScramMechanism.IterationsMin} to {ScramMechanism.IterationsMax}",
        { Salt.Length: 0 or > NameBytesMax } => $"the salt has {credential.Salt.Length} bytes, and must have 1 to {NameBytesMax}",
        _ => ProblemOfUser(user),
    };

    private static string? ProblemOf(QuotaEntity entity) => entity switch
    {
        (null, null, null) => "a quota needs a user, a client id or an IP address",
        (var user, var clientId, null) => (user is { Length: > 0 } ? ProblemOfUser(user) : null)
            ?? (clientId is { Length: > 0 } ? ProblemOfName("client id", clientId) : null),
        (null, null, QuotaEntity.Default) => null,
        (null, null, var ip) => AddressOf(ip)?.ToString() == ip ? null : $"ip {ShownValue.Of(ip)} is not an IP address in shortest form",
        _ => "a quota for an IP address cannot name a user or client id as well",
    };

    private static string? ProblemOf(AccessChange.OfQuota quota) => quota switch
    {
        { Key: not ControllerMutationRate } when !QuotaKeys.All.Contains(quota.Key) =>
            $"quota {ShownValue.Of(quota.Key)} is none of {string.Join(", ", QuotaKeys.All)}",
        { Entity.Ip: not null, Key: not (QuotaKeys.ConnectionCreationRate or QuotaKeys.MaxConnections) } =>
            $"{quota.Key} is for users and client ids; an IP address has {QuotaKeys.ConnectionCreationRate} and {QuotaKeys.MaxConnections}",
        { Value: { } value } when !(double.IsFinite(value) && value > 0) => $"{quota.Key} {value} must be a number above 0",
        _ => null,
    };
}
