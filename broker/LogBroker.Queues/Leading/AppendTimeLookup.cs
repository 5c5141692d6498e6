using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>Finds when a record was appended, and remembers it for that offset. Used only from the partition's loop.</summary>
internal sealed class AppendTimeLookup(PartitionReplica replica, DeliveryReader reader)
{
    private long _offset = -1;
    private long _appendedMs;

    /// <summary>
    /// The Unix time of the first record from an offset on, in milliseconds; 0 without one. While it is read from the disk, the time of
    /// the previous record is returned.
    /// </summary>
    public long AppendedMsOf(long from, long end)
    {
        if (from >= end)
        {
            _offset = -1;
            _appendedMs = 0;
        }
        else if (from != _offset)
        {
            _offset = from;
            SliceReads.Run(
                replica,
                reader.DecompressesMuch || replica.Log.IsProbablyCold(new Offset(from), FirstRecord.LookAheadBytes),
                () => FirstRecord.Find(replica, replica.Context.Stable, new Offset(from), new Offset(end), withAge: true),
                first => _appendedMs = first.AppendedMs);
        }

        return _appendedMs;
    }
}
