using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Coordinators;

/// <summary>A group or transactional id, with its uncommitted changes. Used only from the partition's loop.</summary>
public class CoordinatedEntity(string id)
{
    internal string Id => id;

    /// <summary>Uncommitted changes, in flight or queued, in order.</summary>
    internal Queue<CoordinatorWrite> Pending { get; } = new();

    /// <summary>The newest pending change.</summary>
    internal CoordinatorWrite? Newest { get; set; }

    /// <summary>The keys of the records that the pending changes write.</summary>
    internal IReadOnlySet<byte[]> PendingKeys() =>
        new SortedSet<byte[]>(Pending.SelectMany(write => write.Records).Select(record => record.Key), StateKeyOrder.Instance);

    /// <summary>Runs an action once all changes so far are committed; immediately if none is pending.</summary>
    internal void AfterCommit(Action action)
    {
        if (Pending.Count > 0)
        {
            Newest!.Notifications.Add(action);
        }
        else
        {
            action();
        }
    }

    /// <summary>Calls back with null once all changes so far are committed, or with an error if that cannot be confirmed.</summary>
    public void Await(Action<BrokerError?> response)
    {
        if (Pending.Count > 0)
        {
            Newest!.Callback += response;
        }
        else
        {
            response(null);
        }
    }
}
