namespace LogBroker.Storage;

/// <content>Keeps older versions out while a replica is in doubt (R68 in docs/internals/replication.md).</content>
public sealed partial class DataDirectory
{
    /// <summary>Call it before a replica's doubt is stored. Durable when it returns.</summary>
    /// <exception cref="DiskException">A file operation failed; after a full disk it can be tried again.</exception>
    public void RecordDoubt()
    {
        if (!Meta.HasDoubt)
        {
            ChangeMeta(meta => meta with { HasDoubt = true });
        }
    }

    /// <summary>Allows a downgrade again, unless a replica is still in doubt. Call it at a clean shutdown, with all logs closed.</summary>
    public void ForgetEndedDoubt(IStateStore state)
    {
        if (!Meta.HasDoubt || state.Scan(StateKey.OfPartitions()).Any(entry => IsDoubt(entry.Key, entry.Value)))
        {
            return;
        }

        try
        {
            ChangeMeta(meta => meta with { HasDoubt = false });
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            // The next clean shutdown does it.
        }
    }

    private static bool IsDoubt(byte[] key, byte[] value) => StateKey.KindOf(key) switch
    {
        StateKind.EpochInDoubt => true,
        StateKind.TailLoss => StoredTailLoss.Read(value) >= TailLoss.Damaged,
        _ => false,
    };
}
