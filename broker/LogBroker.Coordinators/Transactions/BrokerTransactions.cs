using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>Validates a listener's transaction request, posts it to the coordinator, and awaits the response. Thread-safe.</summary>
public sealed class BrokerTransactions(
    LocalNode self, TransactionSettings settings, ClusterView cluster, ClusterFeatures features,
    CoordinatorHost<TransactionCoordinator> host,
    CoordinatorTopic topic, CoordinatorTopic offsetsTopic, ITransactionRouter router) : ITransactions
{
    private const int AbortAttemptsMax = 50;
    private static readonly TimeSpan AbortInterval = TimeSpan.FromMilliseconds(100);

    public bool IsUnused => cluster.MayMissTopics is null && cluster.Hosted.Find(TransactionsTopic.Name) is null;

    public async ValueTask<Result<CoordinatorLocation>> FindCoordinator(string id, CancellationToken cancellation) =>
        (cluster.NotReady ?? await features.Use(ClusterFeature.Transactions, cancellation)) is { } error
            ? error
            : await topic.FindCoordinator(id, cancellation);

    public async ValueTask<Result<ProducerIdentity>> Init(TransactionInit init, CancellationToken cancellation) =>
        (TransactionCoordinatorErrors.CheckId(init.Id) ?? TransactionCoordinatorErrors.CheckTimeout(init.TimeoutMs, settings.TimeoutMsMax))
            is { } error
            ? error
            : await Call<ProducerIdentity>(init.Id, (coordinator, response) => coordinator.Init(init, response), cancellation);

    public async ValueTask<BrokerError?> Add(
        TransactionCaller caller, IReadOnlyList<PartitionId> partitions, CancellationToken cancellation)
    {
        void Request(TransactionCoordinator coordinator, Action<Result<bool>> response) =>
            coordinator.Add(caller, partitions, error => response(error is null ? true : error));

        return (await Call<bool>(caller.Id, Request, cancellation)).Error;
    }

    public async ValueTask<BrokerError?> AddGroup(TransactionCaller caller, string group, CancellationToken cancellation)
    {
        Result<PartitionId> partition = await offsetsTopic.PartitionOf(group, cancellation);
        return partition.IsOk ? await Add(caller, [partition.Value], cancellation) : partition.Error;
    }

    public ValueTask<Result<ProducerIdentity>> End(TransactionCaller caller, TransactionEnd how, CancellationToken cancellation) =>
        Call<ProducerIdentity>(caller.Id, (coordinator, response) => coordinator.End(caller, how, response), cancellation);

    public ValueTask<Result<TransactionDescription>> Abort(string id, CancellationToken cancellation) => IsUnused
        ? ValueTask.FromResult<Result<TransactionDescription>>(TransactionCoordinatorErrors.Unknown(id))
        : Call<TransactionDescription>(id, (coordinator, response) => coordinator.Abort(id, response), cancellation);

    public ValueTask<Result<TransactionDescription>> Describe(string id, CancellationToken cancellation) => IsUnused
        ? ValueTask.FromResult<Result<TransactionDescription>>(TransactionCoordinatorErrors.Unknown(id))
        : Call<TransactionDescription>(id, (coordinator, response) => coordinator.Describe(id, response), cancellation);

    public async ValueTask<Result<TransactionListing>> List(CancellationToken cancellation)
    {
        if (cluster.NotReady is { } error)
        {
            return error;
        }

        var all = new List<TransactionDescription>();
        var partitions = new List<int>();
        foreach (TransactionCoordinator coordinator in host.All.Where(static c => c.Runtime.Replica.AdvertisedView.Serves))
        {
            Result<TransactionDescription[]> some = await host.Call<Result<TransactionDescription[]>>(
                response => coordinator.Runtime.Post(() => response(coordinator.List())), cancellation);
            if (!some.IsOk)
            {
                return some.Error with { Code = ErrorCode.CoordinatorLoading };
            }

            all.AddRange(some.Value);
            partitions.Add(coordinator.Runtime.Replica.Name.Partition);
        }

        int? partitionCount = IsUnused ? 0 : cluster.Hosted.Find(TransactionsTopic.Name)?.Partitions.Length;
        return new TransactionListing([.. all.OrderBy(static t => t.Id, StringComparer.Ordinal)], partitions, partitionCount);
    }

    public async ValueTask<BrokerError?> Abort(TopicPartition partition, ProducerIdentity producer, CancellationToken cancellation)
    {
        Offset? first = null;
        for (int attempt = 0; attempt < AbortAttemptsMax; attempt++)
        {
            Result<ProducerDescription[]> producers = await DescribeProducers(partition, allowsFollower: false, cancellation);
            ProducerDescription? open = producers.IsOk ? Array.Find(producers.Value, p => p.Producer.Id == producer.Id) : null;
            if (first is null && producer.Epoch < open?.Producer.Epoch)
            {
                return TransactionErrors.Fenced(producer.Id, producer.Epoch, open.Producer.Epoch);
            }

            if (open is null || open.OpenFrom == Offset.None || open.OpenFrom != (first ??= open.OpenFrom)
                || cluster.Hosted.Catalog.Find(partition.Topic) is not { } info)
            {
                return producers.Error;
            }

            router.Send(new AbortRequest(producer.Id, new PartitionId(info.Id, partition.Partition), open.Producer.Epoch));
            await Task.Delay(AbortInterval, self.Time, cancellation);
        }

        return new BrokerError(
            ErrorCode.OutcomeUnknown, $"the coordinator of producer id {producer.Id} has not ended its transaction in time");
    }

    public ValueTask<Result<ProducerDescription[]>> DescribeProducers(TopicPartition partition, CancellationToken cancellation) =>
        DescribeProducers(partition, allowsFollower: true, cancellation);

    private async ValueTask<Result<ProducerDescription[]>> DescribeProducers(
        TopicPartition partition, bool allowsFollower, CancellationToken cancellation)
    {
        if (cluster.Find(partition, out HostedPartition hosted) is { } error)
        {
            return error;
        }

        PartitionReplica replica = hosted.Replica!;
        await Waiting.InTime(replica.Context.Stable.MarkersCommitted, LeadershipChecks.TimeMax, self.Time);
        return await host.Call<Result<ProducerDescription[]>>(
            response => replica.Post(() => response(ProducersOf(replica, allowsFollower))), cancellation);
    }

    private Result<ProducerDescription[]> ProducersOf(PartitionReplica replica, bool allowsFollower)
    {
        BrokerError? error = replica.Context.CheckServesAsLeader(replica.View, Epoch.None);
        bool isFollower = error?.Code == ErrorCode.NotLeader && !replica.IsStopped;
        if (error is not null && !(allowsFollower && isFollower && replica.Producers.TryRecover()))
        {
            return error;
        }

        Dictionary<ProducerId, OpenTransaction> open = (PartitionTransactions.Of(replica)?.Open ?? []).ToDictionary(static t => t.Producer);
        long startMs = self.WallClockMs - self.MonotonicMs;
        List<ProducerDescription> producers =
        [
            .. replica.Producers.Table.OldestFirst.Where(static p => p.Count > 0).Select(p => new ProducerDescription(
                new ProducerIdentity(p.Id, p.Epoch), p[p.Count - 1].LastSequence, startMs + p.LastAppendMs,
                open.Remove(p.Id, out OpenTransaction transaction) ? transaction.First : Offset.None)),
        ];
        producers.AddRange(
            open.Values.Select(static t => new ProducerDescription(new ProducerIdentity(t.Producer, t.Epoch), -1, -1, t.First)));
        return producers.ToArray();
    }

    private async ValueTask<Result<T>> Call<T>(
        string id, Action<TransactionCoordinator, Action<Result<T>>> request, CancellationToken cancellation)
    {
        TransactionCoordinator coordinator = null!;
        return (TransactionCoordinatorErrors.CheckId(id) ?? host.Find(id, out coordinator)) is { } error
            ? error
            : await host.CallAndWait<Result<T>>(response => coordinator.Runtime.Post(() => request(coordinator, response)), cancellation);
    }
}
