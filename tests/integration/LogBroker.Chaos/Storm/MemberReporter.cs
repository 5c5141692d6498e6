using System.Text;

namespace LogBroker.Chaos;

/// <summary>
/// Writes a member's assignments, processed records and stored offsets to its stdout. Each line is flushed before the next step.
/// Thread-safe.
/// </summary>
internal sealed class MemberReporter
{
    private static readonly TimeSpan PulseTime = TimeSpan.FromMilliseconds(250);

    private readonly Stream _output = Console.OpenStandardOutput();
    private readonly Lock _gate = new();

    public void Report(params ReadOnlySpan<GroupEvent> events)
    {
        var text = new StringBuilder();
        foreach (var e in events)
        {
            text.Append(MemberLine.Of(e)).Append('\n');
        }

        Write(text.ToString());
    }

    /// <summary>Reports an event for each partition.</summary>
    public void Report(GroupEventKind kind, IEnumerable<int> partitions)
    {
        long now = GroupHistory.NowNs;
        Report([.. partitions.Select(partition => new GroupEvent(now, 0, kind, partition))]);
    }

    /// <summary>Reports an error that the client received.</summary>
    public void ReportError(string text) => Write($"! {text.ReplaceLineEndings(" ")}\n");

    /// <summary>
    /// Reports when this process was starved of CPU long enough for its session to expire, which is not a group bug. This loop waits for a
    /// timer and a pool thread, as heartbeats do.
    /// </summary>
    public async Task PulseAsync(TimeSpan session)
    {
        long stallNs = (long)session.TotalNanoseconds / 2;
        while (true)
        {
            long dueNs = GroupHistory.NowNs + (long)PulseTime.TotalNanoseconds;
            await Wait.ForAsync(PulseTime);
            long now = GroupHistory.NowNs;
            if (now - dueNs > stallNs)
            {
                Report(new GroupEvent(dueNs, 0, GroupEventKind.Stalled), new GroupEvent(now, 0, GroupEventKind.Resumed));
            }
        }
    }

    private void Write(string lines)
    {
        lock (_gate)
        {
            _output.Write(Encoding.ASCII.GetBytes(lines));
            _output.Flush();
        }
    }
}
