using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>Work on the archive cannot go on now. Like a failure of the store, it is reported and tried again.</summary>
public class ArchiveException(string message) : IOException(message);

/// <summary>Offsets that the archive should have are missing, or their object is damaged (A11 in docs/internals/archive.md).</summary>
public sealed class ArchiveDamageException(Offset from, Offset until, string key, string problem)
    : ArchiveException($"offsets {from} to {until - 1} cannot be read from the archive: {(key.Length > 0 ? $"in {key}, " : "")}{problem}")
{
    internal Offset From => from;

    internal Offset Until => until;

    /// <summary>Empty if no object has the offsets.</summary>
    internal string Key => key;

    internal string Problem => problem;

    internal static ArchiveDamageException Hole(Offset from, Offset until) => new(from, until, "", "no object has them");

    internal static ArchiveDamageException In(ArchiveObject stored, string problem) =>
        new(stored.Name.First, stored.Until, stored.Key, problem);
}
