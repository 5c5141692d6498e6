using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Finds logbrokerd: at the given path, next to this program or its .NET tool shim, on the PATH, or in the build output of a checkout that
/// contains this program or the working directory.
/// </summary>
internal static class ServerLocator
{
    private const string Name = "logbrokerd";

    /// <summary>Returns the command that runs logbrokerd: the executable, or <c>dotnet</c> and the assembly.</summary>
    /// <param name="option">The value of <c>--server-path</c>: the file, or a directory with it.</param>
    /// <param name="environment">Environment variables.</param>
    /// <param name="ownDirectory">Where this program is.</param>
    /// <param name="workingDirectory">The current directory.</param>
    /// <exception cref="CliException">It was not found; the message lists the places searched.</exception>
    public static IReadOnlyList<string> Find(
        string? option, Func<string, string?> environment, string ownDirectory, string workingDirectory)
    {
        if (option is not null)
        {
            return FindAt(option) ?? throw CliException.Usage($"--server-path: {option} is neither {Name} nor a directory with it");
        }

        if (environment("LOGBROKERD") is { Length: > 0 } variable)
        {
            return FindAt(variable) ?? throw CliException.Usage($"LOGBROKERD: {variable} is neither {Name} nor a directory with it");
        }

        IEnumerable<string> path = (environment("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        return ToolDirectories(ownDirectory).Prepend(ownDirectory).Concat(path)
            .Concat(BuildOutputs(ownDirectory)).Concat(BuildOutputs(workingDirectory))
            .Select(FindIn).OfType<IReadOnlyList<string>>().FirstOrDefault()
            ?? throw new CliException(
                ExitCode.NotFound,
                $"{Name} was not found: not beside this program ({ownDirectory}), not on the PATH, and in no "
                    + $"broker/LogBroker.Server/bin/{{Release,Debug}}/net10.0 above it or above {workingDirectory}",
                "install the .NET tool logbrokerd, or give its path with --server-path FILE or the variable LOGBROKERD; "
                    + "in a checkout: dotnet build broker/LogBroker.Server");
    }

    private static IReadOnlyList<string>? FindAt(string location) =>
        Directory.Exists(location) ? FindIn(location) : File.Exists(location) ? Command(Path.GetFullPath(location)) : null;

    private static IReadOnlyList<string>? FindIn(string directory)
    {
        string[] names = [OperatingSystem.IsWindows() ? Name + ".exe" : Name, Name + ".dll"];
        return names.Select(name => Path.Combine(directory, name)).Where(File.Exists).Select(Command).FirstOrDefault();
    }

    private static IReadOnlyList<string> Command(string file) =>
        file.EndsWith(".dll", StringComparison.OrdinalIgnoreCase) ? [DotnetPath, Path.GetFullPath(file)] : [Path.GetFullPath(file)];

    /// <summary>The dotnet host that runs this program, if any; otherwise the one on the PATH.</summary>
    private static string DotnetPath =>
        Environment.ProcessPath is { } own && Path.GetFileNameWithoutExtension(own) == "dotnet" ? own : "dotnet";

    /// <summary>Finds the directory of .NET tool shims: it is the parent of <c>.store</c>, which holds the tools' files.</summary>
    private static IEnumerable<string> ToolDirectories(string ownDirectory) =>
        SelfAndAncestors(ownDirectory).Where(at => at.Name == ".store").Select(at => at.Parent!.FullName);

    private static IEnumerable<string> BuildOutputs(string directory) =>
        from at in SelfAndAncestors(directory)
        from configuration in (string[])["Release", "Debug"]
        select Path.Combine(at.FullName, "broker", "LogBroker.Server", "bin", configuration, "net10.0");

    private static IEnumerable<DirectoryInfo> SelfAndAncestors(string directory)
    {
        for (var at = new DirectoryInfo(directory); at is not null; at = at.Parent)
        {
            yield return at;
        }
    }
}
