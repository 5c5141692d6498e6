using System.Text;

namespace LogBroker.Chaos;

/// <summary>
/// Says on the output of a member's process what it is given, what it has handled and what the group has stored, each line out of its hands
/// before the next step. Thread-safe.
/// </summary>
internal sealed class MemberVoice
{
    private static readonly TimeSpan PulseTime = TimeSpan.FromMilliseconds(250);

    private readonly Stream _output = Console.OpenStandardOutput();
    private readonly Lock _gate = new();

    public void Say(params ReadOnlySpan<GroupEvent> events)
    {
        var text = new StringBuilder();
        foreach (var e in events)
        {
            text.Append(MemberLine.Of(e)).Append('\n');
        }

        Write(text.ToString());
    }

    /// <summary>Something has happened to partitions.</summary>
    public void Say(GroupEventKind kind, IEnumerable<int> partitions)
    {
        long now = GroupHistory.NowNs;
        Say([.. partitions.Select(partition => new GroupEvent(now, 0, kind, partition))]);
    }

    /// <summary>What the client was told of an error.</summary>
    public void SayError(string text) => Write($"! {text.ReplaceLineEndings(" ")}\n");

    /// <summary>
    /// Says when the machine has not let this process run for so long that its session may have ended, which is no fault of the group.
    /// Heartbeats wait as this does: for a timer, and for a thread of the pool.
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
                Say(new GroupEvent(dueNs, 0, GroupEventKind.Stalled), new GroupEvent(now, 0, GroupEventKind.Resumed));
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
