using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace LogBroker;

/// <summary>
/// Lets nothing that a test run starts outlive it, also when the run is interrupted or killed: <c>leash.bash</c> says how. A part of every
/// test project.
/// </summary>
file static class Leash
{
    private const string Variable = "LOGBROKER_TEST_LEASH";

    [ModuleInitializer]
    internal static void Hold()
    {
        // Whoever has a mark already was started by a test.
        if (!OperatingSystem.IsLinux() || Environment.GetEnvironmentVariable(Variable) is not null)
        {
            return;
        }

        string mark = Guid.NewGuid().ToString("N");
        string script = Path.Combine(AppContext.BaseDirectory, "leash.bash");
        using var starter = Process.Start("sh", ["-c", "setsid bash \"$@\" &", "sh", script, $"{Environment.ProcessId}", mark]);
        starter.WaitForExit();
        Environment.SetEnvironmentVariable(Variable, mark);
    }
}
