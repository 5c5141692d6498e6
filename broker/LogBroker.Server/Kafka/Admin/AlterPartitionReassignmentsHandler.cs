using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using static LogBroker.Kafka.AlterPartitionReassignmentsResponse;

namespace LogBroker.Server;

/// <summary>
/// Starts and cancels reassignments. Kafka clients expect a result per partition, but the controller accepts all or none. So each partition
/// is validated here, and only the valid ones go to the controller.
/// </summary>
internal sealed class AlterPartitionReassignmentsHandler(KafkaCluster cluster)
    : ControllerHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
        KafkaApi.AlterPartitionReassignments, 0, 1, cluster.Broker)
{
    /// <inheritdoc/>
    protected override async ValueTask<AlterPartitionReassignmentsResponse> ExecuteAsync(
        AlterPartitionReassignmentsRequest request, Caller caller, BrokerError? refusal, short version, CancellationToken cancellation)
    {
        // If a partition is listed twice, the last entry wins.
        var requested = new Dictionary<TopicPartition, int[]?>();
        foreach (AlterPartitionReassignmentsRequest.ReassignableTopic topic in request.Topics)
        {
            Array.ForEach(topic.Partitions, p => requested[new TopicPartition(topic.Name, p.PartitionIndex)] = p.Replicas);
        }

        var work = new Work([.. Broker.DescribeCluster().Nodes.Select(node => node.Node.Value)], request.AllowReplicationFactorChange);
        BrokerError? denied = Permissions.CheckCluster(caller);
        refusal ??= NoController;
        foreach (IGrouping<string, KeyValuePair<TopicPartition, int[]?>> topic
            in requested.GroupBy(p => p.Key.Topic, StringComparer.Ordinal))
        {
            BrokerError? error = denied ?? Permissions.CheckTopic(caller, topic.Key) ?? refusal;
            TopicPlaces? places = error is null ? cluster.Locate(topic.Key) : null;
            foreach ((TopicPartition partition, int[]? replicas) in topic)
            {
                work.Errors[partition] = error is null ? work.Take(places, partition, replicas) : AdminErrors.Of(error);
            }
        }

        await work.ExecuteAsync(new AuditedMoves(Broker.Moves, caller, cancellation));
        return ResponseOf(request, work.Errors);
    }

    private static AlterPartitionReassignmentsResponse ResponseOf(
        AlterPartitionReassignmentsRequest request, Dictionary<TopicPartition, AdminError> errors)
    {
        // Clients look for another controller only after a top-level error.
        AdminError whole = errors.Values.FirstOrDefault(error => error.Code == (short)KafkaError.NotController);
        return new AlterPartitionReassignmentsResponse
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
            ErrorCode = whole.Code,
            ErrorMessage = whole.Message,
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
    private sealed class Work(HashSet<int> members, bool allowsOtherCount)
    {
        private readonly List<WantedNodes> _wanted = [];
        private readonly List<TopicPartition> _cancelled = [];

        public Dictionary<TopicPartition, AdminError> Errors { get; } = [];

        /// <summary>Validates and records the change for one partition.</summary>
        public AdminError Take(TopicPlaces? places, TopicPartition partition, int[]? replicas)
        {
            if (places is null || (uint)partition.Partition >= (uint)places.Partitions.Count)
            {
                return AdminErrors.Because(KafkaError.UnknownTopicOrPartition, "there is no such partition");
            }

            KafkaMove? move = KafkaMove.Of(places, partition.Partition);
            if (replicas is null && move is null)
            {
                return AdminErrors.Because(KafkaError.NoReassignmentInProgress, "no reassignment is in progress");
            }

            if (replicas is null)
            {
                _cancelled.Add(partition);
                return AdminError.None;
            }

            IReadOnlyList<NodeId> heading = move?.To ?? places.Topic.NodesOf(partition.Partition);
            AdminError error = Validate(replicas, heading.Count);
            if (!error.IsError && !heading.SequenceEqual(ReplicaLists.Read(replicas)))
            {
                _wanted.Add(new WantedNodes(partition, ReplicaLists.Read(replicas)));
            }

            return error;
        }

        public async Task ExecuteAsync(AuditedMoves moves)
        {
            if (_cancelled.Count > 0 && (await moves.Cancel(_cancelled)).Error is { } notCancelled)
            {
                _cancelled.ForEach(partition => Errors[partition] = ErrorOf(notCancelled));
            }

            if (_wanted.Count > 0 && (await moves.Reassign(_wanted, validateOnly: false)).Error is { } notMoved)
            {
                _wanted.ForEach(wanted => Errors[wanted.Partition] = ErrorOf(notMoved));
            }
        }

        private static AdminError ErrorOf(BrokerError error) => error.Code switch
        {
            ErrorCode.InvalidArgument or ErrorCode.InvalidReplicationFactor => Wrong(error.Message),
            ErrorCode.UnsupportedVersion => AdminErrors.Because(KafkaError.UnsupportedVersion, error.Message),
            _ => AdminErrors.Of(error),
        };

        private static AdminError Wrong(string why) => AdminErrors.Because(KafkaError.InvalidReplicaAssignment, why);

        private AdminError Validate(int[] replicas, int countNow)
        {
            if (replicas.Length == 0)
            {
                return Wrong("the list of replicas is empty; a partition needs at least one node");
            }

            if (Array.FindIndex(replicas, node => !members.Contains(node)) is >= 0 and var unknown)
            {
                return Wrong($"there is no node {replicas[unknown]}; the nodes are {string.Join(", ", members.Order())}");
            }

            return replicas.Distinct().Count() < replicas.Length ? Wrong("a node is in the list of replicas twice")
                : allowsOtherCount || replicas.Length == countNow ? AdminError.None
                : AdminErrors.Because(
                    KafkaError.InvalidReplicationFactor, $"the request forbids a change from {countNow} to {replicas.Length} replicas");
        }
    }
}
