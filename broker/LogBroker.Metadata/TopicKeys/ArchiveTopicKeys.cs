using LogBroker.Storage;
using static LogBroker.Metadata.TopicKeyTypes;

namespace LogBroker.Metadata;

/// <summary>Kafka's topic keys for tiered storage, and the combinations that it refuses. Pure.</summary>
internal static class ArchiveTopicKeys
{
    public const string Enable = "remote.storage.enable";
    public const string DeleteOnDisable = "remote.log.delete.on.disable";

    private const string LocalMs = "local.retention.ms";
    private const string LocalBytes = "local.retention.bytes";

    public static IReadOnlyList<TopicConfigKey> All { get; } =
    [
        Flag(Enable,
            "true: records are copied to the archive. retention.ms and retention.bytes then limit all records, and the local.retention "
            + "keys those on the nodes' disks.",
            c => c.IsArchived, (c, v) => c with { IsArchived = v }),
        Duration(LocalMs,
            "An archived segment may be deleted from the disks this long after its last append; -2 is retention.ms, -1 never.",
            TopicConfig.AsRetention, long.MaxValue, isUnboundedAllowed: false,
            c => c.LocalRetentionMs, (c, v) => c with { LocalRetentionMs = v }),
        Size(LocalBytes,
            "Archived segments of a partition beyond this size may be deleted from the disks; -2 is retention.bytes, -1 no bound.",
            TopicConfig.AsRetention, long.MaxValue, isUnboundedAllowed: false,
            c => c.LocalRetentionBytes, (c, v) => c with { LocalRetentionBytes = v }),
        Flag("remote.log.copy.disable",
            "true: no more records are archived, so new ones stay on the disks. The archive can still be read, and retention shortens it.",
            c => c.IsUploadDisabled, (c, v) => c with { IsUploadDisabled = v }),
        Flag(DeleteOnDisable,
            "true: remote.storage.enable may be switched off, which deletes the topic's archive.",
            c => c.DeletesArchiveOnDisable, (c, v) => c with { DeletesArchiveOnDisable = v }),
    ];

    /// <summary>The key and error message of a setting that contradicts the archive (A2 in docs/internals/archive.md), or null.</summary>
    public static (string Key, string Message)? FindViolation(TopicConfig config) => config switch
    {
        { IsArchived: false } => null,
        { IsCompacted: true } =>
            (Enable, $"{Enable}=true cannot be combined with cleanup.policy=compact, because archived records never change; "
                + "compacted topics get backups without it"),
        { Durability: TopicDurability.Memory } =>
            (Enable, $"{Enable}=true cannot be combined with durability=memory, which may lose records that are archived already"),
        _ => Exceeds(LocalMs, config.LocalRetentionMs, "retention.ms", config.RetentionMs)
            ?? Exceeds(LocalBytes, config.LocalRetentionBytes, "retention.bytes", config.RetentionBytes),
    };

    private static (string, string)? Exceeds(string key, long local, string totalKey, long total) =>
        total >= 0 && (local == -1 || local > total)
            ? (key, $"{key} {local} keeps more than {totalKey} {total}; lower it, or raise {totalKey}")
            : null;
}
