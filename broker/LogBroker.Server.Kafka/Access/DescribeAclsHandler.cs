using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>DescribeAcls: the ACLs that match a filter, by resource.</summary>
internal sealed class DescribeAclsHandler(IBroker broker)
    : KafkaHandler<DescribeAclsRequest, DescribeAclsResponse>(KafkaApi.DescribeAcls, 0, 3)
{
    protected override ValueTask<DescribeAclsResponse?> RespondAsync(DescribeAclsRequest request, KafkaCall call)
    {
        AdminError error = KafkaAcls.CheckRequest(call.Caller, Permissions, null);
        IEnumerable<AccessRule> rules = error.IsError ? [] : broker.Access.State.Rules.Find(KafkaAcls.FilterOf(
            request.ResourceTypeFilter, request.ResourceNameFilter, request.PatternTypeFilter,
            request.PrincipalFilter, request.HostFilter, request.Operation, request.PermissionType));
        return new(new DescribeAclsResponse
        {
            ErrorCode = error.Code,
            ErrorMessage = error.Message,
            Resources = [.. rules.GroupBy(rule => (rule.Resource, rule.Name, rule.Pattern)).Select(group => ToWire([.. group]))],
        });
    }

    private static DescribeAclsResponse.DescribeAclsResource ToWire(AccessRule[] ofResource) => new()
    {
        ResourceType = (sbyte)ofResource[0].Resource,
        ResourceName = ofResource[0].Name,
        PatternType = (sbyte)ofResource[0].Pattern,
        Acls = Array.ConvertAll(ofResource, rule => new DescribeAclsResponse.AclDescription
        {
            Principal = rule.Principal,
            Host = rule.Host,
            Operation = (sbyte)rule.Operation,
            PermissionType = (sbyte)rule.Permission,
        }),
    };
}
