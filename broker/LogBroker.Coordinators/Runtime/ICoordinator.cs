using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// The in-memory state of one partition's entities (groups or transactional ids). <see cref="CoordinatorRuntime"/> calls it on the
/// partition's loop.
/// </summary>
public interface ICoordinator
{
    /// <summary>False while loading must wait for something else; checked again at each tick.</summary>
    bool CanLoad => true;

    /// <summary>Builds the state from the newest record of each key. Returns an error if a record is unreadable.</summary>
    BrokerError? Load(IEnumerable<LiveRecord> liveRecords);

    /// <summary>Called once loaded, when writes and timers are possible.</summary>
    void OnServing() { }

    /// <summary>Called when the records cannot be loaded in this leadership, before <see cref="Unload"/>.</summary>
    void OnLoadFailed(BrokerError error);

    /// <summary>Drops the state and fails pending requests, because leadership was lost or the state will be reloaded.</summary>
    void Unload();

    /// <summary>Called before each posted command, while it serves.</summary>
    void BeforeCommand() { }

    /// <summary>Called after a change of the entity was committed and applied.</summary>
    void OnCommitted(CoordinatedEntity entity) { }

    /// <summary>Handles due timers, and requests the next call with <see cref="CoordinatorRuntime.WakeAt"/>.</summary>
    void CheckTimers(long nowMs) { }

    /// <summary>Publishes metrics. Called about once a second while something changes.</summary>
    void Maintain() { }
}
