using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The state that the steps of <see cref="LogRecovery"/> share: the log so far, its files and its stored state.</summary>
internal sealed class RecoveringLog(LogEnvironment env, PartitionId id, string directory, TopicConfig config)
{
    public LogEnvironment Env { get; } = env;

    public PartitionId Id { get; } = id;

    public string Directory { get; } = directory;

    public TopicConfig Config { get; } = config;

    /// <summary>The last known flush; null when there is no usable one.</summary>
    public RecoveryCheckpoint? Checkpoint { get; set; }

    /// <summary>The log start, with the voter sets of its epoch.</summary>
    public EpochMarker StartMarker { get; set; }

    /// <summary>The log start.</summary>
    public LogPosition Start => StartMarker.Position;

    /// <summary>The segments so far.</summary>
    public List<Segment> Segments { get; } = [];

    /// <summary>The epoch markers of the segments so far.</summary>
    public LogEpochs Epochs { get; set; } = LogEpochs.None;

    /// <summary>The offset after the last record so far.</summary>
    public Offset End { get; set; }

    /// <summary>Reads the copy of the last epoch marker that begins every segment but the first. Throws if it is missing.</summary>
    public EpochMarker RepeatedMarkerOf(Offset baseOffset) =>
        FindRepeatedMarker(baseOffset) ?? throw Damaged(PathOf(baseOffset), 0, "the first segment lacks a leading repeated epoch marker");

    /// <summary>The repeated epoch marker of a file; null when it begins with something else.</summary>
    public EpochMarker? FindRepeatedMarker(Offset baseOffset)
    {
        using IDiskFile file = Env.Disk.Open(PathOf(baseOffset), DiskAccess.ReadOnly);
        var bytes = new byte[EpochMarker.BytesMax];
        int count = file.Read(0, bytes);
        return EpochMarker.TryRead(bytes.AsSpan(0, count), out EpochMarker first) == BatchFault.None && first.Start == baseOffset
            ? first
            : null;
    }

    public Segment OpenSegment(Offset baseOffset)
    {
        SegmentFile file = Env.Files.Open(PathOf(baseOffset), DiskAccess.ReadWrite);
        return new Segment(Env, Directory, baseOffset, file, file.Length);
    }

    public void DeleteFiles(Offset baseOffset)
    {
        Env.Disk.DeleteFile(SegmentName.PathOf(Directory, baseOffset, SegmentName.OffsetIndex));
        Env.Disk.DeleteFile(SegmentName.PathOf(Directory, baseOffset, SegmentName.TimeIndex));
        Env.Disk.DeleteFile(PathOf(baseOffset));
    }

    /// <summary>Takes a segment out of the log, and keeps its bytes. Returns their path. The caller syncs the directory.</summary>
    public string RenameToCut(Offset baseOffset)
    {
        string kept = UnusedCutPath(baseOffset, 0);
        Env.Disk.Rename(PathOf(baseOffset), kept);
        return kept;
    }

    /// <summary>Names the file for the bytes of a segment from a position on. It never replaces an earlier one.</summary>
    public string UnusedCutPath(Offset baseOffset, long from)
    {
        string stem = SegmentName.PathOf(Directory, baseOffset, FormattableString.Invariant($".{from}"));
        string path = stem + SegmentName.Cut;
        for (int number = 2; Env.Disk.FileExists(path); number++)
        {
            path = FormattableString.Invariant($"{stem}.{number}{SegmentName.Cut}");
        }

        return path;
    }

    public string PathOf(Offset baseOffset) => SegmentName.PathOf(Directory, baseOffset, SegmentName.Log);

    public static LogDamageException Damaged(string path, long position, string reason) =>
        new(new LogDamage(path, position, reason));
}
