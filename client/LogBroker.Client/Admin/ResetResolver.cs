using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Resolves the position of a reset to offsets, and collects the clamps. An offset is valid up to the high watermark, because a group may
/// read uncommitted records. The end is the last stable offset, so that a reader of committed records skips no open transaction. For one
/// plan; not thread-safe.
/// </summary>
/// <param name="calls">The client's calls.</param>
/// <param name="metadata">Its metadata.</param>
/// <param name="before">The group's committed offsets.</param>
internal sealed class ResetResolver(BrokerCalls calls, MetadataCache metadata, IReadOnlyDictionary<TopicPartition, long> before)
{
    private readonly OffsetFinder _committed = new(calls, metadata);
    private readonly OffsetFinder _uncommitted = new(calls, metadata) { Isolation = ReadIsolation.Uncommitted };

    public List<OffsetChange> Changes { get; } = [];

    public List<OffsetClamp> Clamps { get; } = [];

    /// <summary>Adds a position in some partitions of a topic, or with null in all.</summary>
    public async Task AddAsync(string topic, Position to, int[]? partitions, CancellationToken cancellation)
    {
        IReadOnlyList<ListedOffset> starts =
            await _uncommitted.ListAsync(topic, Position.Start, partitions, cancellation).ConfigureAwait(false);
        int[] numbers = [.. starts.Select(static start => start.Partition)];
        Task<IReadOnlyList<ListedOffset>> FindAsync(OffsetFinder finder, Position position) =>
            finder.ListAsync(topic, position, numbers, cancellation);

        // The high watermark comes first: a last stable offset that is read later is lower only if a transaction is open.
        IReadOnlyList<ListedOffset> highWatermarks = await FindAsync(_uncommitted, Position.End).ConfigureAwait(false);
        IReadOnlyList<ListedOffset>? stable = to.Kind is PositionKind.BeforeEnd or PositionKind.Timestamp
            ? await FindAsync(_committed, Position.End).ConfigureAwait(false)
            : null;
        IReadOnlyList<ListedOffset> found = to.Kind switch
        {
            PositionKind.Offset => [.. starts.Zip(highWatermarks, (start, end) => Clamp(to.Value, start, end))],
            PositionKind.BeforeEnd => await FindAsync(_committed, to).ConfigureAwait(false),
            _ => await FindAsync(_uncommitted, to).ConfigureAwait(false),
        };
        for (int i = 0; i < numbers.Length; i++)
        {
            Add(to, found[i], starts[i].Offset, highWatermarks[i].Offset, stable?[i].Offset);
        }
    }

    /// <summary>Adds an offset for each of some partitions of a topic; -1 deletes the committed offset.</summary>
    /// <exception cref="LogBrokerException">An offset is after its partition's high watermark.</exception>
    public async Task AddAsync(string topic, IReadOnlyDictionary<int, long> offsets, CancellationToken cancellation)
    {
        int[] partitions = [.. offsets.Keys];
        IReadOnlyList<ListedOffset> starts =
            await _uncommitted.ListAsync(topic, Position.Start, partitions, cancellation).ConfigureAwait(false);
        IReadOnlyList<ListedOffset> ends =
            await _uncommitted.ListAsync(topic, Position.End, partitions, cancellation).ConfigureAwait(false);
        foreach ((ListedOffset start, ListedOffset end) in starts.Zip(ends))
        {
            long offset = offsets[start.Partition];
            if (offset < -1 || offset > end.Offset)
            {
                throw new LogBrokerException(
                    ErrorCode.OffsetOutOfRange,
                    $"offset {offset} is not in {topic}/{start.Partition}, which has {start.Offset} to {end.Offset}")
                {
                    Topic = topic,
                    Partition = start.Partition,
                };
            }

            if (offset == -1)
            {
                Changes.Add(new OffsetChange(topic, start.Partition, CommittedIn(start), -1));
            }
            else
            {
                Add(Position.At(offset), Clamp(offset, start, end), start.Offset, end.Offset, lastStable: null);
            }
        }
    }

    private static ListedOffset Clamp(long offset, ListedOffset start, ListedOffset end) =>
        end with { Offset = Math.Clamp(offset, start.Offset, Math.Max(start.Offset, end.Offset)) };

    private long CommittedIn(ListedOffset partition) =>
        before.GetValueOrDefault(new TopicPartition(partition.Topic, partition.Partition), -1);

    private void Add(Position to, ListedOffset found, long start, long highWatermark, long? lastStable)
    {
        long committed = CommittedIn(found);
        long after = found.Offset;
        OffsetClamp? clamp = OffsetClamp.Of(to, found, start, lastStable ?? highWatermark);
        bool meansEnd = to == Position.End || (to.Kind == PositionKind.Timestamp && found.Timestamp is null);
        if (lastStable is { } stable && stable < highWatermark && (meansEnd || to.Kind == PositionKind.BeforeEnd))
        {
            Clamps.Add(new OffsetClamp(found.Topic, found.Partition, OffsetClampKind.OpenTransaction, stable));
            if (meansEnd)
            {
                // A group that has read uncommitted records must not go back.
                after = committed > stable && committed <= highWatermark ? committed : stable;
            }
        }

        if (clamp is not null)
        {
            Clamps.Add(clamp with { Limit = after });
        }

        Changes.Add(new OffsetChange(found.Topic, found.Partition, committed, after)
        {
            DeletedOffset = to.Kind == PositionKind.Offset && to.Value < start ? to.Value : null,
        });
    }
}
