using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>CreateAcls: adds the valid ACLs, in one change.</summary>
internal sealed class CreateAclsHandler(IBroker broker)
    : ControllerHandler<CreateAclsRequest, CreateAclsResponse>(KafkaApi.CreateAcls, 0, 3, broker)
{
    protected override async ValueTask<CreateAclsResponse> ExecuteAsync(
        CreateAclsRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation)
    {
        AdminError denied = KafkaAcls.CheckRequest(caller, Permissions, forwardError);
        AccessChange[] changes = [.. request.Creations.Select(acl => new AccessChange.OfRule(RuleOf(acl), true) { IsFromKafka = true })];
        BrokerError? failure = denied.IsError ? null : (await new AuditedChanges(Broker, caller, cancellation).ChangeAccess(
            _ => changes.Where(change => caller.Connection.Authenticator.Principals.Check(change) is null))).Error;
        return new CreateAclsResponse
        {
            Results = Array.ConvertAll(changes, change =>
            {
                AdminError error = denied.IsError ? denied
                    : AdminErrors.Of(caller.Connection.Authenticator.Principals.Check(change) ?? failure);
                return new CreateAclsResponse.AclCreationResult { ErrorCode = error.Code, ErrorMessage = error.Message };
            }),
        };
    }

    private static AccessRule RuleOf(CreateAclsRequest.AclCreation acl) =>
        new(acl.Principal, (AccessOperation)acl.Operation, (AccessResource)acl.ResourceType, acl.ResourceName)
        {
            Pattern = (AccessPattern)acl.ResourcePatternType,
            Host = acl.Host,
            Permission = (AccessPermission)acl.PermissionType,
        };
}
