namespace LogBroker.Kafka;

/// <summary>Kafka's error codes, and whether its Java client repeats the request unchanged.</summary>
public enum KafkaError : short
{
    /// <summary>No error.</summary>
    None = 0,

    /// <summary>OFFSET_OUT_OF_RANGE. Not retriable.</summary>
    OffsetOutOfRange = 1,

    /// <summary>CORRUPT_MESSAGE. Clients try again.</summary>
    CorruptMessage = 2,

    /// <summary>UNKNOWN_TOPIC_OR_PARTITION. Clients ask for new metadata and try again.</summary>
    UnknownTopicOrPartition = 3,

    /// <summary>INVALID_FETCH_SIZE. Not retriable.</summary>
    InvalidFetchSize = 4,

    /// <summary>LEADER_NOT_AVAILABLE. Clients ask for new metadata and try again.</summary>
    LeaderNotAvailable = 5,

    /// <summary>NOT_LEADER_OR_FOLLOWER. Clients ask for new metadata and try again.</summary>
    NotLeaderOrFollower = 6,

    /// <summary>REQUEST_TIMED_OUT. Clients try again.</summary>
    RequestTimedOut = 7,

    /// <summary>BROKER_NOT_AVAILABLE. Not retriable.</summary>
    BrokerNotAvailable = 8,

    /// <summary>REPLICA_NOT_AVAILABLE. Clients ask for new metadata and try again.</summary>
    ReplicaNotAvailable = 9,

    /// <summary>MESSAGE_TOO_LARGE. Not retriable.</summary>
    MessageTooLarge = 10,

    /// <summary>STALE_CONTROLLER_EPOCH. Not retriable.</summary>
    StaleControllerEpoch = 11,

    /// <summary>OFFSET_METADATA_TOO_LARGE. Not retriable.</summary>
    OffsetMetadataTooLarge = 12,

    /// <summary>NETWORK_EXCEPTION. Clients ask for new metadata and try again.</summary>
    NetworkException = 13,

    /// <summary>COORDINATOR_LOAD_IN_PROGRESS. Clients try again.</summary>
    CoordinatorLoadInProgress = 14,

    /// <summary>COORDINATOR_NOT_AVAILABLE. Clients ask for new metadata and try again.</summary>
    CoordinatorNotAvailable = 15,

    /// <summary>NOT_COORDINATOR. Clients ask for new metadata and try again.</summary>
    NotCoordinator = 16,

    /// <summary>INVALID_TOPIC_EXCEPTION. Not retriable.</summary>
    InvalidTopicException = 17,

    /// <summary>RECORD_LIST_TOO_LARGE. Not retriable.</summary>
    RecordListTooLarge = 18,

    /// <summary>NOT_ENOUGH_REPLICAS. Clients try again.</summary>
    NotEnoughReplicas = 19,

    /// <summary>NOT_ENOUGH_REPLICAS_AFTER_APPEND. Clients try again.</summary>
    NotEnoughReplicasAfterAppend = 20,

    /// <summary>INVALID_REQUIRED_ACKS. Not retriable.</summary>
    InvalidRequiredAcks = 21,

    /// <summary>ILLEGAL_GENERATION. Not retriable.</summary>
    IllegalGeneration = 22,

    /// <summary>INCONSISTENT_GROUP_PROTOCOL. Not retriable.</summary>
    InconsistentGroupProtocol = 23,

    /// <summary>INVALID_GROUP_ID. Not retriable.</summary>
    InvalidGroupId = 24,

    /// <summary>UNKNOWN_MEMBER_ID. Not retriable.</summary>
    UnknownMemberId = 25,

    /// <summary>INVALID_SESSION_TIMEOUT. Not retriable.</summary>
    InvalidSessionTimeout = 26,

    /// <summary>REBALANCE_IN_PROGRESS. Not retriable.</summary>
    RebalanceInProgress = 27,

    /// <summary>INVALID_COMMIT_OFFSET_SIZE. Not retriable.</summary>
    InvalidCommitOffsetSize = 28,

    /// <summary>TOPIC_AUTHORIZATION_FAILED. Not retriable.</summary>
    TopicAuthorizationFailed = 29,

    /// <summary>GROUP_AUTHORIZATION_FAILED. Not retriable.</summary>
    GroupAuthorizationFailed = 30,

    /// <summary>CLUSTER_AUTHORIZATION_FAILED. Not retriable.</summary>
    ClusterAuthorizationFailed = 31,

    /// <summary>INVALID_TIMESTAMP. Not retriable.</summary>
    InvalidTimestamp = 32,

