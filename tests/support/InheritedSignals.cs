using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace LogBroker;

/// <summary>
/// A shell script starts background commands with SIGINT and SIGQUIT ignored, and child processes inherit that. This restores the defaults,
/// so that the programs under test react to Ctrl-C however the run was started. A part of every test project.
/// </summary>
file static class InheritedSignals
{
    private const int Interrupt = 2;
    private const int Quit = 3;
    private const nint DefaultAction = 0;

    [ModuleInitializer]
    internal static void Restore()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        string line = File.ReadLines("/proc/self/status").First(static l => l.StartsWith("SigIgn:", StringComparison.Ordinal));
        ulong ignored = ulong.Parse(line.AsSpan("SigIgn:".Length), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        foreach (int signal in (int[])[Interrupt, Quit])
        {
            if ((ignored & (1UL << (signal - 1))) != 0)
            {
                _ = SetAction(signal, DefaultAction);
            }
        }
    }

    // LibraryImport would need unsafe code in every test project.
    [DllImport("libc", EntryPoint = "signal")]
    private static extern nint SetAction(int signal, nint action);
}
