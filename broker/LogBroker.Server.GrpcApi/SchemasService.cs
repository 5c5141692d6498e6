using Google.Protobuf;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// The gRPC service logbroker.v1.Schemas. It names no type of the registry's assembly, which is loaded with the first call.
/// </summary>
public sealed class SchemasService(IBroker broker)
{
    private SchemaCalls Calls => LazyInitializer.EnsureInitialized(ref field, () => new SchemaCalls(broker.Schemas));

    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        Add(table, SchemaMethods.GetSchema);
        Add(table, SchemaMethods.ListSubjects);
        Add(table, SchemaMethods.ListSchemaVersions);
        Add(table, SchemaMethods.GetSchemaVersion);
        Add(table, SchemaMethods.RegisterSchema);
        Add(table, SchemaMethods.ImportSchema);
        Add(table, SchemaMethods.FindSchema);
        Add(table, SchemaMethods.CheckSchema);
        Add(table, SchemaMethods.DeleteSchemas);
        Add(table, SchemaMethods.GetSubjectConfig);
        Add(table, SchemaMethods.UpdateSubjectConfig);
    }

    private void Add<TRequest, TResponse>(ServiceTable table, Rpc.Method<TRequest, TResponse> method)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse>, new() =>
        table.Unary(method, async (request, context) =>
        {
            Result<object> response = await Calls.Serve(request, context.Caller, context.CancellationToken);
            return response.IsOk ? (TResponse)response.Value : context.Refuse<TResponse>(response.Error);
        });
}
