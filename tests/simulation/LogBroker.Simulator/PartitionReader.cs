using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>Reads one partition from any replica. Must see only committed batches, in order, without gaps. Not thread-safe.</summary>
internal sealed class PartitionReader(Clients clients, TopicPartition partition, bool readsFollowers)
{
    private const int BytesMax = 64 * 1024;

    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private NodeId _from = clients.Any();
    private Offset _next;
    private double? _rewindsTo;
    private bool _isOver;

    /// <summary>The highest offset that a requested trim can have reached. Records before it may be gone.</summary>
    public Func<TopicPartition, Offset> TrimmedUpto { get; set; } = _ => Offset.Zero;

    public Offset Next => _next;

    /// <summary>The longest pause between two fetches, in milliseconds.</summary>
    public int PauseMsMax { get; init; } = clients.Swarm.ProduceMsMax;

    public void Begin() => Later(0);

    /// <summary>Goes back to a fraction of its offset before the next fetch.</summary>
    public void Rewind(double fraction) => _rewindsTo = fraction;

    public void End() => _isOver = true;

    private void Later(int ms) => clients.Cluster.Scheduler.After(
        SimScheduler.Ms(clients.Random.Between(ms, PauseMsMax)), Round);

    private void Round()
    {
        if (_isOver)
        {
            return;
        }

        (_next, _rewindsTo) = (_rewindsTo is { } fraction ? new Offset((long)(_next.Value * fraction)) : _next, null);
        NodeId from = _from;
        int waitMs = clients.Random.Next(2) * (int)clients.Random.Between(1, 500);
        Fetch(clients, _link, from, partition, _next, waitMs, readsFollowers, (end, item) =>
        {
            if (end != CallEnd.Responded || item!.Error is not null)
            {
                Failed(item?.Error);
                Later(1);
                return;
            }

            _next = Take(clients.Cluster, partition, from, _next, item.Bytes);
            if (readsFollowers && clients.Random.Next(4) == 0)
            {
                _from = clients.Any();
            }

            Later(0);
        });
    }

    /// <summary>Fetches the available batches. The response bytes are copied and its slices are released on the node.</summary>
    public static void Fetch(
        Clients clients,
        ClientLink link,
        NodeId from,
        TopicPartition partition,
        Offset at,
        int waitMs,
        bool allowsFollower,
        Action<CallEnd, ReadItem?> done) => clients.Request(
            link,
            from,
            async broker =>
            {
                var command = new FetchCommand([new FetchItem(partition, at, BytesMax, Epoch.None)], 1, BytesMax, waitMs)
                {
                    AllowsFollower = allowsFollower,
                };
                Result<FetchedSlices> response = await broker.Fetch(command, CancellationToken.None);
                return response.IsOk ? ReadItem.Of(response.Value) : new ReadItem(response.Error, [], Offset.None, Offset.None);
            },
            done);

    /// <summary>Checks fetched batches against the committed log and returns the next offset.</summary>
    public static Offset Take(SimCluster cluster, TopicPartition partition, NodeId from, Offset at, byte[] bytes)
    {
        SimPartition known = cluster.Checks.Find(partition)!;
        Offset next = at;
        ReadOnlySpan<byte> rest = bytes;
        while (!rest.IsEmpty)
        {
            BatchFault fault = RecordBatch.TryParse(rest, Limits.BatchBytesMax, out RecordBatch batch);
            bool isDue = fault == BatchFault.None && !batch.IsEpochMarker && batch.BaseOffset <= next && batch.NextOffset > next;
            if (!isDue)
            {
                throw new SimViolation("ReadersSeeAll", $"{partition}: node {from} sent {fault} {batch.BaseOffset} where {next} is due");
            }

            if (batch.IsCompacted)
            {
                known.ReadCompacted(batch, from);
            }
            else
            {
                known.Read(batch.BaseOffset, SimLogModel.BodyOf(batch.Bytes), from);
            }

            next = batch.NextOffset;
            rest = rest[batch.TotalBytes..];
        }

        return next;
    }

    private void Failed(BrokerError? error)
    {
        _from = clients.Next(error);
        if (error is { Code: ErrorCode.PartitionQuarantined } && error.Message.Contains("archive", StringComparison.Ordinal))
        {
            throw new SimViolation("ReadersSeeAll", $"{partition}: a store without damage gave {error}");
        }

        if (error?.Code != ErrorCode.OffsetOutOfRange)
        {
            return;
        }

        SimPartition known = clients.Cluster.Checks.Find(partition)!;
        if (known.MayHaveLost)
        {
            known.AllowLoss(SimLossRule.MemoryDurability, "what a reader has read is gone");
            _next = Offset.Min(_next, known.Demanded.Position.Offset);
            return;
        }

        Offset trimmed = TrimmedUpto(partition);
        if (_next >= trimmed)
        {
            throw new SimViolation("ReadersSeeAll", $"{partition}: a reader at {_next} got {error}, at most {trimmed} was trimmed");
        }

        _next = trimmed;
    }
}

/// <summary>A copy of the fetch response for one partition.</summary>
internal sealed record ReadItem(BrokerError? Error, byte[] Bytes, Offset LogStart, Offset HighWatermark)
{
    public static ReadItem Of(FetchedSlices response)
    {
        using (response)
        {
            FetchedItem item = response.Items[0];
            var bytes = new byte[item.Slice.Length];
            item.Slice.CopyTo(0, bytes);
            return new ReadItem(item.Error, bytes, item.LogStart, item.HighWatermark);
        }
    }
}