    /// <summary>UNSUPPORTED_SASL_MECHANISM. Not retriable.</summary>
    UnsupportedSaslMechanism = 33,

    /// <summary>ILLEGAL_SASL_STATE. Not retriable.</summary>
    IllegalSaslState = 34,

    /// <summary>UNSUPPORTED_VERSION. Not retriable.</summary>
    UnsupportedVersion = 35,

    /// <summary>TOPIC_ALREADY_EXISTS. Not retriable.</summary>
    TopicAlreadyExists = 36,

    /// <summary>INVALID_PARTITIONS. Not retriable.</summary>
    InvalidPartitions = 37,

    /// <summary>INVALID_REPLICATION_FACTOR. Not retriable.</summary>
    InvalidReplicationFactor = 38,

    /// <summary>INVALID_REPLICA_ASSIGNMENT. Not retriable.</summary>
    InvalidReplicaAssignment = 39,

    /// <summary>INVALID_CONFIG. Not retriable.</summary>
    InvalidConfig = 40,

    /// <summary>NOT_CONTROLLER. Clients try again.</summary>
    NotController = 41,

    /// <summary>INVALID_REQUEST. Not retriable.</summary>
    InvalidRequest = 42,

    /// <summary>UNSUPPORTED_FOR_MESSAGE_FORMAT. Not retriable.</summary>
    UnsupportedForMessageFormat = 43,

    /// <summary>POLICY_VIOLATION. Not retriable.</summary>
    PolicyViolation = 44,

    /// <summary>OUT_OF_ORDER_SEQUENCE_NUMBER. Not retriable.</summary>
    OutOfOrderSequenceNumber = 45,

    /// <summary>DUPLICATE_SEQUENCE_NUMBER. Not retriable.</summary>
    DuplicateSequenceNumber = 46,

    /// <summary>INVALID_PRODUCER_EPOCH. Not retriable.</summary>
    InvalidProducerEpoch = 47,

    /// <summary>INVALID_TXN_STATE. Not retriable.</summary>
    InvalidTxnState = 48,

    /// <summary>INVALID_PRODUCER_ID_MAPPING. Not retriable.</summary>
    InvalidProducerIdMapping = 49,

    /// <summary>INVALID_TRANSACTION_TIMEOUT. Not retriable.</summary>
    InvalidTransactionTimeout = 50,

    /// <summary>CONCURRENT_TRANSACTIONS. Clients try again.</summary>
    ConcurrentTransactions = 51,

    /// <summary>TRANSACTION_COORDINATOR_FENCED. Not retriable.</summary>
    TransactionCoordinatorFenced = 52,

    /// <summary>TRANSACTIONAL_ID_AUTHORIZATION_FAILED. Not retriable.</summary>
    TransactionalIdAuthorizationFailed = 53,

    /// <summary>SECURITY_DISABLED. Not retriable.</summary>
    SecurityDisabled = 54,

    /// <summary>OPERATION_NOT_ATTEMPTED. Not retriable.</summary>
    OperationNotAttempted = 55,

    /// <summary>KAFKA_STORAGE_ERROR. Clients ask for new metadata and try again.</summary>
    KafkaStorageError = 56,

    /// <summary>LOG_DIR_NOT_FOUND. Not retriable.</summary>
    LogDirNotFound = 57,

    /// <summary>SASL_AUTHENTICATION_FAILED. Not retriable.</summary>
    SaslAuthenticationFailed = 58,

    /// <summary>UNKNOWN_PRODUCER_ID. Not retriable.</summary>
    UnknownProducerId = 59,

    /// <summary>REASSIGNMENT_IN_PROGRESS. Not retriable.</summary>
    ReassignmentInProgress = 60,

    /// <summary>DELEGATION_TOKEN_AUTH_DISABLED. Not retriable.</summary>
    DelegationTokenAuthDisabled = 61,

    /// <summary>DELEGATION_TOKEN_NOT_FOUND. Not retriable.</summary>
    DelegationTokenNotFound = 62,

    /// <summary>DELEGATION_TOKEN_OWNER_MISMATCH. Not retriable.</summary>
    DelegationTokenOwnerMismatch = 63,

    /// <summary>DELEGATION_TOKEN_REQUEST_NOT_ALLOWED. Not retriable.</summary>
    DelegationTokenRequestNotAllowed = 64,

    /// <summary>DELEGATION_TOKEN_AUTHORIZATION_FAILED. Not retriable.</summary>
    DelegationTokenAuthorizationFailed = 65,

    /// <summary>DELEGATION_TOKEN_EXPIRED. Not retriable.</summary>
    DelegationTokenExpired = 66,

