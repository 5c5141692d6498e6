using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>Implements <see cref="ISchemas"/>. Thread-safe.</summary>
public sealed class BrokerSchemas(
    ClusterView cluster, Func<Task<BrokerError?>> passBarrier, TickWatches watches, RegistryCommands commands) : ISchemas
{
    /// <summary>Long enough for a node that has just started to learn of the others.</summary>
    private const int StartupMs = 3_000;

    private static readonly BrokerError NoController = SchemaErrors.WithRestCode(
        50004, ErrorCode.Busy, "this node could not confirm with the controller that its schemas are current; try again");

    public SchemaCatalog Catalog => cluster.MetadataIfBootstrapped?.State.Schemas ?? SchemaCatalog.Empty;

    public async ValueTask<BrokerError?> CatchUp(CancellationToken cancellation)
    {
        if (!await watches.Until(() => cluster.NotReady is null, StartupMs).WaitAsync(cancellation))
        {
            return NoController;
        }

        return await passBarrier().WaitAsync(cancellation) is null ? null : NoController;
    }

    public Task<Result<RegistryOutcome>> Change(RegistryCommand command, CancellationToken cancellation) =>
        commands.Send(command, cancellation);
}
