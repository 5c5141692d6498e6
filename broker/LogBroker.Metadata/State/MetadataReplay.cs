using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// Builds the state from the records of a metadata log or of its backup. Where records are missing, as after a trim, it keeps the state
/// that it has until it has read a whole snapshot (R52 in docs/internals/replication.md). One caller at a time; <see cref="State"/>,
/// <see cref="Snapshot"/> and <see cref="BytesAfterSnapshot"/> may be read on any thread.
/// </summary>
/// <param name="state">The state before the first record.</param>
/// <param name="features">The features that this node supports.</param>
public sealed class MetadataReplay(MetadataState state, IReadOnlyList<ClusterFeature> features)
{
    /// <summary>What a record in a batch of its own takes in the log, beside its value.</summary>
    private const int RecordOverheadBytes = 70;

    /// <summary>The parts of <see cref="_reading"/>, if the state must be loaded from them.</summary>
    private readonly List<ByteString> _parts = [];

    /// <summary>As much of a snapshot as was read.</summary>
    private SnapshotRange? _reading;

    /// <summary>The state at <see cref="Applied"/>. Loading a snapshot replaces the object.</summary>
    public MetadataState State { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = state;

    internal PreviousCredentials PreviousCredentials { get; } = new();

    /// <summary>Records before this offset are applied.</summary>
    public Offset Applied { get; private set; }

    /// <summary>The newest whole snapshot before <see cref="Applied"/>, or null.</summary>
    public SnapshotRange? Snapshot { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The size of the applied records after <see cref="Snapshot"/>.</summary>
    internal long BytesAfterSnapshot { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Begins with the state before the first record, to read a log or a backup that no replica has open.</summary>
    public static MetadataReplay Begin(
        NodeDefaults defaults, int segmentBytes, IReadOnlyList<BootstrapVoter> voters, IReadOnlyList<ClusterFeature> features) =>
        new(new MetadataState(defaults, MetadataPartition.TopicWith(segmentBytes, voters)), features);

    /// <summary>As the other overload, with a node's settings.</summary>
    public static MetadataReplay Begin(NodeSettings node, IReadOnlyList<BootstrapVoter> voters) =>
        Begin(NodeDefaults.Of(node), node.MetadataSegmentBytes, voters, node.SupportedFeatures);

    /// <summary>Applies a log's records up to a limit. Returns an error if one is unreadable.</summary>
    public BrokerError? Apply(PartitionLog log, Offset limit)
    {
        Offset from = _parts.Count > 0 ? _reading!.End : Applied;
        return LogReplayer.Run(log, ref from, limit, (batches, first, _) => Apply(batches, first));
    }

    /// <summary>Applies the records in these batches, starting at an offset.</summary>
    public BrokerError? Apply(ReadOnlyMemory<byte> batches, Offset from) =>
        LogReplayer.EachRecord(batches, Offset.Max(from, Applied), logged => Apply(logged, out _));

    /// <summary>Takes the next record that the log has.</summary>
    /// <param name="logged">The record.</param>
    /// <param name="applied">Its content; null unless it directly follows the applied records.</param>
    public BrokerError? Apply(in LogRecord logged, out MetadataRecord? applied)
    {
        applied = null;
        ReadOnlySpan<byte> value = logged.Value.GetValueOrDefault().Span;
        Result<MetadataRecord> read = MetadataRecord.Read(value, features);
        if (!read.IsOk)
        {
            return ErrorAt(logged.Offset, read.Error);
        }

        bool isNext = logged.Offset == Applied;
        if (isNext)
        {
            applied = read.Value;
            PreviousCredentials.OnRecord(State.Access, applied);
            State.Apply(applied, logged.Offset.Value, logged.TimestampMs);
            Applied = logged.Offset + 1;
            BytesAfterSnapshot += value.Length + RecordOverheadBytes;
        }

        if (read.Value is MetadataRecord.SnapshotPart part && TryAdd(part, logged.Offset))
        {
            if (!isNext)
            {
                _parts.Add(part.Bytes);
            }

            return part.Index + 1 == part.Count ? Complete() : null;
        }

        _reading = null;
        _parts.Clear();
        return null;
    }

    private static BrokerError ErrorAt(Offset offset, BrokerError error) =>
        error with { Message = $"{MetadataPartition.TopicName} offset {offset}: {error.Message}" };

    /// <summary>False for a part of a snapshot that lacks an earlier part, or that other records have interrupted (R51).</summary>
    private bool TryAdd(MetadataRecord.SnapshotPart part, Offset offset)
    {
        if (part.Start + part.Index != offset)
        {
            return false;
        }

        if (part.Index == 0)
        {
            _reading = new SnapshotRange(offset, offset, Bytes: 0);
            _parts.Clear();
        }

        if (_reading is not { } reading || reading.Start != part.Start || reading.End != offset)
        {
            return false;
        }

        _reading = reading with { End = offset + 1, Bytes = reading.Bytes + part.Bytes.Length };
        return true;
    }

    private BrokerError? Complete()
    {
        SnapshotRange snapshot = _reading!;
        _reading = null;
        if (_parts.Count > 0)
        {
            Result<MetadataState> loaded = State.LoadSnapshot(JoinParts(snapshot.Bytes), features);
            _parts.Clear();
            if (!loaded.IsOk)
            {
                return ErrorAt(snapshot.Start, loaded.Error);
            }

            PreviousCredentials.OnSnapshot(State.Access, loaded.Value.Access);
            State = loaded.Value;
            Applied = snapshot.End;
        }

        BytesAfterSnapshot = 0;
        Snapshot = snapshot;
        return null;
    }

    private byte[] JoinParts(int bytes)
    {
        var joined = new byte[bytes];
        int position = 0;
        foreach (ByteString part in _parts)
        {
            part.CopyTo(joined, position);
            position += part.Length;
        }

        return joined;
    }
}

/// <summary>Where a snapshot is in the metadata log.</summary>
/// <param name="Start">The offset of its first part. It has the state of the records before that.</param>
/// <param name="End">The offset after its last part.</param>
/// <param name="Bytes">Its size.</param>
public sealed record SnapshotRange(Offset Start, Offset End, int Bytes);
