using System.Diagnostics.CodeAnalysis;

namespace LogBroker.Client;

/// <summary>The records that a worker holds and has not started, in order of arrival. Not thread-safe.</summary>
internal sealed class UnstartedRecords
{
    private readonly Queue<LockedRecords> _deliveries = new();

    public int Count { get; private set; }

    /// <summary>The size of the deliveries that have any of them.</summary>
    public long Bytes { get; private set; }

    public void Add(LockedRecords delivery)
    {
        _deliveries.Enqueue(delivery);
        Count += delivery.Count;
        Bytes += delivery.Bytes;
    }

    /// <summary>Finds the delivery of the oldest record.</summary>
    public bool TryPeek([NotNullWhen(true)] out LockedRecords? delivery)
    {
        while (_deliveries.TryPeek(out delivery) && delivery.Started == delivery.Count)
        {
            _deliveries.Dequeue();
        }

        return delivery is not null;
    }

    /// <summary>Removes the next record of a delivery, and returns its index.</summary>
    public int Take(LockedRecords delivery)
    {
        delivery.Started++;
        OnRemoved(delivery);
        return delivery.Started - 1;
    }

    /// <summary>Gives back the unstarted records of a delivery, except for the first ones.</summary>
    public void GiveBack(LockedRecords delivery, int kept = 0)
    {
        while (delivery.Count > delivery.Started + kept)
        {
            delivery.Partition.Settle(delivery, --delivery.Count, Disposition.GiveBack);
            OnRemoved(delivery);
        }
    }

    /// <summary>Gives back all but the oldest records.</summary>
    public void TrimTo(int count)
    {
        foreach (LockedRecords delivery in _deliveries)
        {
            GiveBack(delivery, count);
            count -= delivery.Count - delivery.Started;
        }
    }

    private void OnRemoved(LockedRecords delivery)
    {
        Count--;
        if (delivery.Started == delivery.Count)
        {
            Bytes -= delivery.Bytes;
        }
    }
}
