using LogBroker.Mirror.Topics;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Copying;

/// <summary>
/// Tracks whether the source of a compacted partition may have removed a tombstone that the target needs. That takes at least
/// <c>delete.retention.ms</c> from a moment at which the target needed none. Used by one cursor at a time.
/// </summary>
internal sealed class TombstoneDeadline(Func<TopicPair> topic, TimeProvider time)
{
    /// <summary>The check reads the whole partition. With a shorter interval, a large one would hardly be copied.</summary>
    private const long IntervalMsMin = 600_000;

    private long? _renewedAt;
    private bool _wasCheckedWhileBehind;

    /// <summary>True if the keys of both sides must be compared before the copy continues.</summary>
    public bool NeedsCheck { get; private set; }

    /// <summary>Records that the target is new, or has passed the check.</summary>
    public void Renew()
    {
        _renewedAt = time.GetTimestamp();
        NeedsCheck = false;
    }

    /// <summary>A tombstone that a check saw ahead of the copy may have expired before the copy reached it, so it is repeated.</summary>
    public void OnCaughtUp()
    {
        _renewedAt = time.GetTimestamp();
        NeedsCheck = _wasCheckedWhileBehind;
        _wasCheckedWhileBehind = false;
    }

    /// <summary>Called before a range is copied from which compaction has removed records.</summary>
    public void OnCompactedRange()
    {
        TopicPair pair = topic();
        long retentionMs = HumanUnits.TryParseMilliseconds(pair.Setting("delete.retention.ms"), out long ms) ? ms : 0;
        bool isDue = pair.IsCompacted
            && (_renewedAt is not { } at || time.GetElapsedTime(at).TotalMilliseconds > Math.Max(retentionMs, IntervalMsMin));
        NeedsCheck |= isDue;
        _wasCheckedWhileBehind |= isDue;
    }
}
