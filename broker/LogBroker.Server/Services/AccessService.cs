using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;

namespace LogBroker.Server;

/// <summary>The gRPC service logbroker.v1.Access. Only translates between messages and broker calls.</summary>
internal sealed class AccessService(IBroker broker)
{
    /// <summary>Registers the methods.</summary>
    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services, ServiceNames.Access);
        table.Unary<WhoAmIRequest, WhoAmIResponse>(nameof(WhoAmI), WhoAmI);
        table.Unary<SetUserRequest, SetUserResponse>(nameof(SetUser), SetUser);
        table.Unary<DeleteUserRequest, DeleteUserResponse>(nameof(DeleteUser), DeleteUser);
        table.Unary<ListUsersRequest, ListUsersResponse>(nameof(ListUsers), ListUsers);
        table.Unary<CreateAclsRequest, CreateAclsResponse>(nameof(CreateAcls), CreateAcls);
        table.Unary<DeleteAclsRequest, DeleteAclsResponse>(nameof(DeleteAcls), DeleteAcls);
        table.Unary<ListAclsRequest, ListAclsResponse>(nameof(ListAcls), ListAcls);
        table.Unary<AlterQuotaRequest, AlterQuotaResponse>(nameof(AlterQuota), AlterQuota);
        table.Unary<ListQuotasRequest, ListQuotasResponse>(nameof(ListQuotas), ListQuotas);
    }

    private Task<WhoAmIResponse> WhoAmI(WhoAmIRequest request, ServerCallContext context) => Task.FromResult(new WhoAmIResponse
    {
        Principal = context.Caller.Identity.Principal,
        Method = context.Caller.Identity.Method,
        Unrestricted = context.Caller.IsUnrestricted,
    });

    private Task<SetUserResponse> SetUser(SetUserRequest request, ServerCallContext context) =>
        AccessChecks.CheckPassword(request.Password) is { } error
            ? Task.FromResult(ErrorMap.Refuse<SetUserResponse>(context, error))
            : Change<SetUserResponse>(
                context, [.. ScramMechanism.All.Select(m => new AccessChange.OfUser(request.Name, m, m.CredentialOf(request.Password)))]);

    private async Task<DeleteUserResponse> DeleteUser(DeleteUserRequest request, ServerCallContext context)
    {
        Result<AccessChange[]> applied = await context.ChangesOf(broker).ChangeAccess(
            state => state.MechanismsOf(request.Name).Select(mechanism => new AccessChange.OfUser(request.Name, mechanism, null)));
        return applied.IsOk && applied.Value.Length > 0 ? new DeleteUserResponse() : ErrorMap.Refuse<DeleteUserResponse>(
            context, applied.Error ?? new BrokerError(ErrorCode.UnknownUser, $"user {ShownValue.Of(request.Name)} does not exist"));
    }

    private Task<ListUsersResponse> ListUsers(ListUsersRequest request, ServerCallContext context) =>
        List<ListUsersResponse>(context, (state, response) => response.Users.Add(state.Users().Select(user =>
            new ListUsersResponse.Types.User { Name = user, Mechanisms = { state.MechanismsOf(user).Select(m => m.Name) } })));

    private Task<CreateAclsResponse> CreateAcls(CreateAclsRequest request, ServerCallContext context) =>
        Change<CreateAclsResponse>(context, [.. request.Rules.Select(acl => new AccessChange.OfRule(AccessMessages.RuleOf(acl), true))]);

    private async Task<DeleteAclsResponse> DeleteAcls(DeleteAclsRequest request, ServerCallContext context)
    {
        Result<AccessRule[]> deleted = await context.ChangesOf(broker).DeleteRules([.. request.Filters.Select(AccessMessages.FilterOf)]);
        return deleted.IsOk
            ? new DeleteAclsResponse { Deleted = { deleted.Value.Select(AccessMessages.ToMessage) } }
            : ErrorMap.Refuse<DeleteAclsResponse>(context, deleted.Error);
    }

    private Task<ListAclsResponse> ListAcls(ListAclsRequest request, ServerCallContext context) =>
        List<ListAclsResponse>(context, (state, response) => response.Rules.Add(
            state.Rules.Find(AccessMessages.FilterOf(request.Filter ?? new Acl())).Select(AccessMessages.ToMessage)));

    private Task<AlterQuotaResponse> AlterQuota(AlterQuotaRequest request, ServerCallContext context)
    {
        QuotaEntity entity = AccessMessages.EntityOf(request.Subject ?? new QuotaSubject());
        AccessChange[] changes =
        [
            .. request.Unset.Select(key => new AccessChange.OfQuota(entity, key, null)),
            .. request.Set.Select(set => new AccessChange.OfQuota(entity, set.Key, set.Value)),
        ];
        return Change<AlterQuotaResponse>(context, changes);
    }

    private Task<ListQuotasResponse> ListQuotas(ListQuotasRequest request, ServerCallContext context) =>
        List<ListQuotasResponse>(context, (state, response) => response.Quotas.Add(state.QuotasByEntity().Select(quota =>
            new ListQuotasResponse.Types.Quota { Subject = AccessMessages.ToMessage(quota.Entity), Values = { quota.Values } })));

    private async Task<T> Change<T>(ServerCallContext context, AccessChange[] changes)
        where T : new() =>
        (await context.ChangesOf(broker).ChangeAccess(_ => changes)).Error is { } error ? ErrorMap.Refuse<T>(context, error) : new T();

    private Task<T> List<T>(ServerCallContext context, Action<AccessState, T> fill)
        where T : new()
    {
        var response = new T();
        if (broker.Access.IsKnown)
        {
            fill(broker.Access.State, response);
        }
        else
        {
            context.Status = new Status(StatusCode.Unavailable, ClientConnection.NotReady.Problem);
        }

        return Task.FromResult(response);
    }
}
