namespace LogBroker.EndToEnd.Tests;

/// <summary>A real broker with its trimmed copy of RocksDbSharp.</summary>
public sealed class RocksLoadingTests
{
    private static readonly string ProgramDirectory = Path.GetDirectoryName(ServerProcess.ProgramPath)!;

    /// <summary>RocksDbSharp's own search prefers the working directory, where other users may be able to write.</summary>
    [Fact]
    public async Task A_missing_library_is_reported_and_not_taken_from_the_working_directory()
    {
        using var directory = new TestDirectory();
        Directory.CreateDirectory(directory.File("bin"));
        foreach (string file in Directory.GetFiles(ProgramDirectory))
        {
            File.Copy(file, directory.File("bin/" + Path.GetFileName(file)));
        }

        Directory.CreateSymbolicLink(directory.File("runtimes"), Path.Combine(ProgramDirectory, "runtimes"));

        ProgramResult run = await ProgramRun.RunAsync(
            "dotnet",
            ["bin/logbrokerd.dll", "--grpc", "127.0.0.1:0", "--http", "127.0.0.1:0", "--kafka", "127.0.0.1:0"],
            workingDirectory: directory.Path);

        Assert.Equal(78, run.ExitCode);
        Assert.Contains("logbrokerd: " + Storage.RocksLibrary.Missing, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Both_stores_work_in_a_directory_with_a_name_outside_ASCII()
    {
        using var directory = new TestDirectory();
        string data = directory.File("Größe 日志 🪵");
        await using var server = await ServerProcess.StartAsync(data, environment: new() { ["LC_ALL"] = "C" });
        string[] at = ["-s", server.GrpcAddress];
        (await CliRun.Of(["topic", "create", "stock", "-c", "cleanup.policy=compact", .. at])).MustSucceed();
        (await CliRun.With(["produce", "stock", "--key", "apples", .. at], "seven\n")).MustSucceed();

        Assert.Contains("seven", (await CliRun.Of(["table", "get", "stock", "apples", "-l", .. at])).MustSucceed().Output);
        Assert.True(File.Exists(data + "/state/CURRENT"));
        Assert.True(File.Exists(data + "/tables/CURRENT"));
    }
}
