using System.Collections.Immutable;
using System.Text;
using LogBroker.Kafka;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>A partition with batches as Kafka stores them. The test changes it while the mirror reads it.</summary>
internal sealed class FakeLog
{
    public const long FirstTimestampMs = 1_600_000_000_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, long> _open = [];
    private readonly List<(SourceAbortedTransaction Transaction, long Marker)> _aborted = [];

    public ImmutableList<byte[]> Batches { get; private set; } = [];

    public int LeaderEpoch { get; private set; } = 57;

    public long Start { get; set; }

    public long End { get; set; }

    /// <summary>Fetches return no records and no error, as when Kafka's remote storage is slow.</summary>
    public bool IsSlow { get; set; }

    public long Stable
    {
        get
        {
            lock (_lock)
            {
                return _open.Values.Append(End).Min();
            }
        }
    }

    /// <summary>The records that <see cref="Fill"/> writes, as a consumer shows them.</summary>
    public static string[] Filled(long from, int count) => [.. Enumerable.Range(0, count).Select(i => $"{from + i}:k{from + i}=v")];

    public long OffsetOf(SourceOffsetKind kind) => kind switch
    {
        SourceOffsetKind.LogStart => Start,
        SourceOffsetKind.LastStable => Stable,
        SourceOffsetKind.HighWatermark => End,
        _ => Batches is [var first, ..] ? Math.Max(Start, new RecordBatch(first).BaseOffset.Value) : -1,
    };

    /// <summary>Appends batches of ten records.</summary>
    public FakeLog Fill(int records, long producer = 0)
    {
        foreach (string[] some in Filled(End, records).Chunk(10))
        {
            Append(string.Join(' ', some.Select(r => r.Split(':')[1])), producer);
        }

        return this;
    }

    /// <summary>Appends a batch such as "a=1 b=2 a", where a key alone is a tombstone.</summary>
    public FakeLog Append(string records, long producer = 0, bool inTransaction = false, string header = "h", int lateMs = 0)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax, CompressionCodec.Lz4);
        foreach (byte[][] fields in records.Split(' ').Select(r => r.Split('=').Select(Encoding.UTF8.GetBytes).ToArray()))
        {
            long timestampMs = FirstTimestampMs + End + builder.RecordsCount + lateMs;
            Assert.True(builder.TryAppend(timestampMs, fields[0], fields.ElementAtOrDefault(1), [new(header, fields[0])]));
        }

        byte[] batch = builder.Finish(new ProducerId(producer), 0, (int)(End % int.MaxValue)).ToArray();
        BatchHeader.StampTransactional(batch, inTransaction);
        BatchHeader.StampCrc(batch);
        lock (_lock)
        {
            _ = inTransaction && _open.TryAdd(producer, End);
            return Append(batch);
        }
    }

    public FakeLog Append(byte[] batch)
    {
        lock (_lock)
        {
            BatchHeader.StampBaseOffset(batch, new Offset(End));
            BatchHeader.StampLeaderEpoch(batch, new Epoch(LeaderEpoch));
            (Batches, End) = (Batches.Add(batch), new RecordBatch(batch).NextOffset.Value);
            return this;
        }
    }

    public FakeLog EndTransaction(long producer, bool commits)
    {
        byte[] marker = new byte[TransactionMarker.Bytes];
        TransactionMarker.Write(marker, new ProducerId(producer), 0, 0, commits, FirstTimestampMs);
        lock (_lock)
        {
            if (_open.Remove(producer, out long first) && !commits)
            {
                _aborted.Add((new(producer, first), End));
            }

            return Append(marker);
        }
    }

    /// <summary>Elects a leader that lacks the records from an offset on, and that has written others before anyone fetches.</summary>
    public void ElectUncleanly(long end, Action<FakeLog>? write = null)
    {
        lock (_lock)
        {
            (Batches, End) = (Batches.RemoveAll(b => new RecordBatch(b).BaseOffset.Value >= end), end);
            LeaderEpoch++;
            write?.Invoke(this);
        }
    }

    /// <summary>Removes records, and the batches that become empty. Batches with tombstones get a delete horizon.</summary>
    public FakeLog Compact(params long[] offsets)
    {
        var rewriter = new BatchRewriter();
        byte[]? Rewrite(byte[] batch) => rewriter.Rewrite(batch, new Without(offsets), long.MaxValue / 4) switch
        {
            RewriteOutcome.Unchanged => batch,
            RewriteOutcome.Changed => rewriter.Result.ToArray(),
            _ => null,
        };
        Batches = [.. Batches.Select(Rewrite).OfType<byte[]>()];
        return this;
    }

    public FetchedPartition Fetch(FetchPosition position, int bytesMax, bool isFirst)
    {
        lock (_lock)
        {
            KafkaError error = position.LeaderEpoch >= 0 && position.LeaderEpoch != LeaderEpoch ? KafkaError.FencedLeaderEpoch
                : position.Offset < Start || position.Offset > End ? KafkaError.OffsetOutOfRange
                : KafkaError.None;
            long stable = Stable;
            List<byte> bytes = [];
            foreach (byte[] batch in Batches.Where(b => new RecordBatch(b).LastOffset.Value is var o && o >= position.Offset && o < stable)
                .Where(_ => !IsSlow)
                .TakeWhile(b => error == KafkaError.None && (bytes.Count + b.Length <= bytesMax || (isFirst && bytes.Count == 0))))
            {
                bytes.AddRange(batch);
            }

            SourceAbortedTransaction[] aborted =
                [.. _aborted.Where(a => a.Marker >= position.Offset).Select(a => a.Transaction).OrderBy(a => a.FirstOffset)];
            return new FetchedPartition(position.Partition, error, Start, stable, End, aborted, bytes.ToArray());
        }
    }

    private sealed class Without(long[] offsets) : IRecordFilter
    {
        public bool Keeps(Offset offset, ReadOnlySpan<byte> key, bool isTombstone) => !offsets.Contains(offset.Value);
    }
}
