using System.Globalization;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Server;

/// <summary>
/// The partitions of one fetch stream and their positions. It makes the next fetch, and turns its result into a response. Partitions take
/// turns, so that one with a backlog starves no other. Not thread-safe.
/// </summary>
internal sealed class StreamedPartitions(StreamFetchOptions options)
{
    /// <summary>Keeps a stream with a short <c>max_wait_ms</c> from sending heartbeats without pause.</summary>
    private const int HeartbeatMsMin = 500;

    private readonly int _bytesMin = options.MaxWaitMs == 0 ? 1 : FetchRequests.BytesMinOf(options.MinBytes);
    private readonly List<Streamed> _partitions = [];
    private readonly Dictionary<long, Streamed> _byId = [];

    /// <summary>The items of the current fetch. The first is the partition whose turn it is.</summary>
    private readonly List<FetchItem> _items = [];
    private int _turn;

    public int Count => _partitions.Count;

    public string[] Topics => [.. _partitions.Select(static p => p.Next.Partition.Topic).Distinct()];

    /// <summary>Removes and adds the partitions of a request. After an error the stream must end.</summary>
    public BrokerError? Apply(StreamFetchRequest request)
    {
        foreach (long id in request.Remove)
        {
            _byId.Remove(id);
        }

        DropRemoved();
        if (ErrorMap.TooMany("the stream", Count + request.Add.Count, Limits.PartitionsPerNodeMax) is { } tooMany)
        {
            return tooMany;
        }

        foreach (StreamFetchPartition add in request.Add)
        {
            var streamed = new Streamed(add);
            if (!_byId.TryAdd(add.Id, streamed))
            {
                return ErrorMap.Invalid("add.id", add.Id.ToString(CultureInfo.InvariantCulture), "is in the stream already; use another");
            }

            _partitions.Add(streamed);
        }

        return null;
    }

    /// <summary>The next fetch. It is valid until the next call of any method but <see cref="Advance"/>.</summary>
    public FetchCommand NextFetch(int creditBytes)
    {
        // A partition with a backlog fills a response by itself, so the others need not be looked at.
        bool isAlone = _partitions[_turn].HasBacklog && _bytesMin == 1;
        bool areAllReported = true;
        _items.Clear();
        for (int i = 0; i < (isAlone ? 1 : Count); i++)
        {
            _items.Add(InTurn(i).Next);
            areAllReported &= InTurn(i).IsReported;
        }

        int waitMs = _bytesMin > 1 ? options.MaxWaitMs
            : isAlone || !areAllReported ? 0
            : Math.Max(options.MaxWaitMs, HeartbeatMsMin);
        return new FetchCommand(_items, _bytesMin, Math.Min(creditBytes, FetchRequests.BytesMaxOf(options.MaxBytes)), waitMs)
        {
            AllowsFollower = options.AllowFollower,
        };
    }

    /// <summary>Fills a response with the result of the last fetch, and moves past it. Returns the bytes of its batches.</summary>
    public long Advance(FetchAnswer fetched, FetchOut response)
    {
        long bytes = 0;
        int? firstLeftOut = null;
        response.Partitions.Clear();
        for (int i = 0; i < fetched.Items.Length; i++)
        {
            ref readonly FetchedItem item = ref fetched.Items[i];
            Streamed streamed = InTurn(i);
            if (item.Slice.Length > 0 || item.Error is not null || !streamed.IsReported)
            {
                response.Add(streamed.Next.Partition, item, streamed.Id);
            }

            bytes += item.Slice.Length;
            if (!streamed.Advance(item))
            {
                _byId.Remove(streamed.Id);
            }
            else if (i > 0 && item.Slice.Length == 0 && streamed.HasBacklog)
            {
                firstLeftOut ??= i;
            }
        }

        if (fetched.Items.Length == 1 && _byId.Count < Count)
        {
            // Spares a search through all partitions for each one that ends.
            _partitions.RemoveAt(_turn);
        }
        else
        {
            _turn += firstLeftOut ?? 1;
        }

        DropRemoved();
        return bytes;
    }

    private Streamed InTurn(int index) => _partitions[(_turn + index) % Count];

    private void DropRemoved()
    {
        if (_byId.Count < Count)
        {
            _partitions.RemoveAll(p => !_byId.ContainsKey(p.Id));
        }

        _turn %= Math.Max(1, Count);
    }

    private sealed class Streamed(StreamFetchPartition added)
    {
        private readonly long _until = added.HasUntilOffset ? added.UntilOffset : long.MaxValue;

        public long Id { get; } = added.Id;

        public FetchItem Next { get; private set; } = FetchRequests.ItemOf(added.From);

        /// <summary>True once the client has got its high watermark.</summary>
        public bool IsReported { get; private set; }

        public bool HasBacklog { get; private set; }

        /// <summary>Returns false when the partition leaves the stream.</summary>
        public bool Advance(in FetchedItem item)
        {
            if (item.Slice.Length > 0)
            {
                Next = Next with { Offset = item.Slice.NextOffset };
            }

            IsReported = true;
            HasBacklog = Next.Offset < item.HighWatermark;
            return item.Error is null && Next.Offset.Value < _until;
        }
    }
}
