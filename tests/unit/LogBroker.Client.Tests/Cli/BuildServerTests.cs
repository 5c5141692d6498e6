namespace LogBroker.Client.Tests;

/// <summary>Regression: Spectre.Console recognizes build servers by their variables, and then sent escape codes to a pipe.</summary>
public sealed class BuildServerTests
{
    private static readonly string[] Flags =
    [
        "APPVEYOR", "bamboo_buildNumber", "BITBUCKET_COMMIT", "BITRISE_BUILD_URL", "ContinuaCI.Version", "GITHUB_ACTIONS",
        "GO_SERVER_URL", "JENKINS_URL", "TEAMCITY_VERSION", "TF_BUILD", "TRAVIS",
    ];

    [Fact]
    public async Task ATableInAPipeHasNoEscapeCodes()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("orders", 1));
        Dictionary<string, string> environment = Flags.ToDictionary(name => name, _ => "true");
        environment["CI_SERVER"] = "yes";
        environment["BuildRunner"] = "MyGet";
        environment["LOGBROKER_PROFILES"] = Path.Combine(AppContext.BaseDirectory, "no-profiles.json");

        var built = new DirectoryInfo(AppContext.BaseDirectory);
        string program = $"{RepositoryRoot.Path}/client/LogBroker.Cli/bin/{built.Parent!.Name}/{built.Name}/logbroker.dll";
        ProgramResult run = await ProgramRun.RunAsync(
            "dotnet", [program, "topic", "list", "-o", "table", "-s", broker.Address, "--timeout", "1m"], environment);

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains("orders", run.Output, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', run.Output);
    }
}
