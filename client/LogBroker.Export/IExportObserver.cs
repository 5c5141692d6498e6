using LogBroker.Export.Files;

namespace LogBroker.Export;

/// <summary>Is told how an export goes, on any thread.</summary>
internal interface IExportObserver
{
    /// <summary>The offsets between the ends of the files and those of the partitions, as the run begins.</summary>
    void OnStart(long offsets);

    /// <summary>The files end this many offsets later than before, whichever run has stored them.</summary>
    void OnProgress(long offsets);

    /// <summary>This run has stored a file.</summary>
    void OnFile(int records, long bytes);

    void OnUndecoded(UndecodedRecords records);

    /// <summary>The run goes on after offsets that were deleted before their export.</summary>
    void OnGap(int partition, long firstOffset, long nextOffset);

    /// <summary>The group's offsets could not be committed. The run goes on, and tries again.</summary>
    void OnCommitFailed(string reason);
}
