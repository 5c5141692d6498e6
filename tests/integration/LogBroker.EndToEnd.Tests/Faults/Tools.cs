namespace LogBroker.EndToEnd.Tests;

/// <summary>Programs of the system and of the peers' directory; a test that lacks one is skipped with a message.</summary>
internal static class Tools
{
    /// <summary>Returns the path of a system program, or skips the test.</summary>
    public static string Require(string program)
    {
        string? path = Find(program);
        if (path is null)
        {
            Assert.Skip($"{program} is not installed.");
        }

        return path;
    }

    /// <summary>Returns a file of the peers' directory, or skips the test.</summary>
    public static string RequirePeer(params string[] parts)
    {
        string? path = RepositoryRoot.Peers is { } peers ? Path.Combine([peers, .. parts]) : null;
        if (path is null || !File.Exists(path))
        {
            Assert.Skip($"{string.Join('/', parts)} is not there: set LOGBROKER_PEERS to a directory that has it.");
        }

        return path;
    }

    /// <summary>Compiles C into a library for LD_PRELOAD, and returns its path. The test is skipped where that cannot be done.</summary>
    public static async Task<string> CompileLibraryAsync(TestDirectory directory, string code)
    {
        string compiler = Require("cc");
        string source = directory.File("shim.c");
        string library = directory.File("shim.so");
        await File.WriteAllTextAsync(source, code);
        var built = await ProgramRun.RunAsync(compiler, ["-shared", "-fPIC", "-O1", "-o", library, source, "-ldl"]);
        if (built.ExitCode != 0)
        {
            Assert.Skip("cc cannot build a shared library here: " + built.Error);
        }

        return library;
    }

    /// <summary>Skips the test unless it runs as root.</summary>
    public static void RequireRoot()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            Assert.Skip("Mounting a file system needs root.");
        }
    }

    private static string? Find(string program)
    {
        string[] places = [.. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':'), "/usr/sbin", "/sbin"];
        return places.Where(place => place.Length > 0).Select(place => Path.Combine(place, program)).FirstOrDefault(File.Exists);
    }
}
