using System.Globalization;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;

namespace LogBroker.Server.GrpcApi;

/// <summary>
/// The partitions of one fetch stream and their positions. Builds the next fetch and turns its result into a response. Partitions are
/// served round-robin, so that one with a backlog starves no other. Not thread-safe.
/// </summary>
internal sealed class StreamedPartitions(StreamFetchOptions options)
{
    /// <summary>Keeps a stream with a short <c>max_wait_ms</c> from sending heartbeats without pause.</summary>
    private const int HeartbeatMsMin = 500;

    private readonly int _bytesMin = options.MaxWaitMs == 0 ? 1 : FetchRequests.BytesMinOf(options.MinBytes);
    private readonly Dictionary<long, LinkedListNode<StreamedPartition>> _byId = [];

    /// <summary>In round-robin order.</summary>
    private readonly LinkedList<StreamedPartition> _partitions = [];

    /// <summary>The items of the current fetch: those of the first partitions.</summary>
    private readonly List<FetchItem> _items = [];
    private readonly IdlePartitions _idle = new();

    /// <summary>True when a change may have interrupted a long poll. Waiting in full again would delay the heartbeat.</summary>
    private bool _isResponseDue;

    public int Count => _partitions.Count;

    public string[] Topics => [.. _partitions.Select(static p => p.Next.Partition.Topic).Distinct()];

    /// <summary>Removes and adds the partitions of a request. After an error the stream must end.</summary>
    public BrokerError? Apply(StreamFetchRequest request)
    {
        _isResponseDue = Count > 0;
        foreach (long id in request.Remove)
        {
            Remove(id);
        }

        if (RequestErrors.TooMany("the stream", Count + request.Add.Count, Limits.PartitionsPerNodeMax) is { } tooMany)
        {
            return tooMany;
        }

        foreach (StreamFetchPartition add in request.Add)
        {
            var streamed = new LinkedListNode<StreamedPartition>(new StreamedPartition(add));
            if (!_byId.TryAdd(add.Id, streamed))
            {
                return RequestErrors.Invalid(
                    "add.id", add.Id.ToString(CultureInfo.InvariantCulture), "is in the stream already; use another");
            }

            _partitions.AddLast(streamed);
        }

        return null;
    }

    /// <summary>The next fetch. It is valid until the next call of any method but <see cref="Advance"/>.</summary>
    public FetchCommand NextFetch(int creditBytes)
    {
        int waitMs = _isResponseDue ? 0 : _bytesMin > 1 ? options.MaxWaitMs : Math.Max(options.MaxWaitMs, HeartbeatMsMin);
        _items.Clear();
        foreach (StreamedPartition streamed in _partitions)
        {
            _items.Add(streamed.Next);
            if (!streamed.IsReported && _bytesMin <= 1)
            {
                waitMs = 0;
            }

            if (streamed is { HasBacklog: true, IsArchived: false })
            {
                // It fills the response, so the partitions after it can be skipped.
                waitMs = 0;
                break;
            }
        }

        return new FetchCommand(_items, _bytesMin, Math.Min(creditBytes, FetchRequests.BytesMaxOf(options.MaxBytes)), waitMs)
        {
            AllowsFollower = options.AllowFollower,
            ReadsUncommitted = options.Isolation == Isolation.Uncommitted,
            PassesBatchesOn = true,
            Idle = _idle,
        };
    }

    /// <summary>Fills a response with the result of the last fetch, and moves past it. Returns the bytes of its batches.</summary>
    public long Advance(FetchedSlices fetched, FetchOut response)
    {
        long bytes = 0;
        _isResponseDue = false;
        response.Partitions.Clear();
        LinkedListNode<StreamedPartition>? next = _partitions.First;
        foreach (ref readonly FetchedItem item in fetched.Items)
        {
            LinkedListNode<StreamedPartition> node = next!;
            StreamedPartition streamed = next!.Value;
            next = next.Next;
            if (item.Slice.Length > 0 || item.Error is not null || !streamed.IsReported)
            {
                response.Add(streamed.Next.Partition, item, streamed.Id);
            }

            bytes += item.Slice.Length;
            if (!streamed.Advance(item, mayBeFull: bytes > 0))
            {
                Remove(streamed.Id);
            }
            else if (item.Slice.Length > 0 || !streamed.HasBacklog)
            {
                // Only a partition that did not fit keeps its place.
                _partitions.Remove(node);
                _partitions.AddLast(node);
            }
        }

        return bytes;
    }

    private void Remove(long id)
    {
        if (_byId.Remove(id, out LinkedListNode<StreamedPartition>? node))
        {
            _partitions.Remove(node);
        }
    }

    private sealed class StreamedPartition(StreamFetchPartition added)
    {
        private readonly long _until = added.HasUntilOffset ? added.UntilOffset : long.MaxValue;

        public long Id { get; } = added.Id;

        public FetchItem Next { get; private set; } = FetchRequests.ItemOf(added.From);

        /// <summary>True once the client has got its high watermark.</summary>
        public bool IsReported { get; private set; }

        /// <summary>True when the last response had no space for all of its records.</summary>
        public bool HasBacklog { get; private set; }

        /// <summary>True while it is read from the archive. The other partitions must not wait for that.</summary>
        public bool IsArchived { get; private set; }

        /// <summary>Returns false when the partition leaves the stream.</summary>
        public bool Advance(in FetchedItem item, bool mayBeFull)
        {
            if (item.Slice.Length > 0)
            {
                Next = Next with { Offset = item.Slice.NextOffset, LastFetchedEpoch = Epoch.None };
            }

            IsReported = true;
            HasBacklog = mayBeFull && Next.Offset < item.End && !item.IsDownloading;
            IsArchived = item.IsArchived;
            return item.Error is null && Next.Offset.Value < _until;
        }
    }
}
