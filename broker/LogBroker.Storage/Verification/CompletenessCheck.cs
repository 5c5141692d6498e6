using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Compares the verified segments of a data directory with its <see cref="CleanShutdownFile"/>. The segments alone cannot show that the
/// first or the last of them are missing. Not thread-safe.
/// </summary>
public sealed class CompletenessCheck
{
    private readonly Dictionary<string, StoppedLog> _expected = [];
    private readonly Dictionary<string, (Offset Start, SegmentReport Last)> _found = [];
    private readonly VerifyFinding? _damagedFile;

    /// <param name="disk">Where the files are.</param>
    /// <param name="dataDirectory">The data directory; null for segments outside one.</param>
    public CompletenessCheck(IDisk disk, string? dataDirectory)
    {
        if (dataDirectory is null)
        {
            return;
        }

        string file = Path.Combine(dataDirectory, CleanShutdownFile.Name);
        try
        {
            if (CleanShutdownFile.Read(disk, dataDirectory) is { } logs)
            {
                _expected = logs.ToDictionary(log => Path.GetFullPath(Path.Combine(dataDirectory, log.Directory)));
            }
            else
            {
                _damagedFile = new VerifyFinding(VerifySeverity.Damage, file, 0, "has a wrong checksum, so it was not copied whole");
            }
        }
        catch (DiskException e)
        {
            _damagedFile = new VerifyFinding(VerifySeverity.Damage, file, 0, "cannot be read: " + e.Message);
        }
    }

    /// <summary>True if the start and the end of this partition's log are known.</summary>
    public bool Covers(string partition) => _expected.ContainsKey(Path.GetFullPath(partition));

    /// <summary>Takes the next segment of a partition, in order of offsets.</summary>
    public void Add(SegmentReport segment)
    {
        string partition = Path.GetFullPath(segment.Directory);
        _found[partition] = (_found.TryGetValue(partition, out var earlier) ? earlier.Start : segment.BaseOffset, segment);
    }

    /// <summary>Returns what is missing, once all segments are added.</summary>
    /// <param name="isSelected">Takes the full path of a partition's directory, and returns whether it was to be verified.</param>
    public IEnumerable<VerifyFinding> Findings(Func<string, bool> isSelected)
    {
        if (_damagedFile is not null)
        {
            yield return _damagedFile;
        }

        foreach ((string partition, StoppedLog log) in _expected.Where(entry => entry.Value.HasSegments && isSelected(entry.Key)))
        {
            if (!_found.TryGetValue(partition, out var found))
            {
                yield return Missing(partition, 0, $"has no segments, but had offsets {log.Start} up to {log.End.Offset}");
                continue;
            }

            if (found.Start > log.Start)
            {
                yield return Missing(partition, 0, $"begins at offset {found.Start}, but began at {log.Start}");
            }

            SegmentReport last = found.Last;
            LogPosition end = log.End;
            if (last.NextOffset < end.Offset || last.LastEpoch < end.Epoch)
            {
                yield return Missing(
                    last.File,
                    last.Bytes,
                    $"the log ends at offset {last.NextOffset} in epoch {last.LastEpoch}, but ended at {end.Offset} in epoch {end.Epoch}");
            }
        }
    }

    private static VerifyFinding Missing(string path, long position, string what) =>
        new(VerifySeverity.Damage, path, position, what + " when the broker stopped; if this is a copy, copy the directory again");
}
