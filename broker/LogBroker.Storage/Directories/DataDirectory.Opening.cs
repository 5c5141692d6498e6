using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Validates an existing directory or initializes a new one.</summary>
public sealed partial class DataDirectory
{
    private static Result<DataDirectory> OpenLocked(IDisk disk, string path, IDisposable fileLock, DataDirectoryOptions options)
    {
        if (Examine(disk, path, options, out MetaFile? meta) is { } refusal)
        {
            return refusal;
        }

        if (meta is not null)
        {
            bool wasClean = disk.FileExists(path + "/" + CleanShutdownFile.Name);
            if (wasClean)
            {
                disk.DeleteFile(path + "/" + CleanShutdownFile.Name);
                disk.SyncDirectory(path);
            }

            return new DataDirectory(disk, path, fileLock, meta, options, isNew: false, wasClean);
        }

        disk.SyncDirectory(path);
        SyncAncestors(disk, path);
        var newMeta = new MetaFile(
            MetaFile.FirstFormatVersion,
            options.ClusterId ?? (options.IsStandalone ? new ClusterId(options.NewId()) : default),
            options.NodeId,
            new DirectoryId(options.NewId()),
            IsSingleNode: options.IsStandalone);
        return new DataDirectory(disk, path, fileLock, newMeta, options, isNew: true, wasClean: true);
    }

    /// <summary>Reads the directory's identity, if any, and returns why this node may not use it, or null. Changes nothing.</summary>
    private static BrokerError? Examine(IDisk disk, string path, DataDirectoryOptions options, out MetaFile? meta)
    {
        meta = null;
        string journal = new JournalDirectory(disk, path).Path;
        if (disk.IsLinkOrMountPoint(journal))
        {
            return MetaFile.Refusal(
                $"{journal} is a link or a mount point, but the journal must be on the disk of its segments; nothing was changed. Put a "
                + "plain directory in its place, with any *.journal files that it has");
        }

        if (MetaFile.TryRead(disk, path) is not { } read)
        {
            return disk.List(path).FirstOrDefault(e => !IsAllowedInNewDirectory(disk, path, e)) is { Name: { } foreign }
                ? MetaFile.Refusal(
                    $"{path} has no {MetaFile.FileName} but holds {ShownValue.Of(foreign)}: not a data directory of LogBroker, or a "
                    + "damaged one; give an empty directory, such as a new one inside it")
                : null;
        }

        if (read.Error is { } unreadable)
        {
            return unreadable;
        }

        meta = read.Value;
        if (meta.NodeId != options.NodeId)
        {
            return MetaFile.Refusal(
                $"{path}/{MetaFile.FileName}: the directory belongs to node {meta.NodeId}, this is node {options.NodeId}");
        }

        if (CheckMembership(path, meta, options) is { } membershipError)
        {
            return membershipError;
        }

        return options.ClusterId is { } cluster && cluster != meta.ClusterId
            ? MetaFile.Refusal($"{path}/{MetaFile.FileName}: the directory belongs to cluster {meta.ClusterId}, this is cluster {cluster}")
            : null;
    }

    /// <summary>True for leftovers of an interrupted first start, and for entries that the volume creates itself.</summary>
    private static bool IsAllowedInNewDirectory(IDisk disk, string path, DiskEntry entry) =>
        entry.Name is LockName or StateName or MetaFile.FileName + SegmentName.Temporary
        || VolumeEntry.IsKnown(entry.Name)
        || (entry.Name == TopicsName && entry.IsDirectory && disk.List(path + "/" + TopicsName).All(e => VolumeEntry.IsKnown(e.Name)));

    /// <summary>
    /// A cluster member never starts standalone, and a standalone node can only become a cluster of one. The other nodes in a member's
    /// configuration do not matter: the metadata log defines the membership.
    /// </summary>
    private static BrokerError? CheckMembership(string path, MetaFile meta, DataDirectoryOptions options)
    {
        string file = $"{path}/{MetaFile.FileName}";
        if (meta.IsSingleNode)
        {
            string wanted = options.Joins ? "join a cluster" : $"be started as one of the nodes {string.Join(", ", options.Voters)}";
            return options.IsStandalone || options.IsClusterOfOne ? null : MetaFile.Refusal(
                $"{file}: the directory belongs to a standalone node and cannot {wanted}; to grow a cluster from it, start with "
                + $"--cluster {meta.NodeId}@HOST:PORT and add the others with 'logbroker cluster add-node'; to be a node of another "
                + "cluster, give an empty data directory");
        }

        if (!options.IsStandalone)
        {
            return null;
        }

        string nodes = string.Join(", ", meta.BootstrapVoters.Select(v => v.Node));
        return MetaFile.Refusal(meta.BootstrapVoters switch
        {
            [] => $"{file}: the directory belongs to a cluster to be formed or joined; start with --cluster or --join, as before",
            [var only] when only.Node == meta.NodeId =>
                $"{file}: the directory belongs to a cluster that began with this node, and cannot be used standalone again; "
                + $"start with --cluster {meta.NodeId}@HOST:PORT",
            _ => $"{file}: the directory belongs to a cluster that was formed of the nodes {nodes}; start with --cluster and its present "
                + "nodes, or with --join and the address of one",
        });
    }

    private static void CreateWithParents(IDisk disk, string path)
    {
        if (!disk.DirectoryExists(path))
        {
            if (ParentOf(path) is { } parent && parent != ".")
            {
                CreateWithParents(disk, parent);
            }

            disk.CreateDirectory(path);
        }
    }

    /// <summary>
    /// Syncs all ancestors of a new directory, because they may be new too. It stops at one that cannot be opened, which is not ours. It
    /// skips file systems that are read-only or cannot sync directories (squashfs, autofs, network mounts): they have nothing to lose.
    /// </summary>
    private static void SyncAncestors(IDisk disk, string path)
    {
        for (string? parent = ParentOf(path); parent is not null; parent = ParentOf(parent))
        {
            try
            {
                disk.SyncDirectory(parent);
            }
            catch (DiskFailedException e) when (e.Operation == "open")
            {
                return;
            }
            catch (DiskFailedException e) when (e.Errno is LinuxErrno.Einval or LinuxErrno.Erofs || LinuxErrno.IsUnsupported(e.Errno))
            {
                // The next one up may be of another file system.
            }
        }
    }

    private static string? ParentOf(string path)
    {
        if (path is "/" or ".")
        {
            return null;
        }

        int end = path.LastIndexOf('/');
        return end switch
        {
            < 0 => ".",
            0 => "/",
            _ => path[..end],
        };
    }
}
