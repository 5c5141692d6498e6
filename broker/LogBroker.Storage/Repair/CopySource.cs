using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>What a log has of a batch that another replica needs.</summary>
/// <param name="Batches">That batch and some after it, as far as they are intact and of its epoch; may be empty.</param>
/// <param name="LacksBatch">True if the batch is certainly not part of the log. One that is damaged or deleted is part of it.</param>
/// <param name="Start">The log start.</param>
/// <param name="SupersededUpto">See <see cref="PartitionLog.SupersededUpto"/>.</param>
public sealed record BatchCopies(ReadOnlyMemory<byte> Batches, bool LacksBatch, LogPosition Start, Offset SupersededUpto)
{
    /// <summary>If the batch is deleted: the epoch marker that is repeated before the first remaining batch, if that is known.</summary>
    public EpochMarker? FirstBatchMarker { get; init; }
}

/// <summary>One step of verifying a log for another replica has found no damage.</summary>
/// <param name="Until">The offset at which the next step begins.</param>
/// <param name="EndsSegment">True if a segment, or the log, ends there.</param>
public readonly record struct VerifiedBatches(Offset Until, bool EndsSegment);

/// <summary>A log as it is now, for the repair of another replica. Its calls may block, and change nothing. Any thread.</summary>
public interface ICopySource
{
    /// <summary>The end of the log, or of its part before the checkpoint.</summary>
    Offset End { get; }

    /// <summary>Reads the batch with an epoch and an offset, and some after it.</summary>
    /// <exception cref="DiskException">The directory could not be listed, or the process is at a limit.</exception>
    BatchCopies Read(LogPosition wanted);

    /// <summary>Verifies a step's worth of the segment that holds an offset, or the log start. Null at damage, and at the end.</summary>
    /// <param name="offset">The offset.</param>
    /// <param name="isFromSegmentStart">False to begin at the offset.</param>
    /// <exception cref="DiskException">The directory could not be listed, or the process is at a limit.</exception>
    VerifiedBatches? Verify(Offset offset, bool isFromSegmentStart);

    /// <summary>The next offset after the batch that holds one, at which an intact batch may begin; null at the end.</summary>
    /// <exception cref="DiskException">The directory could not be listed, or the process is at a limit.</exception>
    Offset? FindNextBatch(Offset offset);

    /// <summary>The header of the batch that holds an offset, even if the rest of it is damaged; empty if it cannot be found.</summary>
    /// <exception cref="DiskException">The directory could not be listed, or the process is at a limit.</exception>
    byte[] FindHeader(Offset offset);
}

