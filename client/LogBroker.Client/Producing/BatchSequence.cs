namespace LogBroker.Client;

/// <summary>The repair that a sequence gap needs before anything more is sent.</summary>
internal enum SequenceRepair
{
    None,

    /// <summary>The batch was certainly not written: later batches, or what remains of it, take its numbers.</summary>
    Renumber,

    /// <summary>It may have been written, or the broker no longer knows the producer: a new epoch begins at 0.</summary>
    NextEpoch,
}

/// <summary>Assigns a partition's sequence numbers and repairs gaps. Guarded by the lock of <see cref="PartitionQueue"/>.</summary>
internal sealed class BatchSequence
{
    private int _next;
    private SequenceRepair _repair;
    private int _gapSequence;
    private long _gapSendOrder;

    /// <summary>The producer id and epoch of the next batch.</summary>
    public ProducerIdentity Identity { get; private set; } = ProducerIdentity.None;

    /// <summary>True while it waits for a producer id or epoch; nothing may be sent then.</summary>
    public bool IsAwaitingIdentity { get; private set; }

    /// <summary>Assigns the next sequence numbers to a batch.</summary>
    public void AssignSequence(OutgoingBatch batch)
    {
        batch.Stamp(Identity, _next);
        _next = ProducerIdentity.NextSequence(_next, batch.Records);
    }

    /// <summary>Records that a batch leaves a gap.</summary>
    public void Repair(SequenceRepair repair, OutgoingBatch gap)
    {
        if (_repair == SequenceRepair.None || gap.SendOrder < _gapSendOrder)
        {
            _gapSequence = gap.Sequence;
            _gapSendOrder = gap.SendOrder;
        }

        // A later gap needs no more repair than the first one, but a gap with an unknown outcome needs a new epoch.
        if (repair > _repair)
        {
            _repair = repair;
        }
    }

    /// <summary>
    /// Repairs the sequence before the next batch, or returns the identity that it needs and pauses until it arrives. Nothing is in flight
    /// when there is something to repair.
    /// </summary>
    /// <param name="resend">The batches to resend, in order.</param>
    public TakeOutcome Prepare(List<OutgoingBatch> resend)
    {
        TakeOutcome outcome = !Identity.Id.IsSome ? TakeOutcome.NeedsIdentity
            : _repair == SequenceRepair.NextEpoch || !TryRenumber(resend) ? TakeOutcome.NeedsNextEpoch
            : TakeOutcome.Batch;
        IsAwaitingIdentity = outcome != TakeOutcome.Batch;
        return outcome;
    }

    /// <summary>Restarts the sequence at 0 with another producer id or epoch. True when that repairs a gap.</summary>
    public bool SetProducerIdentity(ProducerIdentity identity)
    {
        bool isRepair = _repair == SequenceRepair.NextEpoch;
        IsAwaitingIdentity = false;
        Identity = identity;
        _next = 0;
        _repair = SequenceRepair.None;
        return isRepair;
    }

    /// <summary>Called when no identity could be obtained.</summary>
    public void OnIdentityFailed() => IsAwaitingIdentity = false;

    /// <summary>Closes the gap, if there is one. False when only a new epoch can.</summary>
    private bool TryRenumber(List<OutgoingBatch> resend)
    {
        if (_repair == SequenceRepair.None)
        {
            return true;
        }

        List<OutgoingBatch> later = resend.FindAll(b => b.SendOrder >= _gapSendOrder);
        if (later.Exists(static b => b.MayBeWritten))
        {
            _repair = SequenceRepair.NextEpoch;
            return false;
        }

        _next = _gapSequence;
        foreach (OutgoingBatch next in later)
        {
            AssignSequence(next);
        }

        _repair = SequenceRepair.None;
        return true;
    }
}