    /// <summary>INVALID_PRINCIPAL_TYPE. Not retriable.</summary>
    InvalidPrincipalType = 67,

    /// <summary>NON_EMPTY_GROUP. Not retriable.</summary>
    NonEmptyGroup = 68,

    /// <summary>GROUP_ID_NOT_FOUND. Not retriable.</summary>
    GroupIdNotFound = 69,

    /// <summary>FETCH_SESSION_ID_NOT_FOUND. Clients try again.</summary>
    FetchSessionIdNotFound = 70,

    /// <summary>INVALID_FETCH_SESSION_EPOCH. Clients try again.</summary>
    InvalidFetchSessionEpoch = 71,

    /// <summary>LISTENER_NOT_FOUND. Clients ask for new metadata and try again.</summary>
    ListenerNotFound = 72,

    /// <summary>TOPIC_DELETION_DISABLED. Not retriable.</summary>
    TopicDeletionDisabled = 73,

    /// <summary>FENCED_LEADER_EPOCH. Clients ask for new metadata and try again.</summary>
    FencedLeaderEpoch = 74,

    /// <summary>UNKNOWN_LEADER_EPOCH. Clients try again.</summary>
    UnknownLeaderEpoch = 75,

    /// <summary>UNSUPPORTED_COMPRESSION_TYPE. Not retriable.</summary>
    UnsupportedCompressionType = 76,

    /// <summary>STALE_BROKER_EPOCH. Not retriable.</summary>
    StaleBrokerEpoch = 77,

    /// <summary>OFFSET_NOT_AVAILABLE. Clients try again.</summary>
    OffsetNotAvailable = 78,

    /// <summary>MEMBER_ID_REQUIRED. Not retriable.</summary>
    MemberIdRequired = 79,

    /// <summary>PREFERRED_LEADER_NOT_AVAILABLE. Clients ask for new metadata and try again.</summary>
    PreferredLeaderNotAvailable = 80,

    /// <summary>GROUP_MAX_SIZE_REACHED. Not retriable.</summary>
    GroupMaxSizeReached = 81,

    /// <summary>FENCED_INSTANCE_ID. Not retriable.</summary>
    FencedInstanceId = 82,

    /// <summary>ELIGIBLE_LEADERS_NOT_AVAILABLE. Clients ask for new metadata and try again.</summary>
    EligibleLeadersNotAvailable = 83,

    /// <summary>ELECTION_NOT_NEEDED. Clients ask for new metadata and try again.</summary>
    ElectionNotNeeded = 84,

    /// <summary>NO_REASSIGNMENT_IN_PROGRESS. Not retriable.</summary>
    NoReassignmentInProgress = 85,

    /// <summary>GROUP_SUBSCRIBED_TO_TOPIC. Not retriable.</summary>
    GroupSubscribedToTopic = 86,

    /// <summary>INVALID_RECORD. Not retriable.</summary>
    InvalidRecord = 87,

    /// <summary>UNSTABLE_OFFSET_COMMIT. Clients try again.</summary>
    UnstableOffsetCommit = 88,

    /// <summary>THROTTLING_QUOTA_EXCEEDED. Clients try again.</summary>
    ThrottlingQuotaExceeded = 89,

    /// <summary>PRODUCER_FENCED. Not retriable.</summary>
    ProducerFenced = 90,

    /// <summary>RESOURCE_NOT_FOUND. Not retriable.</summary>
    ResourceNotFound = 91,

    /// <summary>DUPLICATE_RESOURCE. Not retriable.</summary>
    DuplicateResource = 92,

    /// <summary>UNACCEPTABLE_CREDENTIAL. Not retriable.</summary>
    UnacceptableCredential = 93,

    /// <summary>INCONSISTENT_VOTER_SET. Not retriable.</summary>
    InconsistentVoterSet = 94,

    /// <summary>INVALID_UPDATE_VERSION. Not retriable.</summary>
    InvalidUpdateVersion = 95,

    /// <summary>FEATURE_UPDATE_FAILED. Not retriable.</summary>
    FeatureUpdateFailed = 96,

    /// <summary>PRINCIPAL_DESERIALIZATION_FAILURE. Not retriable.</summary>
    PrincipalDeserializationFailure = 97,

    /// <summary>SNAPSHOT_NOT_FOUND. Not retriable.</summary>
    SnapshotNotFound = 98,

    /// <summary>POSITION_OUT_OF_RANGE. Not retriable.</summary>
    PositionOutOfRange = 99,

