using System.Text;

namespace LogBroker.Archive;

/// <summary>
/// The note that a listed backup is of another history than the log (A7 in docs/internals/archive.md). It is an object of that backup, so
/// every leader lists it, and it is set aside with the backup. Calls throw the store's failures.
/// </summary>
internal sealed class OtherHistoryNote(ClusterStore store, string prefix, Backup backup)
{
    private readonly string _key = prefix + ArchiveKeys.OtherHistoryName;

    public bool IsInStore => backup.HasOtherHistoryNote;

    /// <summary>The node notes it first, because the store may refuse the object for a long time.</summary>
    public async Task Write(string mismatch)
    {
        if (store.Notes.MismatchOf(prefix) is null)
        {
            store.Notes.NoteMismatch(prefix, mismatch);
        }

        if (!IsInStore)
        {
            await store.Put(_key, Encoding.UTF8.GetBytes(mismatch + "\n"));
        }
    }

    public Task Delete() => store.Delete(_key);
}
