using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;
using static LogBroker.Kafka.AlterPartitionReassignmentsResponse;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Starts and cancels reassignments. Kafka clients expect a result per partition, but the controller accepts all or none. So each partition
/// is validated here, and only the valid ones go to the controller.
/// </summary>
internal sealed class AlterPartitionReassignmentsHandler(KafkaCluster cluster)
    : ControllerHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
        KafkaApi.AlterPartitionReassignments, 0, 1, cluster.Broker)
{
    protected override async ValueTask<AlterPartitionReassignmentsResponse> ExecuteAsync(
        AlterPartitionReassignmentsRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation)
    {
        // If a partition is listed twice, the last entry wins.
        var requested = new Dictionary<TopicPartition, int[]?>();
        foreach (AlterPartitionReassignmentsRequest.ReassignableTopic topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                requested[new TopicPartition(topic.Name, partition.PartitionIndex)] = partition.Replicas;
            }
        }

        var batch = new ReassignmentBatch(
            [.. Broker.DescribeCluster().Nodes.Select(node => node.Node.Value)], request.AllowReplicationFactorChange);
        BrokerError? denied = Permissions.CheckCluster(caller);
        // If this node is not the ready controller, the request fails as after a failed forward.
        forwardError ??= NoController;
        foreach (IGrouping<string, KeyValuePair<TopicPartition, int[]?>> topic
            in requested.GroupBy(p => p.Key.Topic, StringComparer.Ordinal))
        {
            BrokerError? error = denied ?? Permissions.CheckTopic(caller, topic.Key) ?? forwardError;
            TopicLocations? locations = error is null ? cluster.Locate(topic.Key) : null;
            foreach ((TopicPartition partition, int[]? replicas) in topic)
            {
                batch.Errors[partition] = error is null ? batch.AddPartition(locations, partition, replicas) : AdminErrors.Of(error);
            }
        }

        await batch.ExecuteAsync(new AuditedMoves(Broker.Moves, caller, cancellation));
        return ResponseOf(request, batch.Errors);
    }

    private static AlterPartitionReassignmentsResponse ResponseOf(
        AlterPartitionReassignmentsRequest request, Dictionary<TopicPartition, AdminError> errors)
    {
        // Clients look for another controller only after a top-level error.
        AdminError topLevel = errors.Values.FirstOrDefault(error => error.Code == (short)KafkaError.NotController);
        return new AlterPartitionReassignmentsResponse
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
            ErrorCode = topLevel.Code,
            ErrorMessage = topLevel.Message,
            Responses = Array.ConvertAll(request.Topics, topic => new ReassignableTopicResponse
            {
                Name = topic.Name,
                Partitions = Array.ConvertAll(topic.Partitions, p =>
                {
                    (short code, string? why) = errors[new TopicPartition(topic.Name, p.PartitionIndex)];
                    return new ReassignablePartitionResponse { PartitionIndex = p.PartitionIndex, ErrorCode = code, ErrorMessage = why };
                }),
            }),
        };
    }

    /// <summary>The changes that one request submits to the controller, and the result for each partition.</summary>
    private sealed class ReassignmentBatch(HashSet<int> members, bool canChangeFactor)
    {
        private readonly List<WantedNodes> _targets = [];
        private readonly List<TopicPartition> _cancelled = [];

        public Dictionary<TopicPartition, AdminError> Errors { get; } = [];

        /// <summary>Validates and records the change for one partition.</summary>
        public AdminError AddPartition(TopicLocations? locations, TopicPartition partition, int[]? replicas)
        {
            if (locations is null || (uint)partition.Partition >= (uint)locations.Partitions.Count)
            {
                return AdminErrors.Create(KafkaError.UnknownTopicOrPartition, "there is no such partition");
            }

            KafkaReassignment? move = KafkaReassignment.Of(locations, partition.Partition);
            if (replicas is null && move is null)
            {
                return AdminErrors.Create(KafkaError.NoReassignmentInProgress, "no reassignment is in progress");
            }

            if (replicas is null)
            {
                _cancelled.Add(partition);
                return AdminError.None;
            }

            IReadOnlyList<NodeId> target = move?.To ?? locations.Topic.NodesOf(partition.Partition);
            AdminError error = Validate(replicas, target.Count);
            if (!error.IsError && !target.SequenceEqual(ReplicaLists.Read(replicas)))
            {
                _targets.Add(new WantedNodes(partition, ReplicaLists.Read(replicas)));
            }

            return error;
        }

        public async Task ExecuteAsync(AuditedMoves moves)
        {
            if (_cancelled.Count > 0 && (await moves.Cancel(_cancelled)).Error is { } notCancelled)
            {
                foreach (var partition in _cancelled)
                {
                    Errors[partition] = ErrorOf(notCancelled);
                }
            }

            if (_targets.Count > 0 && (await moves.Reassign(_targets, validateOnly: false)).Error is { } notMoved)
            {
                foreach (var wanted in _targets)
                {
                    Errors[wanted.Partition] = ErrorOf(notMoved);
                }
            }
        }

        private static AdminError ErrorOf(BrokerError error) => error.Code switch
        {
            ErrorCode.InvalidArgument or ErrorCode.InvalidReplicationFactor => Invalid(error.Message),
            ErrorCode.UnsupportedVersion => AdminErrors.Create(KafkaError.UnsupportedVersion, error.Message),
            _ => AdminErrors.Of(error),
        };

        private static AdminError Invalid(string why) => AdminErrors.Create(KafkaError.InvalidReplicaAssignment, why);

        private AdminError Validate(int[] replicas, int factor)
        {
            if (replicas.Length == 0)
            {
                return Invalid("the list of replicas is empty; a partition needs at least one node");
            }

            int unknown = Array.FindIndex(replicas, node => !members.Contains(node));
            if (unknown >= 0)
            {
                return Invalid($"there is no node {replicas[unknown]}; the nodes are {string.Join(", ", members.Order())}");
            }

            if (replicas.Distinct().Count() < replicas.Length)
            {
                return Invalid("a node is in the list of replicas twice");
            }

            if (replicas.Length == factor)
            {
                return AdminError.None;
            }

            if (!canChangeFactor)
            {
                return AdminErrors.Create(
                    KafkaError.InvalidReplicationFactor, $"the request forbids a change from {factor} to {replicas.Length} replicas");
            }

            // A topic that is created with two replicas gets three, and tools such as Terraform's provider then reassign it to two.
            return replicas.Length == 2 && members.Count > 2
                ? AdminErrors.Create(
                    KafkaError.InvalidReplicationFactor,
                    $"a change from {factor} to 2 replicas is refused: writes need a majority, so they would stop with either node down. "
                        + "Ask for 3 replicas, which survive one failure as 2 do on Kafka")
                : AdminError.None;
        }
    }
}
