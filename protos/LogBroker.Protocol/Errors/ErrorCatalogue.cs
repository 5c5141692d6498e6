namespace LogBroker.Protocol;

/// <summary>The canonical status codes of gRPC, by number; LogBroker.Protocol does not depend on a gRPC library.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum CanonicalStatus
{
#pragma warning disable CS1591 // the names are gRPC's own
    Ok = 0,
    Cancelled = 1,
    Unknown = 2,
    InvalidArgument = 3,
    DeadlineExceeded = 4,
    NotFound = 5,
    AlreadyExists = 6,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    FailedPrecondition = 9,
    Aborted = 10,
    OutOfRange = 11,
    Unimplemented = 12,
    Internal = 13,
    Unavailable = 14,
    DataLoss = 15,
    Unauthenticated = 16,
#pragma warning restore CS1591
}

/// <summary>The exit code of the command line program for a failure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ExitCode
{
    /// <summary>Success.</summary>
    Ok = 0,

    /// <summary>A failure without a better code.</summary>
    Unexpected = 1,

    /// <summary>The command or an input is wrong.</summary>
    Usage = 2,

    /// <summary>No such thing.</summary>
    NotFound = 3,

    /// <summary>It exists already, or a precondition does not hold.</summary>
    Conflict = 4,

    /// <summary>Not allowed.</summary>
    Auth = 5,

    /// <summary>The broker cannot be reached, or has no leader for it.</summary>
    Unavailable = 6,

    /// <summary>Not done in time.</summary>
    Timeout = 7,

    /// <summary>Some of it was done.</summary>
    Partial = 8,

    /// <summary>Damaged data was found.</summary>
    Corruption = 9,

    /// <summary>A check found what needs attention, though everything works.</summary>
    CheckWarning = 10,

    /// <summary>A check found something that does not work.</summary>
    CheckCritical = 11,

    /// <summary>A check found that the cluster differs from its file.</summary>
    Drift = 12,

    /// <summary>Interrupted from the keyboard.</summary>
    Interrupted = 130,
}

/// <summary>One entry of the error catalogue.</summary>
/// <param name="Code">The code.</param>
/// <param name="Reason">The name on the wire: <c>ErrorInfo.reason</c>.</param>
/// <param name="Status">The gRPC status.</param>
/// <param name="IsRetriable">True when the same request may succeed later and a retry cannot do harm that the first try could not.</param>
/// <param name="Exit">The exit code of the command line program.</param>
/// <param name="Cause">Why it happens.</param>
/// <param name="ClientAction">What to do about it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ErrorCatalogueEntry(
    ErrorCode Code,
    string Reason,
    CanonicalStatus Status,
    bool IsRetriable,
    ExitCode Exit,
    string Cause,
    string ClientAction);

