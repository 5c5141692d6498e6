using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The methods of the Access service.</summary>
internal static class AccessMethods
{
    public static readonly Method<WhoAmIRequest, WhoAmIResponse> WhoAmI =
        Method.Create(MethodType.Unary, ServiceNames.Access, "WhoAmI", WhoAmIRequest.Parser, WhoAmIResponse.Parser);

    public static readonly Method<SetUserRequest, SetUserResponse> SetUser =
        Method.Create(MethodType.Unary, ServiceNames.Access, "SetUser", SetUserRequest.Parser, SetUserResponse.Parser);

    public static readonly Method<DeleteUserRequest, DeleteUserResponse> DeleteUser =
        Method.Create(MethodType.Unary, ServiceNames.Access, "DeleteUser", DeleteUserRequest.Parser, DeleteUserResponse.Parser);

    public static readonly Method<ListUsersRequest, ListUsersResponse> ListUsers =
        Method.Create(MethodType.Unary, ServiceNames.Access, "ListUsers", ListUsersRequest.Parser, ListUsersResponse.Parser);

    public static readonly Method<CreateAclsRequest, CreateAclsResponse> CreateAcls =
        Method.Create(MethodType.Unary, ServiceNames.Access, "CreateAcls", CreateAclsRequest.Parser, CreateAclsResponse.Parser);

    public static readonly Method<DeleteAclsRequest, DeleteAclsResponse> DeleteAcls =
        Method.Create(MethodType.Unary, ServiceNames.Access, "DeleteAcls", DeleteAclsRequest.Parser, DeleteAclsResponse.Parser);

    public static readonly Method<ListAclsRequest, ListAclsResponse> ListAcls =
        Method.Create(MethodType.Unary, ServiceNames.Access, "ListAcls", ListAclsRequest.Parser, ListAclsResponse.Parser);

    public static readonly Method<AlterQuotaRequest, AlterQuotaResponse> AlterQuota =
        Method.Create(MethodType.Unary, ServiceNames.Access, "AlterQuota", AlterQuotaRequest.Parser, AlterQuotaResponse.Parser);

    public static readonly Method<ListQuotasRequest, ListQuotasResponse> ListQuotas =
        Method.Create(MethodType.Unary, ServiceNames.Access, "ListQuotas", ListQuotasRequest.Parser, ListQuotasResponse.Parser);
}
