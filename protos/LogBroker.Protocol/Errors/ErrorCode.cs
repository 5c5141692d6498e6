namespace LogBroker.Protocol;

/// <summary>
/// Every outcome that is not success. Numbers equal those of <c>logbroker.v1.ErrorReason</c>; causes, client actions and mappings
/// stand in <see cref="ErrorCatalogue"/>.
/// </summary>
public enum ErrorCode
{
    /// <summary>No error; never in an error response.</summary>
    None = 0,

    /// <summary>A field is missing, unknown or out of its range.</summary>
    InvalidArgument = 1,

    /// <summary>A topic name is empty, too long, "." or "..", or has a character outside [a-zA-Z0-9._-].</summary>
    InvalidTopic = 2,

    /// <summary>The number of partitions, or a partition index, is out of its range.</summary>
    InvalidPartitions = 3,

    /// <summary>The replication factor is below 1 or above the number of nodes.</summary>
    InvalidReplicationFactor = 4,

    /// <summary>One or more configuration entries are unknown or out of range; the message lists all of them.</summary>
    InvalidConfig = 5,

    /// <summary>A batch carries a timestamp outside the accepted window, or claims LogAppendTime.</summary>
    InvalidTimestamp = 6,

    /// <summary>The acks value is not one of the defined ones.</summary>
    InvalidRequiredAcks = 7,

    /// <summary>A produce batch has no records.</summary>
    EmptyBatch = 8,

    /// <summary>A batch is larger than max.message.bytes of the topic, or decompresses beyond the limit.</summary>
    RecordTooLarge = 9,

    /// <summary>A batch does not parse or its checksum is wrong; nothing was written.</summary>
    CorruptBatch = 10,

    /// <summary>The batch names a codec that this broker does not accept.</summary>
    UnsupportedCompression = 11,

    /// <summary>The broker lacks the call, or does not support the format version of the batch or request.</summary>
    UnsupportedVersion = 12,

    /// <summary>A client tried to write to or change a topic that belongs to the broker.</summary>
    InternalTopic = 13,

    /// <summary>The request exceeds a per-request limit; nothing was done.</summary>
    LimitExceeded = 14,

    /// <summary>A record without a key was sent to a compacted topic; nothing was written.</summary>
    RecordWithoutKey = 15,

    /// <summary>A record does not fit the schema that its topic enforces; nothing was written.</summary>
    InvalidRecord = 16,

    /// <summary>There is no such topic or partition.</summary>
    UnknownTopicOrPartition = 20,

    /// <summary>A topic of this name exists.</summary>
    TopicAlreadyExists = 21,

    /// <summary>The name equals an existing one when "." and "_" are treated as the same character.</summary>
    TopicCollision = 22,

    /// <summary>The offset is before the log start (deleted) or after the log end.</summary>
    OffsetOutOfRange = 23,

    /// <summary>Damage was found in the partition; it serves nothing until that is repaired.</summary>
    PartitionQuarantined = 24,

    /// <summary>This node does not lead the partition; nothing was written.</summary>
    NotLeader = 30,

    /// <summary>The request was made for an older leader epoch.</summary>
    FencedEpoch = 31,

    /// <summary>The request carries a newer leader epoch than this node knows.</summary>
    UnknownEpoch = 32,

    /// <summary>A new leader does not know its high watermark yet.</summary>
    OffsetNotAvailable = 33,

    /// <summary>The sequence of an idempotent batch is not the next one; nothing was written.</summary>
    OutOfOrderSequence = 40,

    /// <summary>The batch was written long ago; its offset is no longer known. Nothing was written again.</summary>
    DuplicateSequence = 41,

    /// <summary>Another batch was written with the same sequence numbers.</summary>
    SequenceReuse = 42,

    /// <summary>A newer epoch of this producer id exists.</summary>
    ProducerFenced = 43,

    /// <summary>The partition has no state for this producer id, and the batch does not begin at sequence 0.</summary>
    UnknownProducer = 44,

    /// <summary>An earlier batch of this producer and partition was refused, so this one was not written.</summary>
    EarlierBatchFailed = 45,

    /// <summary>The partition's next offset is not the one the batch was to be written at; nothing was written.</summary>
    OffsetMismatch = 46,

    /// <summary>The newest record of the key is not the one that the batch was to replace; nothing was written.</summary>
    KeyVersionMismatch = 47,

    /// <summary>A queue of the broker is full; nothing was written.</summary>
    Busy = 50,

    /// <summary>The disk has no free space beyond the headroom; nothing was written. Reads and retention continue.</summary>
    DiskFull = 51,

    /// <summary>The node is stopping; nothing was written.</summary>
    ShuttingDown = 52,

    /// <summary>The request could not be started in time; nothing was written.</summary>
    Timeout = 53,