/// <summary>The list of error codes: the source of gRPC statuses, SDK exceptions, exit codes and docs/reference/errors.md.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ErrorCatalogue
{
    /// <summary>The domain of every <c>google.rpc.ErrorInfo</c>.</summary>
    public const string Domain = "logbroker";

    /// <summary>All entries, by number.</summary>
    public static IReadOnlyList<ErrorCatalogueEntry> Entries { get; } =
    [
        new(ErrorCode.InvalidArgument, "INVALID_ARGUMENT", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A field is missing, unknown or out of its range.",
            "Correct the field that the message names."),
        new(ErrorCode.InvalidTopic, "INVALID_TOPIC", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A topic name is empty, too long, \".\" or \"..\", or has a character outside [a-zA-Z0-9._-].",
            "Choose another name."),
        new(ErrorCode.InvalidPartitions, "INVALID_PARTITIONS", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "The number of partitions, or a partition index, is out of its range; or more partitions misplace the keys of a table.",
            "Use a number in the range that the message names. Copy a table with logbroker topic copy --repartition."),
        new(ErrorCode.InvalidReplicationFactor, "INVALID_REPLICATION_FACTOR", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "The replication factor is below 1 or above the number of nodes.",
            "Use a number in the range that the message names."),
        new(ErrorCode.InvalidConfig, "INVALID_CONFIG", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "One or more configuration entries are unknown or out of range; the message lists all of them.",
            "Correct every entry that the message lists."),
        new(ErrorCode.InvalidTimestamp, "INVALID_TIMESTAMP", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A batch carries a timestamp outside the accepted window, or claims LogAppendTime.",
            "Set sane record timestamps, or use message.timestamp.type=LogAppendTime."),
        new(ErrorCode.InvalidRequiredAcks, "INVALID_REQUIRED_ACKS", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "The acks value is not one of the defined ones.",
            "Use quorum, leader or none."),
        new(ErrorCode.EmptyBatch, "EMPTY_BATCH", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A produce batch has no records.",
            "Send at least one record."),
        new(ErrorCode.RecordTooLarge, "RECORD_TOO_LARGE", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A batch is larger than max.message.bytes of the topic, or decompresses beyond the limit.",
            "Send smaller records or batches, or raise max.message.bytes."),
        new(ErrorCode.CorruptBatch, "CORRUPT_BATCH", CanonicalStatus.InvalidArgument, false, ExitCode.Corruption,
            "A batch does not parse or its checksum is wrong; nothing was written.",
            "Fix the client: this is not a transient error."),
        new(ErrorCode.UnsupportedCompression, "UNSUPPORTED_COMPRESSION", CanonicalStatus.Unimplemented, false, ExitCode.Usage,
            "The batch names a codec that this broker does not accept.",
            "Use none, gzip, snappy, lz4 or zstd."),
        new(ErrorCode.UnsupportedVersion, "UNSUPPORTED_VERSION", CanonicalStatus.Unimplemented, false, ExitCode.Usage,
            "The broker lacks the call, or does not support the format version of the batch or request.",
            "Upgrade the older side."),
        new(ErrorCode.InternalTopic, "INTERNAL_TOPIC", CanonicalStatus.PermissionDenied, false, ExitCode.Auth,
            "A client tried to write to or change a topic that belongs to the broker.",
            "Do not modify internal topics."),
        new(ErrorCode.LimitExceeded, "LIMIT_EXCEEDED", CanonicalStatus.ResourceExhausted, false, ExitCode.Conflict,
            "The request exceeds a per-request limit; nothing was done.",
            "Split the request."),
        new(ErrorCode.RecordWithoutKey, "RECORD_WITHOUT_KEY", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A record without a key was sent to a topic with cleanup.policy compact, which keeps the newest record of each key.",
            "Give every record a key, or send it to another topic."),
        new(ErrorCode.InvalidRecord, "INVALID_RECORD", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "The topic enforces its schema, and a key or value has no schema of the topic's subject, or does not fit its schema.",
            "Send records that fit a version of the subject that the message names."),
        new(ErrorCode.UnknownTopicOrPartition, "UNKNOWN_TOPIC_OR_PARTITION", CanonicalStatus.NotFound, false, ExitCode.NotFound,
            "There is no such topic or partition.",
            "Create it, or refresh the metadata."),
        new(ErrorCode.TopicAlreadyExists, "TOPIC_ALREADY_EXISTS", CanonicalStatus.AlreadyExists, false, ExitCode.Conflict,
            "A topic of this name exists.",
            "Use it, or choose another name."),
        new(ErrorCode.TopicCollision, "TOPIC_COLLISION", CanonicalStatus.AlreadyExists, false, ExitCode.Conflict,
            "The name equals an existing one when \".\" and \"_\" are treated as the same character.",
            "Choose another name."),
        new(ErrorCode.OffsetOutOfRange, "OFFSET_OUT_OF_RANGE", CanonicalStatus.OutOfRange, false, ExitCode.Conflict,
            "The offset is before the log start (deleted) or after the log end.",
            "Restart from the start or end offset in the metadata of the error."),
        new(ErrorCode.PartitionQuarantined, "PARTITION_QUARANTINED", CanonicalStatus.DataLoss, false, ExitCode.Corruption,
            "Damage was found in the partition; it serves nothing until that is repaired.",
            "Run `logbroker storage verify` on the data directory and follow docs/operations/damaged-data.md."),
        new(ErrorCode.NotLeader, "NOT_LEADER", CanonicalStatus.FailedPrecondition, true, ExitCode.Unavailable,
            "This node does not lead the partition; nothing was written.",
            "Refresh the metadata and send to the leader named in the error."),
        new(ErrorCode.FencedEpoch, "FENCED_EPOCH", CanonicalStatus.FailedPrecondition, true, ExitCode.Unavailable,
            "The request was made for an older leader epoch.",
            "Refresh the metadata."),
        new(ErrorCode.UnknownEpoch, "UNKNOWN_EPOCH", CanonicalStatus.Unavailable, true, ExitCode.Unavailable,
            "The request carries a newer leader epoch than this node knows.",
            "Retry after a short wait."),
        new(ErrorCode.OffsetNotAvailable, "OFFSET_NOT_AVAILABLE", CanonicalStatus.Unavailable, true, ExitCode.Unavailable,
            "A new leader does not know its high watermark yet.",
            "Retry after a short wait."),
        new(ErrorCode.OutOfOrderSequence, "OUT_OF_ORDER_SEQUENCE", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The sequence of an idempotent batch is not the next one; nothing was written.",
            "Fatal to this producer epoch: batches in between are missing. Take a new producer epoch."),
        new(ErrorCode.DuplicateSequence, "DUPLICATE_SEQUENCE", CanonicalStatus.AlreadyExists, false, ExitCode.Conflict,
            "The batch was written long ago; its offset is no longer known. Nothing was written again.",
            "Treat it as written."),
        new(ErrorCode.SequenceReuse, "SEQUENCE_REUSE", CanonicalStatus.InvalidArgument, false, ExitCode.Conflict,
            "Another batch was written with the same sequence numbers.",
            "Fix the client: sequence numbers must not be reused."),
        new(ErrorCode.ProducerFenced, "PRODUCER_FENCED", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "A newer epoch of this producer id exists.",
            "Stop this producer. Unless another one took its place, start a new one."),
        new(ErrorCode.UnknownProducer, "UNKNOWN_PRODUCER", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The partition has no state for this producer id, and the batch does not begin at sequence 0.",
            "Take a new producer epoch and start at sequence 0."),
        new(ErrorCode.EarlierBatchFailed, "EARLIER_BATCH_FAILED", CanonicalStatus.Aborted, true, ExitCode.Conflict,
            "An earlier batch of this producer and partition was refused, so this one was not written.",
            "Resend from the refused batch on, in order."),
        new(ErrorCode.OffsetMismatch, "OFFSET_MISMATCH", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The partition's next offset is not the one the batch was to be written at; nothing was written.",
            "Read what was written since, and retry if the write still applies."),
        new(ErrorCode.KeyVersionMismatch, "KEY_VERSION_MISMATCH", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The newest record of the key is not the one that the batch was to replace; nothing was written.",
            "Read the key again, and retry if the write still applies."),
        new(ErrorCode.Busy, "BUSY", CanonicalStatus.ResourceExhausted, true, ExitCode.Unavailable,
            "A queue of the broker is full, or too few replicas are available for min.insync.replicas; nothing was written.",
            "Retry after the time in RetryInfo."),
        new(ErrorCode.DiskFull, "DISK_FULL", CanonicalStatus.ResourceExhausted, true, ExitCode.Unavailable,
            "The disk has no free space beyond the headroom; nothing was written. Reads and retention continue.",
            "Free space or shorten retention; the broker resumes automatically. Retry later."),
        new(ErrorCode.ShuttingDown, "SHUTTING_DOWN", CanonicalStatus.Unavailable, true, ExitCode.Unavailable,
            "The node is stopping; nothing was written.",
            "Retry with another node, or later."),
        new(ErrorCode.Timeout, "TIMEOUT", CanonicalStatus.DeadlineExceeded, true, ExitCode.Timeout,
            "The request could not be started in time; nothing was written.",
            "Retry."),
        new(ErrorCode.OutcomeUnknown, "OUTCOME_UNKNOWN", CanonicalStatus.DeadlineExceeded, true, ExitCode.Timeout,
            "The batch was appended but not acknowledged in time, or leadership was lost: it may or may not survive.",
            "Retry with the same producer id and sequence: an idempotent retry cannot duplicate. "
                + "Without idempotence check before you resend."),
        new(ErrorCode.Internal, "INTERNAL", CanonicalStatus.Internal, false, ExitCode.Unexpected,
            "A bug or an unforeseen condition in the broker; see the broker's log for details.",
            "Report it."),
        new(ErrorCode.InvalidGroupId, "INVALID_GROUP_ID", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A group id is empty or too long.",
            "Choose another id."),
        new(ErrorCode.UnknownGroup, "UNKNOWN_GROUP", CanonicalStatus.NotFound, false, ExitCode.NotFound,
            "There is no such group.",
            "Check the name, and that something was committed or has joined."),
        new(ErrorCode.UnknownMember, "UNKNOWN_MEMBER", CanonicalStatus.FailedPrecondition, true, ExitCode.Conflict,
            "The group has no such member: its session ended, or it left.",
            "Release all partitions and rejoin the group."),
        new(ErrorCode.FencedMemberEpoch, "FENCED_MEMBER_EPOCH", CanonicalStatus.FailedPrecondition, true, ExitCode.Conflict,
            "The member's epoch is not the one the group knows: the member was replaced or its epoch is outdated.",
            "Release all partitions and rejoin the group."),
        new(ErrorCode.StaleMemberEpoch, "STALE_MEMBER_EPOCH", CanonicalStatus.FailedPrecondition, true, ExitCode.Conflict,
            "The commit was made in an older epoch of the member; nothing was stored.",
            "Commit again with the epoch of the last assignment, if the partition is still held."),
        new(ErrorCode.UnreleasedInstanceId, "UNRELEASED_INSTANCE_ID", CanonicalStatus.AlreadyExists, false, ExitCode.Conflict,
            "Another member with this instance id is alive; the one that was started last keeps the id.",
            "Give each member an instance id of its own, and start it again."),
        new(ErrorCode.InvalidSessionTimeout, "INVALID_SESSION_TIMEOUT", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A session or rebalance timeout is out of its range.",
            "Choose a value in the range."),
        new(ErrorCode.GroupFull, "GROUP_FULL", CanonicalStatus.ResourceExhausted, true, ExitCode.Conflict,
            "The group has as many members as it may have.",
            "Use fewer members, or raise the limit."),
        new(ErrorCode.OffsetMetadataTooLarge, "OFFSET_METADATA_TOO_LARGE", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "The metadata of a committed offset is too long; nothing was stored for it.",
            "Shorten it."),
        new(ErrorCode.NotAssigned, "NOT_ASSIGNED", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The member does not hold the partition; nothing was stored for it.",
            "Commit only assigned partitions."),
        new(ErrorCode.GroupNotEmpty, "GROUP_NOT_EMPTY", CanonicalStatus.FailedPrecondition, true, ExitCode.Conflict,
            "The group has members; nothing was changed.",
            "Stop the members that the error names, then try again."),
        new(ErrorCode.NotCoordinator, "NOT_COORDINATOR", CanonicalStatus.FailedPrecondition, true, ExitCode.Unavailable,
            "This node does not coordinate the group; nothing was changed.",
            "Look up the coordinator and send the request there."),
        new(ErrorCode.CoordinatorLoading, "COORDINATOR_LOADING", CanonicalStatus.Unavailable, true, ExitCode.Unavailable,
            "The coordinator has just taken over and is reading the group's records.",
            "Retry after a short wait."),
        new(ErrorCode.InvalidSubscription, "INVALID_SUBSCRIPTION", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A subscription names no topic, too many, or has a regular expression that is too long or not allowed.",
            "Correct the subscription."),
        new(ErrorCode.NotATable, "NOT_A_TABLE", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The topic is not compacted, so it cannot be read by key.",
            "Use a topic with cleanup.policy=compact."),
        new(ErrorCode.Unauthenticated, "UNAUTHENTICATED", CanonicalStatus.Unauthenticated, false, ExitCode.Auth,
            "The caller has no credentials, or the broker does not accept them.",
            "Use a valid client certificate, password or token. The broker's log has the reason."),
        new(ErrorCode.NotAuthorized, "NOT_AUTHORIZED", CanonicalStatus.PermissionDenied, false, ExitCode.Auth,
            "No ACL allows the operation, or one denies it; nothing was changed.",
            "Ask an administrator for the permission that the error names."),
        new(ErrorCode.UnknownUser, "UNKNOWN_USER", CanonicalStatus.NotFound, false, ExitCode.NotFound,
            "No user of this name has a password.",
            "Check the name."),
        new(ErrorCode.NodeHasReplicas, "NODE_HAS_REPLICAS", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The node still has replicas, so it was not removed.",
            "Move its replicas to other nodes, or replace it with a new node."),
        new(ErrorCode.InvalidTransactionState, "INVALID_TRANSACTION_STATE", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The request does not fit the state of the transaction; nothing was changed.",
            "Abort the transaction and begin a new one."),
        new(ErrorCode.InvalidTransactionTimeout, "INVALID_TRANSACTION_TIMEOUT", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A transaction timeout is out of its range.",
            "Choose a value in the range."),
        new(ErrorCode.InvalidProducerIdMapping, "INVALID_PRODUCER_ID_MAPPING", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The transactional id has expired, or has another producer id; nothing was changed.",
            "Create a new transactional producer."),
        new(ErrorCode.ConcurrentTransactions, "CONCURRENT_TRANSACTIONS", CanonicalStatus.Unavailable, true, ExitCode.Unavailable,
            "The previous transaction has not ended in all its partitions yet.",
            "Retry. If it persists, look for a partition without a leader."),
        new(ErrorCode.UnknownTransactionalId, "UNKNOWN_TRANSACTIONAL_ID", CanonicalStatus.NotFound, false, ExitCode.NotFound,
            "There is no such transactional id.",
            "Check the name. An idle id expires after 7 days."),
        new(ErrorCode.UnknownQueue, "UNKNOWN_QUEUE", CanonicalStatus.NotFound, false, ExitCode.NotFound,
            "There is no such queue, or it does not read this topic.",
            "Check the name, or create the queue."),
        new(ErrorCode.QueueAlreadyExists, "QUEUE_ALREADY_EXISTS", CanonicalStatus.AlreadyExists, false, ExitCode.Conflict,
            "A queue of this name exists.",
            "Use it, or choose another name."),
        new(ErrorCode.MirrorTopic, "MIRROR_TOPIC", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The topic is a mirror of another cluster's topic, and refuses producers; nothing was written.",
            "Write to the source, or promote the topic."),
        new(ErrorCode.NotAMirror, "NOT_A_MIRROR", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The topic is not a mirror of the named source, for example because it was promoted; nothing was changed.",
            "Stop mirroring this topic."),
        new(ErrorCode.UnknownSubject, "UNKNOWN_SUBJECT", CanonicalStatus.NotFound, false, ExitCode.NotFound,
            "The schema registry has no such subject, or it is soft-deleted.",
            "Check the name, or register a schema."),
        new(ErrorCode.UnknownSchemaVersion, "UNKNOWN_SCHEMA_VERSION", CanonicalStatus.NotFound, false, ExitCode.NotFound,
            "The subject has no such version, or it is soft-deleted.",
            "List the subject's versions."),
        new(ErrorCode.UnknownSchema, "UNKNOWN_SCHEMA", CanonicalStatus.NotFound, false, ExitCode.NotFound,
            "No schema has this id or guid, or the subject has no version with this schema.",
            "Register the schema, or import it from the registry that gave the id."),
        new(ErrorCode.InvalidSchema, "INVALID_SCHEMA", CanonicalStatus.InvalidArgument, false, ExitCode.Usage,
            "A schema cannot be parsed, or one of its references does not exist.",
            "Correct the schema, and register its references first."),
        new(ErrorCode.IncompatibleSchema, "INCOMPATIBLE_SCHEMA", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The schema breaks the subject's compatibility level; nothing was changed.",
            "Make the changes that the message names, or use another subject or level."),
        new(ErrorCode.SchemaConflict, "SCHEMA_CONFLICT", CanonicalStatus.AlreadyExists, false, ExitCode.Conflict,
            "The id, guid or version of an imported schema already has another schema; nothing was changed.",
            "Import into a registry that has not given these numbers."),
        new(ErrorCode.SchemaReferenced, "SCHEMA_REFERENCED", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "Another schema refers to the version, so it was not deleted.",
            "Delete the schema that the message names first."),
        new(ErrorCode.SchemaNotSoftDeleted, "SCHEMA_NOT_SOFT_DELETED", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "Only soft-deleted versions can be deleted permanently; nothing was changed.",
            "Soft-delete them first."),
        new(ErrorCode.WrongSchemaMode, "WRONG_SCHEMA_MODE", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The mode of the subject or the registry does not allow the change; nothing was changed.",
            "Set the mode that the message names."),
        new(ErrorCode.PolicyViolation, "POLICY_VIOLATION", CanonicalStatus.FailedPrecondition, false, ExitCode.Conflict,
            "The change would break a limit for a prefix of topic names; nothing was changed.",
            "Stay within the limit that the message names, or have an operator change it."),
        new(ErrorCode.PrefixFull, "PREFIX_FULL", CanonicalStatus.ResourceExhausted, true, ExitCode.Unavailable,
            "The topics with a prefix store more bytes than its limit; nothing was written. Reads and retention continue.",
            "Delete records, shorten retention or raise the limit; the broker resumes automatically. Retry later."),
    ];

    // Plain dictionaries with int and string keys are precompiled in .NET, so a process's first error does not wait for the JIT.
    private static readonly Dictionary<int, ErrorCatalogueEntry> ByCode = Entries.ToDictionary(e => (int)e.Code);

    private static readonly Dictionary<string, ErrorCatalogueEntry> ByReason = Entries.ToDictionary(e => e.Reason);

    /// <summary>The entry of a code.</summary>
    public static ErrorCatalogueEntry Get(ErrorCode code) => ByCode[(int)code];

    /// <summary>The entry of a reason on the wire, or null when a newer broker sent one that this version does not know.</summary>
    public static ErrorCatalogueEntry? Find(string reason) => ByReason.GetValueOrDefault(reason);
}
