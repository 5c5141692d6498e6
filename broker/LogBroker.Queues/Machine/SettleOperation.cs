using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>Applies a worker's settlements in one partition. A large request may need several writes, so it can be resumed.</summary>
internal sealed class SettleOperation(Holder holder, PartitionSettlements request, long generation)
{
    /// <summary>Twice the highest lock limit.</summary>
    private const int OffsetsMax = 200_000;
    private const long DelayMsMax = 3_650L * 24 * 3600 * 1000;

    private bool _hasStarted;
    private (long Start, long Cursor) _bounds; // only offsets between these can be held
    private int _range;
    private long _offset;

    public SettleOutcome[] Outcomes { get; } = new SettleOutcome[request.Ranges.Count];

    private bool IsFromBeforeReset => request.Generation is { } named && named != generation;

    /// <summary>Returns an error if the request is malformed.</summary>
    public static BrokerError? Validate(PartitionSettlements request)
    {
        long last = -1;
        long offsets = 0;
        foreach (Settlement range in request.Ranges)
        {
            string? problem = range switch
            {
                _ when range.First <= last || range.Last < range.First => "ranges must ascend from offset 0, and must not overlap",
                _ when range.Last - range.First >= OffsetsMax - offsets || range.Last == long.MaxValue =>
                    $"one request may settle at most {OffsetsMax} offsets of a partition",
                { DelayMs: < 0 or > DelayMsMax } => $"the delay is {range.DelayMs} ms, and must be 0 to {DelayMsMax}",
                _ when !Enum.IsDefined(range.Action) => $"the action {range.Action} is unknown",
                _ => null,
            };
            if (problem is not null)
            {
                return new BrokerError(
                    ErrorCode.InvalidArgument, $"cannot settle offsets {range.First} to {range.Last} of {request.Partition}: {problem}");
            }

            last = range.Last;
            offsets = offsets + range.Last - range.First + 1;
        }

        return null;
    }

    /// <summary>Returns false if the write is full, and the rest must wait for the next.</summary>
    public bool TryApply(QueueMachine machine)
    {
        if (!_hasStarted)
        {
            _hasStarted = true;
            _range = MayApply(machine) ? 0 : Outcomes.Length;
        }

        for (; _range < Outcomes.Length; _range++)
        {
            Settlement range = request.Ranges[_range];
            for (_offset = Math.Max(_offset, FirstOf(range)); _offset <= LastOf(range); _offset++)
            {
                if (machine.State.IsWriteFull)
                {
                    return false;
                }

                Report(_range, machine.Settle(holder, _offset, range));
            }
        }

        return !request.GivesBackOthers || TryGiveBackOthers(machine);
    }

    private bool MayApply(QueueMachine machine)
    {
        if (IsFromBeforeReset)
        {
            Array.Fill(Outcomes, SettleOutcome.LockLost);
            return false;
        }

        _bounds = (machine.State.Start, machine.State.Head.Cursor);
        foreach ((int i, Settlement range) in request.Ranges.Index())
        {
            if (range.Last >= _bounds.Cursor)
            {
                Outcomes[i] = SettleOutcome.NeverDelivered;
            }
            else
            {
                Outcomes[i] = range.First < _bounds.Start && !holder.IsKafka ? SettleOutcome.AlreadyFinished : SettleOutcome.Done;
            }
        }

        return !holder.IsKafka || HoldsAll(machine);
    }

    /// <summary>As in Kafka: offsets before the start succeed, and one wrong offset fails them all.</summary>
    private bool HoldsAll(QueueMachine machine)
    {
        foreach ((int i, Settlement range) in request.Ranges.Index())
        {
            for (long offset = FirstOf(range); offset <= LastOf(range) && Outcomes[i] == SettleOutcome.Done; offset++)
            {
                bool isHeld = machine.Check(holder, offset, range.Attempt) == SettleOutcome.Done;
                Outcomes[i] = isHeld ? SettleOutcome.Done : SettleOutcome.LockLost;
            }
        }

        SettleOutcome worst = Outcomes.DefaultIfEmpty().Max();
        Array.Fill(Outcomes, worst);
        return worst == SettleOutcome.Done;
    }

    private bool TryGiveBackOthers(QueueMachine machine)
    {
        int next = IsFromBeforeReset ? Outcomes.Length : 0;
        foreach (long offset in machine.State.Locks.DeliveredTo(holder).Order())
        {
            while (next < Outcomes.Length && request.Ranges[next].Last < offset)
            {
                next++;
            }

            if (next < Outcomes.Length && request.Ranges[next].First <= offset
                && machine.Check(holder, offset, request.Ranges[next].Attempt) == SettleOutcome.Done)
            {
                continue;
            }

            if (machine.State.IsWriteFull)
            {
                return false;
            }

            machine.Settle(holder, offset, new Settlement(offset, offset, SettleAction.GiveBack));
        }

        return true;
    }

    private long FirstOf(Settlement range) => Math.Max(range.First, _bounds.Start);

    private long LastOf(Settlement range) => Math.Min(range.Last, _bounds.Cursor - 1);

    private void Report(int range, SettleOutcome outcome)
    {
        if (outcome > Outcomes[range])
        {
            Outcomes[range] = outcome;
        }
    }
}
