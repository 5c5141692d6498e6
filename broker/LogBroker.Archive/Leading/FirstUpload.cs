using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>
/// Holds back a partition's first object until the backup of the metadata has the records by which a restore or a recovery finds that
/// object (A26 in docs/internals/archive.md). Used by the steps of one <see cref="RepeatedWork"/>.
/// </summary>
public sealed class FirstUpload(ArchiveNode node)
{
    /// <summary>The metadata is uploaded within seconds, so a longer wait is reported as a failure.</summary>
    private const int UsualWaitMsMax = 60_000;

    private Offset? _metadataEnd;
    private long _sinceMs;

    /// <summary>False while the upload must wait. Throws if that takes long, and throws the store's failures.</summary>
    internal async Task<bool> MayBegin()
    {
        if (!node.Settings.StoresBackups)
        {
            return true;
        }

        if (_metadataEnd is null)
        {
            _metadataEnd = node.Cluster.Metadata.Applied;
            _sinceMs = node.NowMs;
        }

        if (!await node.MetadataBackup.IsBehind(_metadataEnd.Value))
        {
            return true;
        }

        if (node.NowMs - _sinceMs >= UsualWaitMsMax)
        {
            throw new ArchiveException(
                $"the first upload waits until the backup of the metadata reaches offset {_metadataEnd}; see __cluster_metadata in "
                + "`logbroker archive status`, and give all nodes the same Archive:Backups");
        }

        return false;
    }
}
