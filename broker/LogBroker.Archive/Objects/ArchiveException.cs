using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>Work on the archive cannot go on now. Like a failure of the store, it is reported and tried again.</summary>
internal class ArchiveException(string message) : IOException(message);

/// <summary>Offsets that the archive should have are missing, or their object is damaged (A11 in docs/internals/archive.md).</summary>
internal sealed class ArchiveDamageException(Offset from, Offset until, string key, string problem)
    : ArchiveException($"offsets {from} to {until - 1} cannot be read from the archive: {(key.Length > 0 ? $"in {key}, " : "")}{problem}")
{
    public Offset From => from;

    public Offset Until => until;

    /// <summary>Empty if no object has the offsets.</summary>
    public string Key => key;

    public string Problem => problem;

    public static ArchiveDamageException Hole(Offset from, Offset until) => new(from, until, "", "no object has them");

    public static ArchiveDamageException In(ArchiveObject stored, string problem) =>
        new(stored.Name.First, stored.Until, stored.Key, problem);
}
