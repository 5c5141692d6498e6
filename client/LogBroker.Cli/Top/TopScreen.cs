using System.Globalization;

namespace LogBroker.Cli;

/// <summary>Lays out the <c>top</c> screen for a terminal size, and handles its keys.</summary>
internal sealed class TopScreen(CommandContext context)
{
    private const string Keys = "q quit   ←→ sort   r reverse   Tab next list   ↑↓ scroll";

    /// <summary>The lines outside the panes: the health line and the key help line.</summary>
    private const int FrameLines = 2;

    /// <summary>The lines of a pane above its rows: an empty line and a header.</summary>
    private const int PaneLines = 2;

    private readonly TopPane[] _panes =
    [
        new("topics", ["TOPIC", "RECORDS/S", "BYTES/S", "RECORDS", "SIZE", "PARTITIONS"], sortedBy: 1),
        new("groups", ["GROUP", "LAG", "LAG TIME", "COMMITTED/S", "MEMBERS", "STATE", "HELD BACK"], sortedBy: 1),
        new("nodes", ["NODE", "STATE", "LEADS", "LOGS", "DISK FREE", "UPTIME", "ADDRESS"], sortedBy: 0),
    ];

    private int _focused;

    /// <summary>Truncates text to a number of columns.</summary>
    public static string Truncate(string text, int columns) => text.Length <= columns ? text : text[..Math.Max(0, columns - 1)] + "…";

    /// <summary>Converts a sample to an output record, in screen order.</summary>
    public OutputRecord Record(TopSample sample) => new()
    {
        { "timestampMs", sample.Time.ToUnixTimeMilliseconds(), TimestampText.Of(sample.Time.ToUnixTimeMilliseconds()) },
        { "summary", Summary(sample) },
        { "topics", _panes[0].Sorted(sample.Topics.Rows) },
        { "groups", _panes[1].Sorted(sample.Groups.Rows) },
        { "nodes", _panes[2].Sorted(sample.Nodes.Rows) },
    };

    /// <summary>Handles a key press.</summary>
    public void Press(ConsoleKeyInfo key)
    {
        if (key.Key == ConsoleKey.Tab)
        {
            _focused = (_focused + (key.Modifiers.HasFlag(ConsoleModifiers.Shift) ? _panes.Length - 1 : 1)) % _panes.Length;
        }
        else
        {
            _panes[_focused].Press(key);
        }
    }

    /// <summary>
    /// Renders exactly <paramref name="height"/> lines. A terminal that is too short for all lists shows the focused one.
    /// </summary>
    public List<string> Lines(TopSample sample, int width, int height)
    {
        TopList[] lists = [sample.Topics, sample.Groups, sample.Nodes];
        int[] shown = height >= FrameLines + (_panes.Length * (PaneLines + 2)) ? [0, 1, 2] : [_focused];
        int[] heights = DivideLines(
            height - FrameLines - (shown.Length * PaneLines), [.. shown.Select(i => Math.Max(1, lists[i].Rows.Length))]);
        string top = Truncate(
            $"{sample.Time.ToString("HH:mm:ss", CultureInfo.InvariantCulture)}  {OutputText.EscapeControlChars(Summary(sample))}", width);
        List<string> lines = [Styled(top, sample.Health?.Worst switch { Severity.Note => "32", Severity.Warning => "33", _ => "31" })];
        foreach ((int i, int rows) in shown.Zip(heights))
        {
            string? failure = lists[i].Failure is { } e ? ErrorText.Of(e, context) : null;
            string[] pane = [.. _panes[i].Lines(lists[i].Rows, failure, width, rows).Select(line => Truncate(line, width))];

            // Reverse video is not a colour, so it is always used: it shows which list has the focus.
            lines.AddRange(["", i == _focused ? $"\e[7m{pane[0].PadRight(width)}\e[0m" : Styled(pane[0], "1"), .. pane[1..]]);
        }

        return [.. lines.Concat(Enumerable.Repeat("", height)).Take(height - 1), Styled(Truncate(Keys, width), "2")];
    }

    /// <summary>Each list gets an equal part of the lines; what a short one does not need goes to the others.</summary>
    private static int[] DivideLines(int lines, int[] wanted)
    {
        int[] given = new int[wanted.Length];
        int listsLeft = wanted.Length;
        foreach (int i in Enumerable.Range(0, wanted.Length).OrderBy(i => wanted[i]))
        {
            given[i] = Math.Min(wanted[i], Math.Max(1, lines / listsLeft--));
            lines -= given[i];
        }

        return given;
    }

    private string Summary(TopSample sample) => sample.Health?.Summary ?? ErrorText.Of(sample.Nodes.Failure!, context);

    private string Styled(string text, string style) => context.Host.UsesColor ? $"\e[{style}m{text}\e[0m" : text;
}
