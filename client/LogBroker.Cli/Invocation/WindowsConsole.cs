using System.Text;

namespace LogBroker.Cli;

/// <summary>
/// Converts between the UTF-8 that commands read and write and a Windows console. Files and pipes get the bytes unchanged. The console's
/// code page is left alone, because the shell and the other programs of a pipeline share it.
/// </summary>
internal static class WindowsConsole
{
    /// <summary>Opens stdout or stderr.</summary>
    public static Stream OpenOutput(Func<Stream> open, bool isTerminal)
    {
        if (!OperatingSystem.IsWindows() || !isTerminal)
        {
            return open();
        }

        // With this encoding .NET sets no code page, and the streams that it opens afterwards call WriteConsoleW.
        Console.OutputEncoding = Encoding.Unicode;
        return Encoding.CreateTranscodingStream(open(), Encoding.Unicode, Encoding.UTF8);
    }

    /// <summary>Opens stdin. A console is read in its code page, because Ctrl-Z does not end input that is read as UTF-16.</summary>
    public static Stream OpenInput() => OperatingSystem.IsWindows() && !Console.IsInputRedirected
        ? Encoding.CreateTranscodingStream(Console.OpenStandardInput(), Console.InputEncoding, Encoding.UTF8)
        : Console.OpenStandardInput();
}
