namespace LogBroker.Archive;

/// <summary>
/// Checks the store as soon as the cluster needs it, so that a wrong setting is named early. On the controller that also creates the
/// cluster's object, which all other nodes wait for (A8 in docs/internals/archive.md).
/// </summary>
public sealed class StoreCheck(ArchiveNode node) : RepeatedWork(node, "the cluster")
{
    private volatile bool _isNeeded = node.Settings.StoresBackups;
    private volatile bool _hasPassed;

    /// <summary>Called whenever the hosted topics match the metadata log.</summary>
    public void OnTopicsKnown() => _isNeeded = _isNeeded || Node.Cluster.Hosted.Catalog.Topics.Any(topic => topic.Config.IsArchived);

    protected override bool IsDue() => _isNeeded && (!_hasPassed || Node.Store.Problem is not null);

    protected override async Task<bool> Step()
    {
        await Node.Store.Connect();
        _hasPassed = true;
        return false;
    }
}
