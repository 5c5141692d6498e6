using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The methods of the Schemas service.</summary>
internal static class SchemaMethods
{
    public static readonly Method<GetSchemaRequest, GetSchemaResponse> GetSchema =
        Unary(nameof(GetSchema), GetSchemaRequest.Parser, GetSchemaResponse.Parser);

    public static readonly Method<ListSubjectsRequest, ListSubjectsResponse> ListSubjects =
        Unary(nameof(ListSubjects), ListSubjectsRequest.Parser, ListSubjectsResponse.Parser);

    public static readonly Method<ListSchemaVersionsRequest, ListSchemaVersionsResponse> ListSchemaVersions =
        Unary(nameof(ListSchemaVersions), ListSchemaVersionsRequest.Parser, ListSchemaVersionsResponse.Parser);

    public static readonly Method<GetSchemaVersionRequest, GetSchemaVersionResponse> GetSchemaVersion =
        Unary(nameof(GetSchemaVersion), GetSchemaVersionRequest.Parser, GetSchemaVersionResponse.Parser);

    public static readonly Method<RegisterSchemaRequest, RegisterSchemaResponse> RegisterSchema =
        Unary(nameof(RegisterSchema), RegisterSchemaRequest.Parser, RegisterSchemaResponse.Parser);

    public static readonly Method<ImportSchemaRequest, RegisterSchemaResponse> ImportSchema =
        Unary(nameof(ImportSchema), ImportSchemaRequest.Parser, RegisterSchemaResponse.Parser);

    public static readonly Method<FindSchemaRequest, FindSchemaResponse> FindSchema =
        Unary(nameof(FindSchema), FindSchemaRequest.Parser, FindSchemaResponse.Parser);

    public static readonly Method<CheckSchemaRequest, CheckSchemaResponse> CheckSchema =
        Unary(nameof(CheckSchema), CheckSchemaRequest.Parser, CheckSchemaResponse.Parser);

    public static readonly Method<DeleteSchemasRequest, DeleteSchemasResponse> DeleteSchemas =
        Unary(nameof(DeleteSchemas), DeleteSchemasRequest.Parser, DeleteSchemasResponse.Parser);

    public static readonly Method<GetSubjectConfigRequest, GetSubjectConfigResponse> GetSubjectConfig =
        Unary(nameof(GetSubjectConfig), GetSubjectConfigRequest.Parser, GetSubjectConfigResponse.Parser);

    public static readonly Method<UpdateSubjectConfigRequest, UpdateSubjectConfigResponse> UpdateSubjectConfig =
        Unary(nameof(UpdateSubjectConfig), UpdateSubjectConfigRequest.Parser, UpdateSubjectConfigResponse.Parser);

    private static Method<TRequest, TResponse> Unary<TRequest, TResponse>(
        string name, MessageParser<TRequest> requests, MessageParser<TResponse> responses)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse> => Method.Create(MethodType.Unary, ServiceNames.Schemas, name, requests, responses);
}
