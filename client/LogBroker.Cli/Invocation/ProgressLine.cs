namespace LogBroker.Cli;

/// <summary>
/// A progress line on stderr, redrawn a few times a second after the first second. Written only to a terminal. Thread-safe.
/// </summary>
internal sealed class ProgressLine : IDisposable
{
    private const int BarColumns = 24;
    private static readonly TimeSpan InitialDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RedrawInterval = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private readonly CliHost _host;
    private readonly Func<(double? Share, string Text)> _state;
    private readonly ITimer _timer;
    private bool _isShown;
    private bool _isDisposed;

    private ProgressLine(CliHost host, Func<(double? Share, string Text)> state)
    {
        _host = host;
        _state = state;
        _timer = host.Time.CreateTimer(_ => Draw(), null, InitialDelay, RedrawInterval);
    }

    /// <summary>Starts the line. Returns null when quiet, or when stderr is not a capable terminal.</summary>
    public static ProgressLine? Start(CommandContext context, Func<(double? Share, string Text)> state)
    {
        ProgressLine? line = context.IsQuiet || !context.Host.StderrIsTerminal || context.Host.Environment("TERM") == "dumb"
            ? null
            : new ProgressLine(context.Host, state);
        context.Progress = line;
        return line;
    }

    /// <summary>The end of a line's text that shows the time left; empty without an estimate.</summary>
    public static string TimeLeftText(TimeSpan? left) => left is { } time ? $", {HumanSize.Duration(time)} left" : "";

    /// <summary>Erases the line until it is drawn again.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            if (_isShown)
            {
                _host.Stderr.Write("\r\e[K");
                _isShown = false;
            }
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        lock (_lock)
        {
            _isDisposed = true;
        }

        Clear();
    }

    /// <summary>The line's text.</summary>
    internal static string Render(double? share, string text, int columns)
    {
        string bar = "";
        if (share is { } done)
        {
            int filled = (int)(Math.Clamp(done, 0, 1) * BarColumns);
            bar = $"[{new string('#', filled)}{new string('.', BarColumns - filled)}] {(int)(Math.Clamp(done, 0, 1) * 100),3}%  ";
        }

        string line = bar + text;
        return line.Length < columns ? line : line[..(columns - 1)];
    }

    private void Draw()
    {
        lock (_lock)
        {
            if (!_isDisposed)
            {
                (double? share, string text) = _state();
                _host.Stderr.Write("\r" + Render(share, text, _host.TerminalColumns) + "\e[K");
                _isShown = true;
            }
        }
    }
}
