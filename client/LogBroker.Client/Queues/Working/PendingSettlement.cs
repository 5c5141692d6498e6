using System.Runtime.InteropServices;
using LogBroker.Protocol.V1;
using SettleAction = LogBroker.Protocol.V1.SettleRange.Types.Action;

namespace LogBroker.Client;

/// <summary>What a worker does with a record. Immutable.</summary>
/// <param name="Action">The action.</param>
/// <param name="Failure">Why it is released or rejected.</param>
/// <param name="Delay">The delay that the handler has requested.</param>
internal sealed record Disposition(SettleAction Action, DeadLetter? Failure = null, TimeSpan? Delay = null)
{
    public static readonly Disposition Accept = new(SettleAction.Accept);
    public static readonly Disposition GiveBack = new(SettleAction.GiveBack);
    public static readonly Disposition Renew = new(SettleAction.Renew);
}

/// <summary>The settlement of one record, which the broker has not confirmed yet.</summary>
internal readonly record struct PendingSettlement(long Offset, int Attempt, Disposition Disposition, LockedRecords Delivery)
    : IComparable<PendingSettlement>
{
    /// <summary>Limits the stack traces in one request, so that a mass failure does not exceed the size of a message.</summary>
    private const int DetailCharsMax = 2_000_000;

    public bool IsRenewal => Disposition.Action == SettleAction.Renew;

    /// <summary>Sorts settlements, keeps only the latest for each offset, and writes neighbours with one action as a range.</summary>
    /// <param name="settlements">The settlements of one partition.</param>
    /// <param name="message">Gets the ranges.</param>
    /// <param name="textChars">The characters of failure texts in the whole request so far.</param>
    public static void Coalesce(List<PendingSettlement> settlements, SettlePartition message, ref long textChars)
    {
        Span<PendingSettlement> all = CollectionsMarshal.AsSpan(settlements);
        all.Sort();
        int kept = 0;
        SettleRange? range = null;
        foreach (PendingSettlement next in all)
        {
            if (next.Offset == range?.Last)
            {
                continue;
            }

            if (next.Offset - 1 != range?.Last || next.Attempt != range.Attempt || next.Disposition != all[kept - 1].Disposition)
            {
                message.Ranges.Add(range = next.ToRange(ref textChars));
            }

            range.Last = next.Offset;
            all[kept++] = next;
        }

        CollectionsMarshal.SetCount(settlements, kept);
    }

    /// <summary>By offset. A record that was delivered again comes first, and a renewal last.</summary>
    public int CompareTo(PendingSettlement other)
    {
        if (Offset != other.Offset)
        {
            return Offset.CompareTo(other.Offset);
        }

        return Delivery != other.Delivery ? other.Delivery.Number.CompareTo(Delivery.Number) : IsRenewal.CompareTo(other.IsRenewal);
    }

    private SettleRange ToRange(ref long textChars)
    {
        var range = new SettleRange { First = Offset, Action = Disposition.Action, Attempt = Attempt };
        if (Disposition.Delay is { } delay)
        {
            range.DelayMs = (long)Math.Ceiling(delay.TotalMilliseconds);
        }

        if (Disposition.Failure is { } failure && textChars < 2 * DetailCharsMax)
        {
            range.ErrorType = failure.ErrorType;
            range.Reason = failure.Reason;
            range.Details = textChars < DetailCharsMax ? failure.Details : "";
            textChars += range.ErrorType.Length + range.Reason.Length + range.Details.Length;
        }

        return range;
    }
}
