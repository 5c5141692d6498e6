using System.Buffers;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Server.Listeners;
using LogBroker.Storage;

namespace LogBroker.Server.GrpcApi;

/// <summary>One partition of a <see cref="FilteredFetch"/>: how far it was examined, and its matches. Not thread-safe.</summary>
internal sealed class FilteredPartition(FetchItem requested) : IDisposable
{
    private readonly Offset _from = requested.Offset;
    private readonly PooledBuffer _matches = new();
    private FetchedItem _bounds; // without its slice, which is disposed of after each fetch
    private Epoch _epoch;
    private BatchFilter? _scan;

    /// <summary>What to fetch next.</summary>
    public FetchItem Item { get; private set; } = requested;

    public BrokerError? Error { get; set; }

    public bool HasProgress => Item.Offset > _from;

    public bool HasBacklog => Item.Offset < _bounds.End;

    public int MatchedBytes => _matches.Length;

    /// <summary>Scans a slice without moving, so that the scan can be repeated. Returns the bytes that it has examined.</summary>
    public int Scan(LogSlice slice, IRecordMatcher matcher)
    {
        Discard();
        try
        {
            using SliceMemory batches = slice.Open();
            var range = new RecordRange(Item.Offset, slice.NextOffset, long.MinValue, long.MaxValue);
            _scan = new BatchFilter(matcher, range, static () => true);
            if (_scan.Look(batches.Bytes.Span) is { } error && _scan.Next == Item.Offset)
            {
                Error = Unreadable(error, batches.Bytes.Span);
            }

            return Math.Max(_scan.Bytes, _scan.Kept.Length);
        }
        catch (DiskException e)
        {
            Error = new BrokerError(
                ErrorCode.OffsetNotAvailable, $"offset {Item.Offset} of partition {Item.Partition} cannot be read now: {e.Message}");
            return 0;
        }
    }

    /// <summary>Forgets the last scan.</summary>
    public void Discard()
    {
        _scan?.Dispose();
        _scan = null;
    }

    /// <summary>Moves past what was scanned. After an error it stays, and keeps the bounds that came with its progress.</summary>
    public void Advance(in FetchedItem fetched)
    {
        Error ??= fetched.Error;
        if (Error is not null && HasProgress)
        {
            return;
        }

        _bounds = fetched;
        if (Error is null && _scan is { } scan && scan.Next > Item.Offset)
        {
            _matches.Write(scan.Kept.Span);
            Item = Item with { Offset = scan.Next, LastFetchedEpoch = fetched.LeaderEpoch };
            _epoch = scan.Epoch;
        }

        Discard();
    }

    /// <summary>Progress comes before an error, which the client's next fetch meets again.</summary>
    public FetchedPartition ToMessage(GrpcAddresses addresses) => new()
    {
        Topic = Item.Partition.Topic,
        Partition = Item.Partition.Partition,
        Error = Error is null || HasProgress ? null : addresses.ToStatus(Error),
        LogStartOffset = _bounds.LogStart.Value,
        HighWatermark = _bounds.End.Value,
        LeaderEpoch = _bounds.LeaderEpoch.Value,
        Batches = HasProgress ? UnsafeByteOperations.UnsafeWrap(CompleteBatches()) : ByteString.Empty,
    };

    public void Dispose()
    {
        Discard();
        _matches.Dispose();
    }

    /// <summary>Ends the matches with an empty batch for the last offset that was examined, unless they reach it.</summary>
    private ReadOnlyMemory<byte> CompleteBatches()
    {
        Offset end = _from;
        for (ReadOnlySpan<byte> rest = _matches.Written.Span; !rest.IsEmpty;)
        {
            var batch = new RecordBatch(rest);
            end = batch.NextOffset;
            rest = rest[batch.TotalBytes..];
        }

        if (end < Item.Offset)
        {
            EmptyBatch.Write(_matches.GetSpan(EmptyBatch.Bytes), _epoch, Item.Offset - 1, Item.Offset);
            _matches.Advance(EmptyBatch.Bytes);
        }

        return _matches.Written;
    }

    private BrokerError Unreadable(BrokerError error, ReadOnlySpan<byte> batches)
    {
        string skip = RecordBatch.TryParse(batches, int.MaxValue, out RecordBatch batch) == BatchFault.None
            ? $"; to skip its records, continue at offset {batch.NextOffset}"
            : "";
        return error with { Message = $"the batch of {Item.Partition} at offset {Item.Offset} cannot be filtered: {error.Message}{skip}" };
    }
}
