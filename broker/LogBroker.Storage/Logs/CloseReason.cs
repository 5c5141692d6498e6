using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Why a log does not open, or refuses all reads and writes until its owner has closed it. This file has every kind.</summary>
public abstract record CloseReason
{
    private protected CloseReason(string file, string reason) => (File, Reason) = (file, reason);

    /// <summary>The file that it is about, or the log's directory.</summary>
    public string File { get; }

    /// <summary>What is wrong, in words.</summary>
    public string Reason { get; }

    public sealed override string ToString() =>
        this is LogDamage damage ? $"{File} at byte {damage.Position}: {Reason}" : $"{File}: {Reason}";
}

/// <summary>A place in a log that is corrupt, unreadable or missing. The files stay as they are until a repair.</summary>
public record LogDamage : CloseReason
{
    public LogDamage(string file, long position, string reason)
        : base(file, reason) => Position = position;

    /// <summary>The byte at which the bad entry begins.</summary>
    public long Position { get; }
}

/// <summary>A read of the file failed. Its bytes may be intact.</summary>
public sealed record UnreadableFile : LogDamage
{
    internal UnreadableFile(string file, DiskException error)
        : base(file, 0, error.Message)
    {
    }
}

/// <summary>The log's files begin after its stored start.</summary>
public sealed record MissingSegments : LogDamage
{
    internal MissingSegments(string directory, Offset start, Offset first)
        : base(directory, 0, $"the segments from the log start {start} up to offset {first} are missing") => Before = first;

    /// <summary>The offset of the first file.</summary>
    public Offset Before { get; }
}

/// <summary>No damage is known: disk space or file descriptors ran out, and opening the log again may succeed.</summary>
public sealed record ResourceShortage(string File, string Reason) : CloseReason(File, Reason);

/// <summary>Nothing is damaged, but the other replicas have lost or deleted part of the log. It is replaced by an empty one.</summary>
public sealed record AbandonedLog(string File) : CloseReason(File, "the other replicas no longer have all that it holds");

/// <summary>
/// Nothing is damaged, but the other replicas have lost the log's newest entries. It reopens without its stored high watermark, so that
/// they can be truncated.
/// </summary>
public sealed record AbandonedTail(string File) : CloseReason(File, "the other replicas no longer have its newest entries");
