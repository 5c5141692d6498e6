using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// A client that sees only the brokers' responses, so it also works where the model of the log does not. It repeats each request on one
/// node after the other. Tasks complete, and their continuations run, in the scheduler's steps. Not thread-safe.
/// </summary>
internal sealed class RetryingClient(Clients clients)
{
    private const int WaitLimitMs = 60_000;
    private const int FetchBytesMax = 256 * 1024;

    private static readonly BrokerError NoResponse = new(ErrorCode.OutcomeUnknown, "no response");

    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private NodeId _node = clients.Any();

    private long NowTicks => clients.Cluster.Scheduler.NowTicks;

    public Task<Result<T>> RequestOnce<T>(NodeId node, Func<Broker, ValueTask<Result<T>>> request)
    {
        var done = new TaskCompletionSource<Result<T>>();
        clients.Request(_link, node, request, (end, response) => done.SetResult(end == CallEnd.Responded ? response : NoResponse));
        return done.Task;
    }

    /// <summary>Repeats a request until it succeeds, which must be within a minute once the faults have healed.</summary>
    public Task<T> Request<T>(string what, Func<Broker, ValueTask<Result<T>>> request) => Repeat(what, node => RequestOnce(node, request));

    /// <summary>Tries a request a few times, and returns the last result.</summary>
    public Task<Result<T>> Try<T>(Func<Broker, ValueTask<Result<T>>> request) => TrySomeNodes(node => RequestOnce(node, request));

    public Task Create(CreateTopicCommand command) => Request<bool>($"the creation of {command.Name}", async broker =>
    {
        BrokerError? error = (await broker.CreateTopic(command, CancellationToken.None)).Error;
        return error is null or { Code: ErrorCode.TopicAlreadyExists } ? true : error;
    });

    /// <summary>Writes until a batch is acknowledged, and returns its records. Each attempt has a new batch.</summary>
    public Task<RecordId[]> Write(TopicPartition partition, Func<byte[]> newBatch) =>
        Repeat($"a write to {partition}", node => WriteOnce(node, partition, newBatch()));

    public Task<Result<RecordId[]>> TryWrite(TopicPartition partition, Func<byte[]> newBatch) =>
        TrySomeNodes(node => WriteOnce(node, partition, newBatch()));

    public async Task<Offset> FindOffset(TopicPartition partition, LogQueryKind kind) => (await Request(
        $"a lookup in {partition}", broker => broker.FindOffset(partition, new LogQuery(kind, 0), CancellationToken.None))).Offset;

    /// <summary>Reads the committed records from the start to the high watermark. Waits for open transactions to end.</summary>
    public async Task<List<RecordId>> ReadAll(TopicPartition partition)
    {
        var records = new List<RecordId>();
        Offset next = await FindOffset(partition, LogQueryKind.AfterStart);
        long progressTicks = NowTicks;
        while (true)
        {
            ReadItem item = await Request($"a read of {partition} at {next}", broker => Fetch(broker, partition, next));
            Offset before = next;
            if (item.Error is not null)
            {
                next = Offset.Max(next, await FindOffset(partition, LogQueryKind.AfterStart));
            }

            foreach (ReadOnlyMemory<byte> batch in RecordId.BatchesOf(item.Bytes))
            {
                records.AddRange(RecordId.AllOf(batch).Where(record => record.Offset >= before));
                next = new RecordBatch(batch.Span).NextOffset;
            }

            if (item.Error is null && next >= item.HighWatermark)
            {
                return records;
            }

            if (next > before)
            {
                progressTicks = NowTicks;
                clients.OnProgress();
            }
            else if (NowTicks - progressTicks > SimScheduler.Ms(WaitLimitMs))
            {
                throw item.Error is null
                    ? new SimViolation("EndsByTimeout", $"{partition}: readers wait at {next}, and the log ends at {item.HighWatermark}")
                    : new SimViolation("ReadersSeeAll", $"{partition}: a reader at {next} gets {item.Error}");
            }
        }
    }

