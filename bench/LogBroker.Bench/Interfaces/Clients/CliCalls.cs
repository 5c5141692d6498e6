using System.Globalization;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Interfaces;

/// <summary>Runs the CLI against one node. Its arguments are text for the shell, so they may have quotes and a pipe.</summary>
internal sealed class CliCalls(string program, string server, string directory, IProcessStarter processes)
{
    private readonly Dictionary<string, string> _environment = new()
    {
        ["LOGBROKER_SERVERS"] = server,
        ["LOGBROKER_PROFILES"] = Path.Combine(directory, "profiles.json"),
        ["LOGBROKER_TIMEOUT"] = "2m",
    };

    /// <summary>Returns the output.</summary>
    /// <exception cref="BenchException">The command failed.</exception>
    public async Task<string> RunAsync(string arguments)
    {
        FinishedProcess finished = await processes.RunAsync(
            "bash", ["-o", "pipefail", "-c", $"cd \"$1\" && \"$0\" -q {arguments}", program, directory], _environment);
        return finished.StandardOutput;
    }

    /// <summary>Returns the number of lines of the output.</summary>
    public async Task<long> LinesAsync(string arguments) =>
        long.Parse(await RunAsync(arguments + " | wc -l"), CultureInfo.InvariantCulture);
}
