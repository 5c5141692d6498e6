using System.Diagnostics;
using System.Reflection;

namespace LogBroker.Aspire.Hosting;

/// <summary>Runs the server from its package, by <c>dotnet tool exec</c>. One for each AppHost.</summary>
/// <remarks>Aspire's DotnetToolResource runs the same command. It is experimental, so it cannot be the base of a public type.</remarks>
internal sealed class ServerPackages
{
    private readonly SemaphoreSlim _downloadLock = new(1, 1);
    private readonly HashSet<string> _fetched = new(StringComparer.Ordinal);

    private static string OwnVersion =>
        typeof(ServerPackages).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>The arguments of <c>dotnet</c> that run the server. Arguments appended to them are passed to the server.</summary>
    public static string[] ArgumentsOf(LogBrokerResource broker)
    {
        string[] source = broker.ServerSource is { } only ? ["--source", only] : [];
        return ["tool", "exec", "logbrokerd", "--version", broker.ServerVersion ?? OwnVersion, "--yes", .. source, "--"];
    }

    /// <summary>
    /// Downloads the package into NuGet's cache, for one broker at a time, because one of two concurrent downloads fails. If it is
    /// unavailable, the broker's own startup reports why.
    /// </summary>
    public async Task FetchAsync(LogBrokerResource broker, CancellationToken cancellation)
    {
        await _downloadLock.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            string version = broker.ServerVersion ?? OwnVersion;
            if (!_fetched.Contains(version) && await TryDownloadAsync(broker, cancellation).ConfigureAwait(false))
            {
                _fetched.Add(version);
            }
        }
        finally
        {
            _downloadLock.Release();
        }
    }

    private static async Task<bool> TryDownloadAsync(LogBrokerResource broker, CancellationToken cancellation)
    {
        var start = new ProcessStartInfo(broker.Command, [.. ArgumentsOf(broker), "--help"])
        {
            WorkingDirectory = broker.WorkingDirectory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using Process process = Process.Start(start)!;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        try
        {
            await process.WaitForExitAsync(cancellation).ConfigureAwait(false);
            return process.ExitCode == 0;
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }
}