    /// <summary>Acquires and accepts what a node has ready. The callback runs in the node's process, before the accept is sent.</summary>
    public Task Work(NodeId node, string queue, Action<RecordId> handle) => RequestOnce<bool>(node, async broker =>
    {
        var identity = new WorkerIdentity(queue, $"worker-{NowTicks}", WorkerProtocol.Stream, "", "");
        if (broker.Queues.Find(queue) is not { Exists: true } definition || broker.Queues.OpenWorker(identity) is not { IsOk: true } opened)
        {
            return false;
        }

        TopicPartition[] led =
            [.. broker.Cluster.PartitionsOf(definition).Where(hosted => hosted.Partition.Leader == node).Select(hosted => hosted.Name)];
        try
        {
            var accepts = new List<PartitionSettlements>();
            foreach (QueueDelivery delivery in await opened.Value.Send([], new QueueFetch(led, 1_000, 1 << 20, 20), default).Fetched)
            {
                foreach (LogRecord record in QueueRecords.Of(delivery))
                {
                    if (delivery.Ranges.Any(range => range.First <= record.Offset.Value && record.Offset.Value <= range.Last))
                    {
                        handle(RecordId.Of(record));
                    }
                }

                Settlement[] ranges = [.. delivery.Ranges.Select(r => new Settlement(r.First, r.Last, SettleAction.Accept, r.Attempt))];
                if (ranges.Length > 0)
                {
                    accepts.Add(new PartitionSettlements(delivery.Partition, null, ranges));
                }
            }

            await opened.Value.Send(accepts, null, default).Settled;
            return true;
        }
        catch (IOException)
        {
            return false; // a listener would close the connection
        }
        finally
        {
            opened.Value.Close();
        }
    });

    /// <summary>Succeeds with the records, or with the error that the offset is out of range.</summary>
    private static async ValueTask<Result<ReadItem>> Fetch(Broker broker, TopicPartition partition, Offset at)
    {
        var command = new FetchCommand([new FetchItem(partition, at, FetchBytesMax, Epoch.None)], 1, FetchBytesMax, 50);
        Result<FetchedSlices> response = await broker.Fetch(command, CancellationToken.None);
        if (!response.IsOk)
        {
            return response.Error;
        }

        var item = ReadItem.Of(response.Value);
        return item.Error is null or { Code: ErrorCode.OffsetOutOfRange } ? item : item.Error;
    }

    private Task<Result<RecordId[]>> WriteOnce(NodeId node, TopicPartition partition, byte[] batch)
    {
        var done = new TaskCompletionSource<Result<RecordId[]>>();
        clients.Produce(_link, node, partition, batch, (end, outcome) =>
        {
            BrokerError? error = end == CallEnd.Responded ? outcome.Error : NoResponse;
            done.SetResult(error is null ? RecordId.AllAt(outcome.BaseOffset, batch) : error);
        });
        return done.Task;
    }

    private async Task<T> Repeat<T>(string what, Func<NodeId, Task<Result<T>>> once)
    {
        long sinceTicks = NowTicks;
        while (true)
        {
            Result<T> result = await TrySomeNodes(once);
            if (result.IsOk)
            {
                return result.Value;
            }

            if (!clients.IsHealed)
            {
                sinceTicks = NowTicks;
            }
            else if (NowTicks - sinceTicks > SimScheduler.Ms(WaitLimitMs))
            {
                throw new SimViolation("RequestsSucceed", $"{what} has failed for a minute without faults: {result.Error}");
            }
        }
    }

    private async Task<Result<T>> TrySomeNodes<T>(Func<NodeId, Task<Result<T>>> once)
    {
        Result<T> result = await once(_node);
        for (int attempt = 1; !result.IsOk && attempt < 6; attempt++)
        {
            _node = clients.Next(result.Error);
            await clients.Sleep(10 * attempt);
            result = await once(_node);
        }

        return result;
    }
}
