using LogBroker.Mirror.Copying;
using LogBroker.Mirror.Rates;
using LogBroker.Mirror.Running;

namespace LogBroker.Cli;

/// <summary>
/// Shows the progress of <c>mirror run</c>: as a progress line on a terminal, and otherwise as a log line every ten seconds, or every
/// minute once the copy has caught up.
/// </summary>
internal sealed class MirrorProgress : IDisposable
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly CommandContext _context;
    private readonly Func<RunStatus> _status;
    private readonly RecentRate _bytes;
    private readonly RecentRate _lag;
    private readonly ProgressLine? _line;
    private readonly ITimer _timer;
    private Tuple<double?, string> _state = new(null, "starting");
    private long _lagMax;
    private long _ticks;
    private long _ticksWithReason;
    private bool _wasCaughtUp;

    public MirrorProgress(CommandContext context, Func<RunStatus> status)
    {
        _context = context;
        _status = status;
        _bytes = new(context.Host.Time);
        _lag = new(context.Host.Time);
        _bytes.PerSecond(0);
        _line = ProgressLine.Start(context, () => _state.ToValueTuple());
        _timer = context.Host.Time.CreateTimer(_ => Update(), null, Tick, Tick);
    }

    public void Dispose()
    {
        _timer.Dispose();
        _line?.Dispose();
    }

    /// <summary>Names what the mirror is waiting for, or returns null.</summary>
    private static string? ReasonOf(RunStatus status, bool isCaughtUp) =>
        status.Partitions.FirstOrDefault(p => p is { Phase: CopyPhase.Waiting, Problem: not null }) is { Problem: { } problem }
            ? $"warning: retrying {HumanSize.Counted(status.Count(CopyPhase.Waiting), "partition")}: {problem}"
            : RunStatus.OpenTransactions(status.Partitions).FirstOrDefault()
                ?? status.Groups.FirstOrDefault(g => !isCaughtUp && g.Ahead is not null)?.Ahead!.ToString();

    private void Update()
    {
        lock (_lock)
        {
            RunStatus status = _status();
            bool isCaughtUp = status.Partitions.Count > 0
                && status.Partitions.All(p => p is { Phase: CopyPhase.Copying, HasCaughtUp: true, LagTime.TotalSeconds: < 5 });
            _lagMax = isCaughtUp ? 0 : Math.Max(_lagMax, status.Lag);
            _state = new(_lagMax > 0 ? 1 - ((double)status.Lag / _lagMax) : null, TextOf(status, isCaughtUp));
            if (_line is null && (++_ticks % (isCaughtUp ? 60 : 10) == 0 || (isCaughtUp && !_wasCaughtUp)))
            {
                _context.Info(_state.Item2);
            }

            // A leader election passes in silence. A longer wait is named, and again every minute.
            string? reason = ReasonOf(status, isCaughtUp);
            _wasCaughtUp = isCaughtUp;
            _ticksWithReason = reason is null ? 0 : _ticksWithReason + 1;
            if (_ticksWithReason % 60 == 3)
            {
                _context.Info(OutputText.EscapeControlChars(reason!));
            }
        }
    }

    private string TextOf(RunStatus status, bool isCaughtUp)
    {
        if (status.Partitions.Count == 0)
        {
            return "no mirror topics";
        }

        string Some(int count, string noun, string state) => count > 0 ? $"{HumanSize.Counted(count, noun)}{state}, " : "";
        int waiting = status.Count(CopyPhase.Waiting);
        TimeSpan? left = waiting == 0 ? _lag.TimeLeft(status.Partitions.Where(p => p.Phase == CopyPhase.Copying).Sum(p => p.Lag)) : null;
        return Some(status.Count(CopyPhase.Stopped), "partition", " stopped") + Some(waiting, "partition", " waiting")
            + Some(status.Errors.Count, "error", "") + (isCaughtUp ? "caught up, " : "")
            + $"lag {HumanSize.Count(status.Lag)}{ProgressLine.TimeLeftText(isCaughtUp ? null : left)}, "
            + $"{HumanSize.Bytes((long)_bytes.PerSecond(status.Bytes))}/s, {HumanSize.Counted(status.Records, "record")} copied";
    }
}