    /// <summary>The batch was appended but not acknowledged in time, or leadership was lost: it may or may not survive.</summary>
    OutcomeUnknown = 54,

    /// <summary>A bug or an unforeseen condition in the broker; see the broker's log for details.</summary>
    Internal = 55,

    /// <summary>A group id is empty, too long, or has control characters.</summary>
    InvalidGroupId = 60,

    /// <summary>There is no such group.</summary>
    UnknownGroup = 61,

    /// <summary>The group has no such member: its session ended, or it left.</summary>
    UnknownMember = 62,

    /// <summary>The member's epoch is not the one the group knows: the member was replaced or its epoch is outdated.</summary>
    FencedMemberEpoch = 63,

    /// <summary>The commit was made in an older epoch of the member; nothing was stored.</summary>
    StaleMemberEpoch = 64,

    /// <summary>Another member with this instance id is alive.</summary>
    UnreleasedInstanceId = 65,

    /// <summary>A session or rebalance timeout is out of its range.</summary>
    InvalidSessionTimeout = 66,

    /// <summary>The group has as many members as it may have.</summary>
    GroupFull = 67,

    /// <summary>The metadata of a committed offset is too long; nothing was stored for it.</summary>
    OffsetMetadataTooLarge = 68,

    /// <summary>The member does not hold the partition; nothing was stored for it.</summary>
    NotAssigned = 69,

    /// <summary>The group has members; nothing was changed.</summary>
    GroupNotEmpty = 70,

    /// <summary>This node does not coordinate the group; nothing was changed.</summary>
    NotCoordinator = 71,

    /// <summary>The coordinator has just taken over and is reading the group's records.</summary>
    CoordinatorLoading = 72,

    /// <summary>A subscription names no topic, too many, or has a regular expression that is too long or not allowed.</summary>
    InvalidSubscription = 73,

    /// <summary>The topic is not compacted, so it cannot be read by key.</summary>
    NotATable = 80,

    /// <summary>The caller has no credentials, or the broker does not accept them.</summary>
    Unauthenticated = 90,

    /// <summary>No ACL allows the operation, or one denies it; nothing was changed.</summary>
    NotAuthorized = 91,

    /// <summary>No user of this name has a password.</summary>
    UnknownUser = 92,

    /// <summary>The node still has replicas, so it was not removed.</summary>
    NodeHasReplicas = 100,

    /// <summary>The request does not fit the state of the transaction; nothing was changed.</summary>
    InvalidTransactionState = 110,

    /// <summary>A transaction timeout is out of its range.</summary>
    InvalidTransactionTimeout = 111,

    /// <summary>The transactional id has expired, or has another producer id; nothing was changed.</summary>
    InvalidProducerIdMapping = 112,

    /// <summary>The previous transaction has not ended in all its partitions yet.</summary>
    ConcurrentTransactions = 113,

    /// <summary>There is no such transactional id.</summary>
    UnknownTransactionalId = 114,

    /// <summary>There is no such queue, or it does not read this topic.</summary>
    UnknownQueue = 120,

    /// <summary>A queue of this name exists.</summary>
    QueueAlreadyExists = 121,

    /// <summary>The topic is a mirror of another cluster's topic, and refuses producers.</summary>
    MirrorTopic = 130,

    /// <summary>The topic is not a mirror of the named source.</summary>
    NotAMirror = 131,

    /// <summary>The schema registry has no such subject, or it is soft-deleted.</summary>
    UnknownSubject = 140,

    /// <summary>The subject has no such version, or it is soft-deleted.</summary>
    UnknownSchemaVersion = 141,

    /// <summary>No schema has this id or guid, or the subject has no version with this schema.</summary>
    UnknownSchema = 142,

    /// <summary>A schema cannot be parsed, or one of its references does not exist.</summary>
    InvalidSchema = 143,

    /// <summary>The schema breaks the subject's compatibility level; nothing was changed.</summary>
    IncompatibleSchema = 144,

    /// <summary>The id, guid or version of an imported schema already has another schema; nothing was changed.</summary>
    SchemaConflict = 145,

    /// <summary>Another schema refers to the version, so it was not deleted.</summary>
    SchemaReferenced = 146,

    /// <summary>Only soft-deleted versions can be deleted permanently; nothing was changed.</summary>
    SchemaNotSoftDeleted = 147,

    /// <summary>The mode of the subject or the registry does not allow the change; nothing was changed.</summary>
    WrongSchemaMode = 148,

    /// <summary>The change would break a limit for a prefix of topic names; nothing was changed.</summary>
    PolicyViolation = 160,

    /// <summary>The topics with a prefix store more bytes than its limit; nothing was written. Reads and retention continue.</summary>
    PrefixFull = 161,
}
