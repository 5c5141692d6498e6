using System.Runtime.InteropServices;

namespace LogBroker.Client;

/// <summary>The state that a batch inherits from one that was split because some of its records were rejected.</summary>
internal sealed partial class OutgoingBatch
{
    /// <summary>The failures of removed records that have a listener.</summary>
    private readonly List<LogBrokerException> _failures = [];

    /// <summary>The rejection of some of its records, until they are removed; otherwise null.</summary>
    public RecordRejection? Rejection { get; set; }

    /// <summary>Inherits the timestamps, attempts and send order of a rejected batch.</summary>
    public void InheritFrom(OutgoingBatch rejected)
    {
        Open(rejected.Owner, rejected.OpenedAt);
        SubmittedAt = rejected.SubmittedAt;
        SentAt = rejected.SentAt;
        Server = rejected.Server;
        SendOrder = rejected.SendOrder;
        Attempts = rejected.Attempts;
        LastError = rejected.LastError;
        Links = rejected.Links;
    }

    /// <summary>Moves the callers that wait for the rejected batch to this one, its last part.</summary>
    public void MoveWaitersFrom(OutgoingBatch rejected)
    {
        _completed = rejected._completed;
        rejected._completed = null;
    }

    /// <summary>Its listeners, in the order of its records.</summary>
    public ReadOnlySpan<IndexedDelivery> Deliveries => CollectionsMarshal.AsSpan(_deliveries);

    /// <summary>Adds the listener of the record that was appended last.</summary>
    public void AddMovedDelivery(in IndexedDelivery delivery) => _deliveries.Add(delivery with { Index = Builder.RecordsCount - 1 });

    /// <summary>Adds the listener of a removed record, which is notified of this failure in order.</summary>
    public void AddFailedDelivery(in IndexedDelivery delivery, LogBrokerException failure)
    {
        _failures.Add(failure);
        _deliveries.Add(delivery with { Index = ~(_failures.Count - 1) });
    }

    /// <summary>Clears its listeners after they have moved to other batches.</summary>
    public void ClearDeliveries()
    {
        _deliveries.Clear();
        _failures.Clear();
    }

    /// <summary>The failure of a removed record; null for a record that is still in the batch.</summary>
    public LogBrokerException? FailureOf(in IndexedDelivery delivery) => delivery.Index < 0 ? _failures[~delivery.Index] : null;
}
