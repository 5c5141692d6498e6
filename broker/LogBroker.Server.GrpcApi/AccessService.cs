using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Access. Only translates between messages and broker calls.</summary>
public sealed class AccessService(IBroker broker)
{
    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        table.Unary(AccessMethods.WhoAmI, WhoAmI);
        table.Unary(AccessMethods.SetUser, SetUser);
        table.Unary(AccessMethods.DeleteUser, DeleteUser);
        table.Unary(AccessMethods.ListUsers, ListUsers);
        table.Unary(AccessMethods.CreateAcls, CreateAcls);
        table.Unary(AccessMethods.DeleteAcls, DeleteAcls);
        table.Unary(AccessMethods.ListAcls, ListAcls);
        table.Unary(AccessMethods.AlterQuota, AlterQuota);
        table.Unary(AccessMethods.ListQuotas, ListQuotas);
    }

    private Task<WhoAmIResponse> WhoAmI(WhoAmIRequest request, ServerCallContext context) => Task.FromResult(new WhoAmIResponse
    {
        Principal = context.Caller.Identity.Principal,
        Method = context.Caller.Identity.Method,
        Unrestricted = context.Caller.IsUnrestricted,
        Groups = { context.Caller.Identity.Groups ?? [] },
    });

    private Task<SetUserResponse> SetUser(SetUserRequest request, ServerCallContext context)
    {
        if (AccessChecks.CheckPassword(request.Password) is { } error)
        {
            return Task.FromResult(context.Refuse<SetUserResponse>(error));
        }

        AccessChange ChangeOf(ScramMechanism mechanism)
        {
            ScramCredential? current = broker.Access.State.Credentials.GetValueOrDefault((request.Name, mechanism));
            return new AccessChange.OfUser(request.Name, mechanism, mechanism.CredentialReplacing(current, request.Password));
        }

        return Change<SetUserResponse>(context, [.. ScramMechanism.All.Select(ChangeOf)]);
    }

    private async Task<DeleteUserResponse> DeleteUser(DeleteUserRequest request, ServerCallContext context)
    {
        Result<AccessChange[]> applied = await context.ChangesOf(broker).ChangeAccess(
            state => state.MechanismsOf(request.Name).Select(mechanism => new AccessChange.OfUser(request.Name, mechanism, null)));
        return applied.IsOk && applied.Value.Length > 0 ? new DeleteUserResponse() : context.Refuse<DeleteUserResponse>(
            applied.Error ?? new BrokerError(ErrorCode.UnknownUser, $"user {ShownValue.Of(request.Name)} does not exist"));
    }

    private Task<ListUsersResponse> ListUsers(ListUsersRequest request, ServerCallContext context) =>
        List<ListUsersResponse>(context, (state, response) => response.Users.Add(state.Users().Select(user =>
            new ListUsersResponse.Types.User { Name = user, Mechanisms = { state.MechanismsOf(user).Select(m => m.Name) } })));

    private async Task<CreateAclsResponse> CreateAcls(CreateAclsRequest request, ServerCallContext context)
    {
        Task<Result<AccessChange[]>> Create(string? source) => context.ChangesOf(broker).ChangeAccess(
            _ => request.Rules.Select(acl => new AccessChange.OfRule(AccessMessages.RuleOf(acl), true) { MirrorSource = source }));

        string? mirrorSource = NullIfEmpty(request.MirrorSource);
        Result<AccessChange[]> applied = await Create(mirrorSource);
        if (mirrorSource is not null && applied.Error is { Code: ErrorCode.UnsupportedVersion })
        {
            // A standby must get new DENYs also during a rolling upgrade.
            mirrorSource = null;
            applied = await Create(source: null);
        }

        return applied.IsOk
            ? new CreateAclsResponse { StoredMirrorSource = mirrorSource is not null }
            : context.Refuse<CreateAclsResponse>(applied.Error);
    }

    private async Task<DeleteAclsResponse> DeleteAcls(DeleteAclsRequest request, ServerCallContext context)
    {
        Result<AccessRule[]> deleted = await context.ChangesOf(broker)
            .DeleteRules([.. request.Filters.Select(AccessMessages.FilterOf)], NullIfEmpty(request.MirrorSource));
        return deleted.IsOk
            ? new DeleteAclsResponse { Deleted = { deleted.Value.Select(AccessMessages.ToMessage) } }
            : context.Refuse<DeleteAclsResponse>(deleted.Error);
    }

    private Task<ListAclsResponse> ListAcls(ListAclsRequest request, ServerCallContext context) =>
        List<ListAclsResponse>(context, (state, response) => response.Rules.Add(
            state.Rules.Find(AccessMessages.FilterOf(request.Filter ?? new Acl())).Select(rule => MessageOf(rule, state))));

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

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;

    private static Acl MessageOf(AccessRule rule, AccessState state)
    {
        Acl acl = AccessMessages.ToMessage(rule);
        acl.MirrorSources.Add(state.MirrorSources.GetValueOrDefault(rule, []).Order(StringComparer.Ordinal));
        return acl;
    }

    private async Task<T> Change<T>(ServerCallContext context, AccessChange[] changes)
        where T : new() =>
        (await context.ChangesOf(broker).ChangeAccess(_ => changes)).Error is { } error ? context.Refuse<T>(error) : new T();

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