    /// <summary>UNKNOWN_TOPIC_ID. Clients ask for new metadata and try again.</summary>
    UnknownTopicId = 100,

    /// <summary>DUPLICATE_BROKER_REGISTRATION. Not retriable.</summary>
    DuplicateBrokerRegistration = 101,

    /// <summary>BROKER_ID_NOT_REGISTERED. Not retriable.</summary>
    BrokerIdNotRegistered = 102,

    /// <summary>INCONSISTENT_TOPIC_ID. Clients ask for new metadata and try again.</summary>
    InconsistentTopicId = 103,

    /// <summary>INCONSISTENT_CLUSTER_ID. Not retriable.</summary>
    InconsistentClusterId = 104,

    /// <summary>TRANSACTIONAL_ID_NOT_FOUND. Not retriable.</summary>
    TransactionalIdNotFound = 105,

    /// <summary>FETCH_SESSION_TOPIC_ID_ERROR. Clients try again.</summary>
    FetchSessionTopicIdError = 106,

    /// <summary>INELIGIBLE_REPLICA. Not retriable.</summary>
    IneligibleReplica = 107,

    /// <summary>NEW_LEADER_ELECTED. Not retriable.</summary>
    NewLeaderElected = 108,

    /// <summary>OFFSET_MOVED_TO_TIERED_STORAGE. Not retriable.</summary>
    OffsetMovedToTieredStorage = 109,

    /// <summary>FENCED_MEMBER_EPOCH. Not retriable.</summary>
    FencedMemberEpoch = 110,

    /// <summary>UNRELEASED_INSTANCE_ID. Not retriable.</summary>
    UnreleasedInstanceId = 111,

    /// <summary>UNSUPPORTED_ASSIGNOR. Not retriable.</summary>
    UnsupportedAssignor = 112,

    /// <summary>STALE_MEMBER_EPOCH. Not retriable.</summary>
    StaleMemberEpoch = 113,

    /// <summary>MISMATCHED_ENDPOINT_TYPE. Not retriable.</summary>
    MismatchedEndpointType = 114,

    /// <summary>UNSUPPORTED_ENDPOINT_TYPE. Not retriable.</summary>
    UnsupportedEndpointType = 115,

    /// <summary>UNKNOWN_CONTROLLER_ID. Not retriable.</summary>
    UnknownControllerId = 116,

    /// <summary>UNKNOWN_SUBSCRIPTION_ID. Not retriable.</summary>
    UnknownSubscriptionId = 117,

    /// <summary>TELEMETRY_TOO_LARGE. Not retriable.</summary>
    TelemetryTooLarge = 118,

    /// <summary>INVALID_REGISTRATION. Not retriable.</summary>
    InvalidRegistration = 119,

    /// <summary>TRANSACTION_ABORTABLE. Not retriable.</summary>
    TransactionAbortable = 120,

    /// <summary>INVALID_RECORD_STATE. Not retriable.</summary>
    InvalidRecordState = 121,

    /// <summary>SHARE_SESSION_NOT_FOUND. Clients try again.</summary>
    ShareSessionNotFound = 122,

    /// <summary>INVALID_SHARE_SESSION_EPOCH. Clients try again.</summary>
    InvalidShareSessionEpoch = 123,

    /// <summary>FENCED_STATE_EPOCH. Not retriable.</summary>
    FencedStateEpoch = 124,

    /// <summary>INVALID_VOTER_KEY. Not retriable.</summary>
    InvalidVoterKey = 125,

    /// <summary>DUPLICATE_VOTER. Not retriable.</summary>
    DuplicateVoter = 126,

    /// <summary>VOTER_NOT_FOUND. Not retriable.</summary>
    VoterNotFound = 127,

    /// <summary>INVALID_REGULAR_EXPRESSION. Not retriable.</summary>
    InvalidRegularExpression = 128,

    /// <summary>REBOOTSTRAP_REQUIRED. Not retriable.</summary>
    RebootstrapRequired = 129,

    /// <summary>STREAMS_INVALID_TOPOLOGY. Not retriable.</summary>
    StreamsInvalidTopology = 130,

    /// <summary>STREAMS_INVALID_TOPOLOGY_EPOCH. Not retriable.</summary>
    StreamsInvalidTopologyEpoch = 131,

    /// <summary>STREAMS_TOPOLOGY_FENCED. Not retriable.</summary>
    StreamsTopologyFenced = 132,

    /// <summary>SHARE_SESSION_LIMIT_REACHED. Clients try again.</summary>
    ShareSessionLimitReached = 133,

    /// <summary>Something unexpected. Not retriable.</summary>
    Unknown = -1,
}
