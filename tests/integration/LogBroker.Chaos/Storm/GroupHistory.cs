using System.Diagnostics;

namespace LogBroker.Chaos;

/// <summary>Collects a group's events. Thread-safe.</summary>
internal sealed class GroupHistory
{
    private readonly Lock _gate = new();
    private readonly List<GroupEvent> _events = [];

    /// <summary>Now, on the clock that all processes of a machine share.</summary>
    public static long NowNs => (long)(Stopwatch.GetTimestamp() * (1e9 / Stopwatch.Frequency));

    public IReadOnlyList<GroupEvent> Events
    {
        get
        {
            lock (_gate)
            {
                return [.. _events];
            }
        }
    }

    public void Add(GroupEvent e)
    {
        lock (_gate)
        {
            _events.Add(e);
        }
    }

    /// <summary>Records an action applied to a member.</summary>
    public void Add(int member, GroupEventKind kind) => Add(new GroupEvent(NowNs, member, kind));
}
