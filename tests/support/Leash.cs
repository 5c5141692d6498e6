using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace LogBroker;

/// <summary>
/// Kills every process that a test run starts, even if the run is interrupted or killed; see <c>leash.bash</c>. Compiled into every test
/// project.
/// </summary>
file static class Leash
{
    private const string Variable = "LOGBROKER_TEST_LEASH";

    [ModuleInitializer]
    internal static void Hold()
    {
        // If the variable is already set, a test started this process.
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
