namespace LogBroker.Storage;

/// <summary>
/// Knows the names that a volume, a shell or a desktop puts into a directory, so that a new volume with them still counts as empty. Such
/// files are never opened, changed or removed. Pure.
/// </summary>
internal static class VolumeEntry
{
    /// <summary>File system entries: files recovered by fsck, quota files, and Windows recycle bins on a shared volume.</summary>
    private static readonly string[] Names =
        ["lost+found", "aquota.user", "aquota.group", "quota.user", "quota.group", "System Volume Information", "$RECYCLE.BIN"];

    /// <summary>True for such a name. A directory that holds only these counts as empty.</summary>
    /// <remarks>
    /// Names with a leading dot cover snapshots (<c>.snapshot</c>, <c>.zfs</c>), trash (<c>.Trash-1000</c>), deleted but still open files
    /// (<c>.nfs…</c>), Kubernetes' <c>..data</c> and the settings of a home directory. NAS devices add <c>@eaDir</c>, <c>#recycle</c>
    /// and the like.
    /// </remarks>
    public static bool IsKnown(string name) =>
        name[0] is '.' or '@' or '#' || Names.Contains(name, StringComparer.OrdinalIgnoreCase);
}
