using System.Buffers;
using System.Runtime.CompilerServices;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Metrics;
using LogBroker.Storage;

namespace LogBroker.Server.Kafka;

/// <summary>Produce: submits batches in request order and responds once acks are satisfied. The next request is read meanwhile.</summary>
internal sealed class ProduceHandler(KafkaCluster cluster, InvalidRecordLog invalidRecords)
    : KafkaHandler<ProduceRequest, ProduceResponse>(KafkaApi.Produce, AdvertisedVersionMin, ProduceRequest.VersionMax)
{
    /// <summary>Older versions of librdkafka compress only for brokers that advertise version 0, though no client uses it.</summary>
    private const short AdvertisedVersionMin = 0;

    private const short FirstVersionWithLeader = 10;
    private const short FirstVersionWithAbortable = 11;
    private const short FirstVersionAddingPartitions = 12;
    private const short FirstVersionWithTopicId = 13;

    /// <summary>Some clients use up their three attempts within 300 ms, so batches are delayed during an election.</summary>
    private const int ElectionWaitMs = 1_000;

    private readonly IBroker _broker = cluster.Broker;

    public override short ServedVersionMin => ProduceRequest.VersionMin;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    protected override async ValueTask<ProduceResponse?> RespondAsync(ProduceRequest request, KafkaCall call)
    {
        // Later requests are throttled before they are read. Without this wait, a client could evade its quota by reconnecting.
        if (!call.Client.HasProduced)
        {
            call.Client.HasProduced = true;
            await call.Throttle.WaitAsync(QuotaKeys.ProducerByteRate, call.Aborted);
        }

        TimeSpan delay = call.Throttle.Charge(QuotaKeys.ProducerByteRate, call.Frame?.Length ?? 0);
        BrokerError? refusal = ProduceChecks.Validate(request);
        TransactionalSender? sender = null;
        if (request.TransactionalId is { } id && ProduceChecks.HasTransactionalBatch(request))
        {
            refusal ??= Permissions.CheckTransactionalId(call.Caller, id);
            sender = new TransactionalSender(id, AddsPartitions: call.Version >= FirstVersionAddingPartitions);
        }

        int batches = CountBatches(request);
        var outcomes = new ProduceOutcomes(batches);
        if (refusal is null)
        {
            int requestNumber = call.Client.PendingProduces.Add(outcomes);
            long submittedAt = call.Traffic.Time.GetTimestamp();
            ValueTask submitted;
            Wakeups.Defer();
            try
            {
                submitted = SubmitAsync(request, sender, outcomes, requestNumber, call);
            }
            finally
            {
                Wakeups.Deliver(mayBlock: call.Client.PendingProduces.Count == 1);
            }

            await submitted;
            call.AllowNext(batches);
            await outcomes.Done;
            call.Client.PendingProduces.Remove(requestNumber);
            ReportOutcomes(request, outcomes, submittedAt, call);
        }
        else
        {
            RecordRefusals(request, call);
        }

        return request.Acks == 0 ? NoResponse(outcomes, refusal) : Respond(request, outcomes, refusal, call, delay);
    }

    private static int CountBatches(ProduceRequest request)
    {
        int batches = 0;
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            batches += topic.PartitionData.Length;
        }

        return batches;
    }

    private void ReportOutcomes(ProduceRequest request, ProduceOutcomes outcomes, long submittedAt, KafkaCall call)
    {
        ClientTraffic traffic = call.Traffic;
        int at = 0;
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            string? name = NameOf(topic.Name, topic.TopicId, call.Version);
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
            {
                if (outcomes[at++].Error is { } error)
                {
                    invalidRecords.OnRefused(new TopicPartition(name ?? "", partition.Index), error, call);
                }
                else if (name is not null)
                {
                    KafkaRecords records = partition.Records;
                    traffic.OnProduced(name, ClientTraffic.RecordsIn(records.Bytes.FirstSpan), records.Length, submittedAt);
                }
            }
        }
    }

    private async ValueTask SubmitAsync(
        ProduceRequest request, TransactionalSender? sender, ProduceOutcomes outcomes, int requestNumber, KafkaCall call)
    {
        // In version 2 of the transaction protocol, each transaction has a new epoch, and Kafka too requires it to start at sequence 0.
        bool mayStartAtAnySequence = sender is not { AddsPartitions: true };
        int at = 0;
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            string? name = NameOf(topic.Name, topic.TopicId, call.Version);
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
            {
                int batch = at++;
                BrokerError? error = name is null
                    ? new BrokerError(ErrorCode.UnknownTopicOrPartition, $"there is no topic with id {topic.TopicId}")
                    : Permissions.CheckTopic(call.Caller, name) ?? ProduceChecks.Validate(partition.Records, call.Version);
                if (error is not null)
                {
                    RecordRefusal(topic, partition, call);
                    outcomes.Refuse(batch, error);
                    continue;
                }

                var target = new TopicPartition(name!, partition.Index);
                await WaitForLeaderAsync(target, call);
                var command = new ProduceCommand(
                    target,
                    ProduceRequests.CorrelationIdOf(requestNumber, batch),
                    request.Acks switch { 0 => RequiredAcks.None, 1 => RequiredAcks.Leader, _ => RequiredAcks.Quorum },
                    TimeoutMsOf(request),
                    Epoch.None)
                { IsFromKafka = true, MayStartAtAnySequence = mayStartAtAnySequence, Transactional = sender };
                await _broker.Produce(command, call.BatchOf(partition.Records), call.Client.PendingProduces);
            }
        }
    }

    private void RecordRefusals(ProduceRequest request, KafkaCall call)
    {
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
            {
                RecordRefusal(topic, partition, call);
            }
        }
    }

    private void RecordRefusal(ProduceRequest.TopicProduceData topic, ProduceRequest.PartitionProduceData partition, KafkaCall call)
    {
        if (partition.Records.Length < BatchHeader.Bytes)
        {
            return;
        }

        Span<byte> header = stackalloc byte[BatchHeader.Bytes];
        partition.Records.Bytes.Slice(0, BatchHeader.Bytes).CopyTo(header);
        string name = NameOf(topic.Name, topic.TopicId, call.Version) ?? new TopicId(topic.TopicId).ToString();
        _broker.RecordRefusal(new TopicPartition(name, partition.Index), header, call.Client.PendingProduces);
    }

    /// <summary>As in Kafka, the timeout never prevents the append: it only limits the wait for followers.</summary>
    private static int TimeoutMsOf(ProduceRequest request) => Math.Clamp(
        request.TimeoutMs, request is { Acks: -1, TimeoutMs: > 0 } ? 1 : Limits.ProduceTimeoutMsDefault, Limits.ProduceTimeoutMsMax);

    /// <summary>Waits for an election once: a partition that stays without a leader must not hold up the others repeatedly.</summary>
    private async ValueTask WaitForLeaderAsync(TopicPartition partition, KafkaCall call)
    {
        HashSet<TopicPartition> leaderless = call.Client.PendingProduces.Leaderless;
        bool wasWaitedFor = leaderless.Count > 0 && leaderless.Contains(partition);
        if (await _broker.WaitForLeader(partition, wasWaitedFor ? 0 : ElectionWaitMs, call.Aborted))
        {
            if (wasWaitedFor)
            {
                leaderless.Remove(partition);
            }
        }
        else
        {
            leaderless.Add(partition);
        }
    }

    /// <summary>The name of a topic, or null for an unknown id.</summary>
    private string? NameOf(string name, Guid id, short version) =>
        version < FirstVersionWithTopicId ? name : _broker.Topics.Find(new TopicId(id))?.Name;

    /// <summary>With acks 0 there is no response, so an error is signalled by closing the connection.</summary>
    private static ProduceResponse? NoResponse(ProduceOutcomes outcomes, BrokerError? refusal)
    {
        for (int i = 0; i < outcomes.Count && refusal is null; i++)
        {
            refusal = outcomes[i].Error;
        }

        return refusal is null ? null : throw new KafkaFormatException(
            $"the client produces with acks 0, and a batch was refused: {refusal.Message}");
    }

    private ProduceResponse Respond(ProduceRequest request, ProduceOutcomes outcomes, BrokerError? refusal, KafkaCall call, TimeSpan delay)
    {
        short version = call.Version;
        var leaders = new LeaderHints(cluster);
        int at = 0;
        return new ProduceResponse
        {
            Responses = Array.ConvertAll(request.TopicData, t => new ProduceResponse.TopicProduceResponse
            {
                Name = t.Name,
                TopicId = t.TopicId,
                PartitionResponses = Array.ConvertAll(t.PartitionData, p =>
                {
                    var partition = new TopicPartition(NameOf(t.Name, t.TopicId, version) ?? "", p.Index);
                    ProduceResponse.PartitionProduceResponse response = refusal is null
                        ? ResultOf(partition, outcomes[at++], version, leaders)
                        : Refused(partition, KafkaErrors.Of(refusal), refusal);

                    // The log start would show that the topic exists, and the error message would reveal its name.
                    return response.ErrorCode == 0 || call.Caller.MayDescribeTopic(partition.Topic)
                        ? response
                        : new() { Index = p.Index, ErrorCode = response.ErrorCode, BaseOffset = -1, LogStartOffset = -1 };
                }),
            }),
            ThrottleTimeMs = (int)delay.TotalMilliseconds,
            NodeEndpoints = leaders.Nodes.Count == 0 ? [] : EndPointsOf(leaders),
        };
    }

    private static ProduceResponse.NodeEndpoint[] EndPointsOf(LeaderHints leaders) =>
        [.. leaders.Nodes.Select(n => new ProduceResponse.NodeEndpoint { NodeId = n.Id, Host = n.Host, Port = n.Port, Rack = n.Rack })];

    private ProduceResponse.PartitionProduceResponse ResultOf(
        TopicPartition partition, in ProduceOutcome outcome, short version, LeaderHints leaders)
    {
        if (outcome.Error is not { } error)
        {
            return new ProduceResponse.PartitionProduceResponse
            {
                Index = partition.Partition,
                BaseOffset = outcome.BaseOffset.Value,
                LogAppendTimeMs = outcome.AppendTimeMs,
                LogStartOffset = _broker.Find(partition).LogStart.Value,
            };
        }

        bool isUnknownId = partition.Topic.Length == 0 && error.Code == ErrorCode.UnknownTopicOrPartition;
        KafkaError code = isUnknownId ? KafkaError.UnknownTopicId
            : error.Code == ErrorCode.InvalidTransactionState && version >= FirstVersionWithAbortable ? KafkaError.TransactionAbortable
            : KafkaErrors.Of(error);
        ProduceResponse.PartitionProduceResponse refused = Refused(partition, code, error);
        if (code == KafkaError.NotLeaderOrFollower && version >= FirstVersionWithLeader)
        {
            (int leader, int epoch) = leaders.Of(partition);
            refused.CurrentLeader = new ProduceResponse.LeaderIdAndEpoch { LeaderId = leader, LeaderEpoch = epoch };
        }

        return refused;
    }

    private ProduceResponse.PartitionProduceResponse Refused(TopicPartition partition, KafkaError code, BrokerError error) => new()
    {
        Index = partition.Partition,
        ErrorCode = (short)code,
        BaseOffset = -1,
        LogStartOffset = _broker.Find(partition).LogStart.Value,
        RecordErrors = ProduceChecks.RecordErrorsOf(error),
        ErrorMessage = error.Message,
    };
}
