using LogBroker.Protocol.V1;

namespace LogBroker.Server.Metrics;

/// <summary>The samples of the node, of a topic, or of a group or queue in one topic. Guarded by the lock of its store.</summary>
public sealed class SampleSubject(SampleKind kind, string name, string topic)
{
    private (long First, long Second, int Basis)? _totals;

    public SampleKind Kind => kind;

    public string Name => name;

    public string Topic => topic;

    /// <summary>One for each of <see cref="SampleMeasures.Of"/>.</summary>
    internal SampleRing[] Rings { get; } = new SampleRing[SampleMeasures.Of(kind).Length];

    /// <summary>The slot of its last sample; 0 for none.</summary>
    internal long LastSlot { get; set; }

    /// <summary>Of a group: the offsets that open transactions held back at the last sample; NaN if unknown.</summary>
    internal double HeldBack { get; set; } = double.NaN;

    /// <summary>Of a group: its count of resets at the last sample.</summary>
    internal int Resets { get; set; }

    /// <summary>Of a group: the slot of the last sample before a reset. Its trend comes from later samples.</summary>
    internal long SlotBeforeReset { get; set; }

    /// <summary>Tells a topic from an earlier one of the same name.</summary>
    internal int Generation { get; init; }

    /// <summary>
    /// Returns the growth of two running totals since the last call. It is unknown if they fell, or if they are sums over other partitions
    /// than before, as after a reset or a change of leader: the difference would show as a rate that never happened.
    /// </summary>
    internal (double First, double Second) GrowthTo(long first, long second, int basis)
    {
        (long First, long Second, int Basis)? before = _totals;
        _totals = (first, second, basis);
        return before is { } old && old.Basis == basis && first >= old.First && second >= old.Second
            ? (first - old.First, second - old.Second)
            : (double.NaN, double.NaN);
    }

    /// <summary>Forgets the totals, so that the next growth is unknown.</summary>
    internal void ForgetTotals() => _totals = null;
}
