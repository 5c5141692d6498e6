using Google.Protobuf;
using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;

namespace LogBroker.Server;

/// <summary>
/// The gRPC service logbroker.v1.Schemas. It names no type of the registry's assembly, which is loaded with the first call.
/// </summary>
internal sealed class SchemasService(IBroker broker)
{
    private SchemaCalls Calls => LazyInitializer.EnsureInitialized(ref field, () => new SchemaCalls(broker.Schemas));

    /// <summary>Registers the methods.</summary>
    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services, ServiceNames.Schemas);
        Add<GetSchemaRequest, GetSchemaResponse>(table, "GetSchema");
        Add<ListSubjectsRequest, ListSubjectsResponse>(table, "ListSubjects");
        Add<ListSchemaVersionsRequest, ListSchemaVersionsResponse>(table, "ListSchemaVersions");
        Add<GetSchemaVersionRequest, GetSchemaVersionResponse>(table, "GetSchemaVersion");
        Add<RegisterSchemaRequest, RegisterSchemaResponse>(table, "RegisterSchema");
        Add<ImportSchemaRequest, RegisterSchemaResponse>(table, "ImportSchema");
        Add<FindSchemaRequest, FindSchemaResponse>(table, "FindSchema");
        Add<CheckSchemaRequest, CheckSchemaResponse>(table, "CheckSchema");
        Add<DeleteSchemasRequest, DeleteSchemasResponse>(table, "DeleteSchemas");
        Add<GetSubjectConfigRequest, GetSubjectConfigResponse>(table, "GetSubjectConfig");
        Add<UpdateSubjectConfigRequest, UpdateSubjectConfigResponse>(table, "UpdateSubjectConfig");
    }

    private void Add<TRequest, TResponse>(ServiceTable table, string name)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        table.Unary<TRequest, TResponse>(name, async (TRequest request, ServerCallContext context) =>
        {
            Result<object> response = await Calls.Serve(request, context.Caller, context.CancellationToken);
            return response.IsOk ? (TResponse)response.Value : ErrorMap.Refuse<TResponse>(context, response.Error);
        });
}
