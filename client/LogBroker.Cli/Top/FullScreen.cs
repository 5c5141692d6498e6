using System.Text;

namespace LogBroker.Cli;

/// <summary>A terminal that a command uses exclusively. Disposing it restores the terminal.</summary>
internal interface IFullScreen : IDisposable
{
    /// <summary>Its size now.</summary>
    (int Width, int Height) Size { get; }

    /// <summary>The next key that was pressed, Ctrl-C included; null when there is none.</summary>
    ConsoleKeyInfo? ReadKey();

    /// <summary>Replaces what is shown.</summary>
    void Show(IReadOnlyList<string> lines);
}

/// <summary>The terminal of the process, on its alternate screen.</summary>
internal sealed class FullScreen : IFullScreen
{
    private readonly Stream _stdout;

    public FullScreen(Stream stdout)
    {
        _stdout = stdout;

        // This also turns Ctrl-Z and Ctrl-\ into ordinary keys, so no key can return to the shell with the alternate screen active.
        Console.TreatControlCAsInput = true;

        // Switch to the alternate screen, hide the cursor, and turn off wrapping, because wide characters can overflow a line.
        Write("\e[?1049h\e[?25l\e[?7l");
    }

    public (int Width, int Height) Size => Console.WindowWidth is > 0 and var width ? (width, Math.Max(1, Console.WindowHeight)) : (80, 24);

    public ConsoleKeyInfo? ReadKey() => Console.KeyAvailable ? Console.ReadKey(intercept: true) : null;

    public void Show(IReadOnlyList<string> lines) => Write("\e[H\e[K" + string.Join("\r\n\e[K", lines));

    public void Dispose()
    {
        try
        {
            Write("\e[?7h\e[?25h\e[?1049l");
            Console.TreatControlCAsInput = false;
        }
        catch (IOException)
        {
            // The terminal was closed.
        }
    }

    private void Write(string text)
    {
        _stdout.Write(Encoding.UTF8.GetBytes(text));
        _stdout.Flush();
    }
}
