namespace LogBroker.Storage;

/// <summary>Maps offsets to file positions, using segment indexes (rebuilt when unusable) and read cursors. Any thread.</summary>
internal sealed class LogIndexes(PublishedLog log)
{
    /// <summary>The file positions at which recent reads ended.</summary>
    public ReadCursors Cursors { get; } = new();

    public LogEpochs Epochs => log.Epochs;

    /// <summary>The entries of a segment's index, rebuilt from the log when the files cannot be used.</summary>
    public IndexEntries EntriesOf(Segment segment) =>
        segment.Index.TryEntries(log.Env.Disk, segment.Bytes) is { } entries ? entries : Rebuild(segment);

    /// <summary>Builds the index of a closed segment from its log.</summary>
    public IndexEntries Rebuild(Segment segment)
    {
        StorageLog.IndexRebuilt(log.Env.Log, log.Id, segment.Path);
        var rebuilt = new SegmentIndex(log.Directory, segment.Base);
        using var scanner = new BatchScanner(segment.File, 0);
        while (scanner.NextPosition < segment.Bytes)
        {
            if (scanner.MoveNext() != ScanStep.Batch)
            {
                throw new LogDamageException(new LogDamage(segment.Path, scanner.Position, scanner.Fault));
            }

            if (!scanner.Current.IsEpochMarker)
            {
                rebuilt.Add(scanner.Current, scanner.Position, log.Config.IndexIntervalBytes);
            }
        }

        IndexEntries entries = segment.Index.Replace(log.Env.Disk, rebuilt, save: !segment.IsRetired && segment.IsLinked);
        if (segment.IsRetired && segment.IsLinked)
        {
            segment.Index.DropFiles(log.Env.Disk);
        }

        return entries;
    }
}
