using System.Text;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>What a node remembers of its store across restarts. Thread-safe. Rules: docs/internals/archive.md.</summary>
public sealed class StoreNotes(LogEnvironment logs, string url)
{
    /// <summary>The store id that the node has seen at its URL (A8); null before the first time.</summary>
    internal Guid? StoreId => logs.State.Get(StoreKey) is { Length: 16 } id ? new Guid(id, bigEndian: true) : null;

    private byte[] StoreKey => KeyOf($"archive-store/{url}");

    internal void NoteStoreId(Guid id) => Put(StoreKey, id.ToByteArray(bigEndian: true));

    /// <summary>Why the backup below a prefix was found to be of another history (A7); null if it never was.</summary>
    internal string? MismatchOf(string prefix) => logs.State.Get(MismatchKey(prefix)) is { } text ? Encoding.UTF8.GetString(text) : null;

    internal void NoteMismatch(string prefix, string mismatch) => Put(MismatchKey(prefix), Encoding.UTF8.GetBytes(mismatch));

    private static byte[] MismatchKey(string prefix) => KeyOf($"archive-mismatch/{prefix}");

    private static byte[] KeyOf(string name) => StateKey.OfNode(Encoding.UTF8.GetBytes(name));

    private void Put(byte[] key, byte[] value) => logs.StoreState(new StateBatch().Put(key, value), "storing a note on the archive");
}
