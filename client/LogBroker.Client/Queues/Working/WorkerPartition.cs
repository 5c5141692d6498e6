using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using Outcome = LogBroker.Protocol.V1.SettledPartition.Types.Outcome;
using SettleAction = LogBroker.Protocol.V1.SettleRange.Types.Action;

namespace LogBroker.Client;

/// <summary>
/// A worker's locks and unconfirmed settlements in one partition. They outlive streams: the next stream starts by repeating the
/// settlements, renewing the locks, and giving back whatever else the leader has counted as delivered. Guarded by the lock of
/// <see cref="WorkerState"/>.
/// </summary>
internal sealed class WorkerPartition(TopicPartition id)
{
    private readonly Queue<SentSettlements> _inFlight = new();
    private readonly Stack<List<PendingSettlement>> _spareLists = new();
    private List<PendingSettlement> _unsent = [];
    private bool _givesBackOthers;
    private long _generation;
    private long _deliveries;

    public TopicPartition Id => id;

    /// <summary>The only stream whose deliveries and outcomes count, or null.</summary>
    public WorkCall? Stream { get; private set; }

    /// <summary>The deliveries that have unfinished records.</summary>
    public HashSet<LockedRecords> Deliveries { get; } = [];

    /// <summary>True when a stopping worker has nothing to wait for here.</summary>
    public bool IsSettled => _unsent.Count == 0 && _inFlight.Count == 0 && !(_givesBackOthers && Stream is not null);

    public void Attach(WorkCall stream)
    {
        Stream = stream;
        stream.WithUnsent.Add(this);
    }

    public void Detach()
    {
        Stream?.WithUnsent.Remove(this);
        Stream = null;
        while (_inFlight.TryDequeue(out SentSettlements sent))
        {
            _unsent.AddRange(sent.Settlements.Where(s => s.Delivery.Generation == _generation));
        }

        GiveBackOthers();
    }

    /// <summary>Makes the next request list all that the worker has, and give back the rest.</summary>
    public void GiveBackOthers()
    {
        _givesBackOthers = true;
        Stream?.WithUnsent.Add(this);
    }

    /// <summary>Adds a delivery. Returns the earlier ones if a reset of the partition has ended their locks.</summary>
    public LockedRecords[] Add(LockedRecords delivery)
    {
        LockedRecords[] obsolete = [];
        if (delivery.Generation != _generation)
        {
            obsolete = [.. Deliveries];
            _generation = delivery.Generation;
            _unsent.Clear();
        }

        delivery.Number = ++_deliveries;
        Deliveries.Add(delivery);
        return obsolete;
    }

    /// <summary>Finishes a record, and queues its settlement.</summary>
    public void Settle(LockedRecords delivery, int index, Disposition disposition)
    {
        Enqueue(delivery, index, disposition);
        if (delivery.Finish(index))
        {
            Deliveries.Remove(delivery);
        }
    }

    public void Renew(LockedRecords delivery, bool includesTimedOut)
    {
        delivery.IsRenewing = true;
        for (int i = 0; i < delivery.Count; i++)
        {
            if (!delivery[i].IsFinished && (includesTimedOut || !delivery[i].IsTimedOut))
            {
                Enqueue(delivery, i, Disposition.Renew);
            }
        }
    }

    /// <summary>Returns the settlements to send now, or null without any.</summary>
    public SettlePartition? TakeUnsent(TimeSpan now, ref long textChars)
    {
        if (_givesBackOthers)
        {
            // A give-back is never repeated: the record may have been delivered again, with the same attempt.
            _unsent.RemoveAll(static s => s.Disposition.Action is SettleAction.GiveBack or SettleAction.Renew);
            foreach (LockedRecords delivery in Deliveries)
            {
                Renew(delivery, includesTimedOut: true);
            }
        }
        else if (_unsent.Count == 0)
        {
            return null;
        }

        var message = new SettlePartition { Topic = id.Topic, Partition = id.Partition, GiveBackOthers = _givesBackOthers };
        if (_unsent.Count > 0)
        {
            message.Generation = _generation;
            PendingSettlement.Coalesce(_unsent, message, ref textChars);
        }

        _inFlight.Enqueue(new SentSettlements(_unsent, message, now));
        _unsent = _spareLists.TryPop(out List<PendingSettlement>? spare) ? spare : [];
        _givesBackOthers = false;
        return message;
    }

    /// <summary>Applies the outcomes of the oldest request in flight. Returns the ranges of that request.</summary>
    public IReadOnlyList<SettleRange> OnSettled(IReadOnlyList<Outcome> outcomes, TimeSpan now, Action<LockedRecords> onLost)
    {
        (List<PendingSettlement> settlements, SettlePartition message, TimeSpan sentAt) = _inFlight.Dequeue();
        for (int r = 0, at = 0; r < outcomes.Count; r++)
        {
            SettleRange range = message.Ranges[r];
            int count = (int)(range.Last - range.First + 1);
            bool isLost = outcomes[r] is not (Outcome.Done or Outcome.AlreadyFinished);
            for (int i = 0; range.Action == SettleAction.Renew && i < count; i++)
            {
                LockedRecords delivery = settlements[at + i].Delivery;
                if (isLost || now >= delivery.ValidUntil)
                {
                    onLost(delivery);
                }
                else
                {
                    delivery.LockedAt = sentAt;
                    delivery.IsRenewing = false;
                }
            }

            at += count;
        }

        settlements.Clear();
        _spareLists.Push(settlements);
        return message.Ranges;
    }

    private void Enqueue(LockedRecords delivery, int index, Disposition disposition)
    {
        if (delivery.Generation == _generation)
        {
            _unsent.Add(new PendingSettlement(delivery[index].Offset, delivery[index].Attempt, disposition, delivery));
            if (_unsent.Count == 1)
            {
                Stream?.WithUnsent.Add(this);
            }
        }
    }

    private readonly record struct SentSettlements(List<PendingSettlement> Settlements, SettlePartition Message, TimeSpan SentAt);
}
