using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>The schema registry's data in the cluster metadata, on any node. It parses nothing and knows no callers. Thread-safe.</summary>
public interface ISchemas
{
    /// <summary>The catalog that this node has applied. It may lag behind the controller's. Cheap to read.</summary>
    SchemaCatalog Catalog { get; }

    /// <summary>Waits until <see cref="Catalog"/> has every change that was committed before the call. The error is retriable.</summary>
    ValueTask<BrokerError?> CatchUp(CancellationToken cancellation);

    /// <summary>Has the controller execute a command. Its change is committed on return, but may not be applied here yet.</summary>
    Task<Result<RegistryOutcome>> Change(RegistryCommand command, CancellationToken cancellation);
}