/// <summary>
/// Reads copies of batches from a log that is open or closed, intact or damaged (R64 in docs/internals/replication.md). Damage does not
/// quarantine the log, and its files may change meanwhile. Changes nothing.
/// </summary>
/// <param name="env">The disk and the state store.</param>
/// <param name="id">The partition.</param>
/// <param name="directory">Its directory.</param>
/// <param name="epochs">The log's epoch markers.</param>
/// <param name="end">The end of the log, or of its part before the checkpoint.</param>
/// <param name="segments">The segments of an open log; null for a closed one, which may go on after <paramref name="end"/>.</param>
internal sealed class CopySource(LogEnvironment env, PartitionId id, string directory, LogEpochs epochs, Offset end, SegmentMap? segments)
    : ICopySource
{
    private const int BytesMax = 1024 * 1024;

    public Offset End => end;

    public BatchCopies Read(LogPosition wanted)
    {
        bool isKnown = wanted.Offset < end && epochs.Markers is [var first, ..] && first.Start <= wanted.Offset;
        bool hasBatch = isKnown && epochs.At(wanted.Offset) == wanted.Epoch;
        bool lacksBatch = isKnown ? !hasBatch : wanted.Offset >= end && segments is not null;
        ReadOnlyMemory<byte> batches = hasBatch ? ReadBatches(wanted.Offset) : default;

        // Loaded last, because they are stored before the files change. Batches before the start may have been emptied.
        EpochMarker start = StoredLogStart.Load(env.State, id) ?? new EpochMarker(Epoch.None, Offset.Zero);
        Offset cleaned = RecoveryCheckpoint.LoadCleanedUpto(env.State, id);
        Offset superseded = Offset.Max(cleaned, RecoveryCheckpoint.LoadSupersededUpto(env.State, id));
        return wanted.Offset < start.Start
            ? new BatchCopies(default, LacksBatch: false, start.Position, superseded) { FirstBatchMarker = FindFirstBatchMarker(start) }
            : new BatchCopies(batches, lacksBatch, start.Position, superseded);
    }

    public VerifiedBatches? Verify(Offset offset, bool isFromSegmentStart)
    {
        Offset held = Offset.Max(offset, StoredLogStart.Load(env.State, id)?.Start ?? Offset.Zero);
        (Offset baseOffset, Offset until) = SegmentOf(held);
        if (baseOffset == Offset.None || held >= end)
        {
            return null;
        }

        Offset from = isFromSegmentStart ? baseOffset : Offset.Max(offset, baseOffset);
        using FileWindow file = Open(baseOffset, until, out IntactBatches intact);
        for (long bytes = 0; from < until && bytes < SegmentCheck.StepBytesMax; bytes += intact.Current.Length)
        {
            if (!intact.TryFind(from) || intact.Damage is not null)
            {
                return null;
            }

            from = new RecordBatch(intact.Current.Span).NextOffset;
        }

        return new VerifiedBatches(Offset.Min(from, until), EndsSegment: from >= until);
    }

    public Offset? FindNextBatch(Offset offset)
    {
        Offset start = StoredLogStart.Load(env.State, id)?.Start ?? Offset.Zero;
        (Offset baseOffset, Offset until) = SegmentOf(offset);
        if (offset >= Offset.Max(start, end))
        {
            return null;
        }

        if (offset < start || baseOffset == Offset.None)
        {
            return offset < start ? start : until;
        }

        using FileWindow file = Open(baseOffset, until, out IntactBatches intact);
        return intact.TryFind(offset) ? new RecordBatch(intact.Current.Span).NextOffset : intact.SkipDamage(offset);
    }

    public byte[] FindHeader(Offset offset)
    {
        (Offset baseOffset, Offset until) = SegmentOf(offset);
        if (baseOffset == Offset.None)
        {
            return [];
        }

        using FileWindow file = Open(baseOffset, until, out IntactBatches intact);
        return intact.FindHeader(offset);
    }

    /// <summary>The last file that begins at or before an offset, or none; and where the next begins, or else the log ends.</summary>
    private (Offset Base, Offset Until) SegmentOf(Offset offset)
    {
        Offset[] bases = SegmentName.ListBases(env.Disk, directory);
        return (bases.LastOrDefault(first => first <= offset, Offset.None), Offset.Min(end, bases.FirstOrDefault(b => b > offset, end)));
    }

    private FileWindow Open(Offset baseOffset, Offset until, out IntactBatches intact)
    {
        var file = new FileWindow(env, SegmentName.PathOf(directory, baseOffset, SegmentName.Log));
        long? bytes = segments is null ? RecoveryCheckpoint.Load(env.State, id)?.BytesOf(baseOffset) : OpenSegment(baseOffset)?.Bytes;
        intact = new IntactBatches(file, baseOffset, epochs, () => IndexOf(baseOffset), until, bytes);
        return file;
    }

    /// <summary>A trim may put the start inside a batch, where no empty log can begin.</summary>
    private EpochMarker? FindFirstBatchMarker(EpochMarker start)
    {
        if (start.Start == end && segments is not null)
        {
            return start;
        }

        if (ReadBatches(start.Start) is not { IsEmpty: false } batches)
        {
            return null;
        }

        Offset first = new RecordBatch(batches.Span).BaseOffset;
        return first == Offset.Zero ? null : epochs.MarkersFrom(first)[0];
    }

    private ReadOnlyMemory<byte> ReadBatches(Offset from)
    {
        (Offset baseOffset, Offset until) = SegmentOf(from);
        if (baseOffset == Offset.None)
        {
            return default;
        }

        using FileWindow file = Open(baseOffset, until, out IntactBatches intact);
        var copies = new ArrayBufferWriter<byte>();
        Offset epochEnd = Offset.Min(end, epochs.NextStartAfter(from));
        while (from < epochEnd && intact.TryFind(from))
        {
            if (copies.WrittenCount > 0 && copies.WrittenCount + intact.Current.Length > BytesMax)
            {
                break;
            }

            copies.Write(intact.Current.Span);
            from = new RecordBatch(intact.Current.Span).NextOffset;
        }

        return copies.WrittenMemory;
    }

    private Segment? OpenSegment(Offset baseOffset) => segments?.Segments.FirstOrDefault(open => open.Base == baseOffset);

    private IndexEntries? IndexOf(Offset baseOffset) => OpenSegment(baseOffset) is { } segment
        ? segment.Index.TryEntries(env.Disk, segment.Bytes)
        : new SegmentIndex(directory, baseOffset).TryLoadOffsets(env.Disk);
}
