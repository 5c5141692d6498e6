using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Queues;
using LogBroker.Server.Listeners;

namespace LogBroker.Server.GrpcApi;

/// <summary>Validates what workers send, and translates it to the broker's types and back.</summary>
internal static class WorkRequests
{
    private const int RangesMax = 100_000;
    private const long DelayMsMax = 365L * 24 * 3_600_000;

    public static Result<IQueueWorker> Open(
        IQueues queues, AuthorizedCall call, string queue, string id, WorkerProtocol protocol, long sequence = 0)
    {
        if (id.Length is 0 or > 255)
        {
            return RequestErrors.Invalid("worker_id", ShownValue.Of(id), "must have 1 to 255 characters");
        }

        if (queue.Length is 0 or > Limits.GroupNameBytesMax)
        {
            return RequestErrors.Invalid("queue", ShownValue.Of(queue), "must have 1 to 1,024 bytes");
        }

        return queues.OpenWorker(new WorkerIdentity(queue, id, protocol, call.ClientId, call.Caller.Host.ToString(), sequence));
    }

    public static BrokerError Repeated(string field, TopicPartition partition) =>
        RequestErrors.Invalid(field, ShownValue.Of(partition.ToString()), "occurs more than once; name each partition once");

    /// <summary>Converts settlements, or returns the first field that is invalid. Then none of them is applied.</summary>
    public static Result<PartitionSettlements[]> SettlementsOf(IReadOnlyList<SettlePartition> partitions, string field)
    {
        if ((RequestErrors.TooMany(field, partitions.Count, Limits.PartitionsPerNodeMax)
            ?? RequestErrors.TooMany("ranges", partitions.Sum(static p => p.Ranges.Count), RangesMax)) is { } tooMany)
        {
            return tooMany;
        }

        var converted = new PartitionSettlements[partitions.Count];
        HashSet<TopicPartition>? seen = partitions.Count > 1 ? [] : null;
        for (int p = 0; p < partitions.Count; p++)
        {
            SettlePartition partition = partitions[p];
            var id = new TopicPartition(partition.Topic, partition.Partition);
            var ranges = new Settlement[partition.Ranges.Count];
            BrokerError? error = seen?.Add(id) == false ? Repeated(field, id) : null;
            for (int r = 0; error is null && r < ranges.Length; r++)
            {
                ranges[r] = SettlementOf(partition.Ranges[r]);
                error = Check(ranges[r], r == 0 ? -1 : ranges[r - 1].Last);
            }

            if (error is not null)
            {
                return error;
            }

            converted[p] = new(id, partition.HasGeneration ? partition.Generation : null, ranges)
            {
                GivesBackOthers = partition.GiveBackOthers,
            };
        }

        return converted;
    }

    public static SettledPartition ToMessage(TopicPartition partition, Result<SettleOutcome[]> result, GrpcAddresses addresses) => new()
    {
        Topic = partition.Topic,
        Partition = partition.Partition,
        Error = result.IsOk ? null : addresses.ToStatus(result.Error),
        Outcomes = { result.IsOk ? Array.ConvertAll(result.Value, static o => (SettledPartition.Types.Outcome)(o + 1)) : [] },
    };

    /// <summary>Gives back the records of deliveries that will not be sent, so that they need not wait for their locks to expire.</summary>
    public static Task GiveBackAsync(IQueueWorker worker, IEnumerable<QueueDelivery> deliveries)
    {
        PartitionSettlements[] settlements =
        [
            .. deliveries.Where(static d => d.Ranges.Length > 0).Select(static d => new PartitionSettlements(
                d.Partition, d.Generation, [.. d.Ranges.Select(r => new Settlement(r.First, r.Last, SettleAction.GiveBack, r.Attempt))])),
        ];
        return settlements.Length == 0 ? Task.CompletedTask : worker.Send(settlements, null, CancellationToken.None).Settled;
    }

    private static Settlement SettlementOf(SettleRange range) =>
        new(range.First, range.HasLast ? range.Last : range.First, (SettleAction)(range.Action - 1), range.Attempt)
        {
            DelayMs = range.HasDelayMs ? range.DelayMs : null,
            Failure = range is { ErrorType: "", Reason: "", Details: "" } ? null : new(range.ErrorType, range.Reason, range.Details),
        };

    private static BrokerError? Check(in Settlement range, long previousLast)
    {
        if (range.Action is < SettleAction.Accept or > SettleAction.Renew)
        {
            return RequestErrors.Invalid(
                "action", $"{(int)range.Action + 1}", "must be ACTION_ACCEPT, _RELEASE, _REJECT, _GIVE_BACK or _RENEW");
        }

        if (range.First >= 0 && range.First <= previousLast)
        {
            return RequestErrors.Invalid(
                "first", $"{range.First}", $"must be above {previousLast}: ranges must ascend and must not overlap");
        }

        return RequestErrors.OutOfRange("first", range.First, 0, long.MaxValue - 1)
            ?? RequestErrors.OutOfRange("last", range.Last, range.First, long.MaxValue - 1)
            ?? RequestErrors.OutOfRange("attempt", range.Attempt, 0, int.MaxValue)
            ?? RequestErrors.OutOfRange("delay_ms", range.DelayMs ?? 0, 0, DelayMsMax);
    }
}
