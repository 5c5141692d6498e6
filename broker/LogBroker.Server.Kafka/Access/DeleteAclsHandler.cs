using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>DeleteAcls: deletes the ACLs that match filters, in one change.</summary>
internal sealed class DeleteAclsHandler(IBroker broker)
    : ControllerHandler<DeleteAclsRequest, DeleteAclsResponse>(KafkaApi.DeleteAcls, 0, 3, broker)
{
    protected override async ValueTask<DeleteAclsResponse> ExecuteAsync(
        DeleteAclsRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation)
    {
        AccessRuleFilter[] filters = Array.ConvertAll(request.Filters, f => KafkaAcls.FilterOf(
            f.ResourceTypeFilter, f.ResourceNameFilter, f.PatternTypeFilter,
            f.PrincipalFilter, f.HostFilter, f.Operation, f.PermissionType));
        AdminError error = KafkaAcls.CheckRequest(caller, Permissions, forwardError);
        AccessRule[] deleted = [];
        if (!error.IsError)
        {
            Result<AccessRule[]> result = await new AuditedChanges(Broker, caller, cancellation).DeleteRules(filters);
            error = AdminErrors.Of(result.Error);
            deleted = result.IsOk ? result.Value : [];
        }

        return new DeleteAclsResponse
        {
            FilterResults = Array.ConvertAll(filters, filter => new DeleteAclsResponse.DeleteAclsFilterResult
            {
                ErrorCode = error.Code,
                ErrorMessage = error.Message,
                MatchingAcls = [.. deleted.Where(filter.Matches).Select(ToWire)],
            }),
        };
    }

    private static DeleteAclsResponse.DeleteAclsMatchingAcl ToWire(AccessRule rule) => new()
    {
        ResourceType = (sbyte)rule.Resource,
        ResourceName = rule.Name,
        PatternType = (sbyte)rule.Pattern,
        Principal = rule.Principal,
        Host = rule.Host,
        Operation = (sbyte)rule.Operation,
        PermissionType = (sbyte)rule.Permission,
    };
}
