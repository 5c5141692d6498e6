using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Storage;
using ChosenLog = LogBroker.Protocol.Peer.V1.ChosenLog;

namespace LogBroker.Hosting;

/// <summary>
/// The part of a partition's recovery that only the chosen replica needs (R59 in docs/internals/replication.md). It is not in the metadata
/// record. A node that loses it with its state store has a new directory id, and is no longer the chosen one.
/// </summary>
public static class StoredChosenLog
{
    internal static void Store(LogEnvironment logs, PartitionId partition, ChosenLog chosen) =>
        logs.StoreState(new StateBatch().Put(KeyOf(partition), chosen.ToByteArray()), "plan of a partition's recovery");

    /// <summary>A recovery that 0.4.0 has recorded has none. The log then keeps its start, and may have lost its end.</summary>
    internal static ChosenLog Load(IStateStore state, PartitionId partition, Epoch recovery) =>
        Find(state, partition) is { } stored && stored.Epoch == recovery.Value ? stored : new ChosenLog();

    /// <summary>The plan that the log has not applied, or null.</summary>
    public static ChosenLog? Find(IStateStore state, PartitionId partition) =>
        state.Get(KeyOf(partition)) is { } value ? ChosenLog.Parser.ParseFrom(value) : null;

    /// <summary>Adds the deletion of the plan, once this log has applied it, or a later recovery has taken over its trim.</summary>
    internal static void Delete(StateBatch batch, PartitionId partition) => batch.Delete(KeyOf(partition));

    private static byte[] KeyOf(PartitionId partition) => StateKey.Of(partition, StateKind.ChosenLog);
}
