using LogBroker.Protocol.V1;
using LogBroker.Server.Configuration;
using LogBroker.Server.Process;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The systemd unit's directives, and the command that it runs for a reload.</summary>
public sealed class ServiceUnitTests
{
    private const string Level = "LOGBROKER__Logging__Level";

    private static readonly ILookup<string, string> Unit = File
        .ReadLines(Path.Combine(RepositoryRoot.Path, "packaging/systemd/logbrokerd.service"))
        .Select(line => line.Split('=', 2))
        .ToLookup(parts => parts[0], parts => parts[^1]);

    /// <summary>systemd's limit counts manual starts too, so the sixth restart in five minutes left the broker stopped.</summary>
    [Fact]
    public void Starts_are_not_limited_and_failures_that_need_an_operator_are_not_restarted()
    {
        Assert.Equal(["0"], Unit["StartLimitIntervalSec"]);
        Assert.Equal([$"{ServerExit.Usage} {ServerExit.DiskFailed} {ServerExit.Configuration}"], Unit["RestartPreventExitStatus"]);
        Assert.Equal(["2"], Unit["RestartSec"]);
    }

    [Fact]
    public void Config_validate_knows_the_options_of_the_unit()
    {
        Assert.Contains("-" + ServiceOptions.FilePath, Unit["EnvironmentFile"]);
        Assert.Equal(ServiceOptions.StateDirectory, Assert.Single(Unit["WorkingDirectory"]).Replace("%S", "/var/lib"));
        Assert.Equal([$"{ServiceOptions.DataDirectoryVariable}={Unit["WorkingDirectory"].Single()}"], Unit["Environment"]);
    }

    [Fact]
    public async Task A_reload_changes_the_log_level_of_the_running_broker_and_a_wrong_one_changes_nothing()
    {
        await using var server = await ServerProcess.StartAsync(environment: new() { [Level] = "Warning" });
        await using var client = new TestClient(server);

        Assert.Equal(0, (await ReloadAsync(server.HttpAddress, "debug")).ExitCode);
        Assert.Equal(ServerExit.Configuration, (await ReloadAsync(server.HttpAddress, "loud")).ExitCode);
        var config = await client.CallAsync(ClusterMethods.ListConfig, new ListConfigRequest());
        Assert.Equal("Debug", config.Entries.Single(entry => entry.Key == "Logging:Level").Value);

        Assert.Equal(0, await server.StopAsync());
        Assert.DoesNotContain(server.ErrorLines, line => line.Contains("[1001]"));
        Assert.Contains(server.ErrorLines, line => line.EndsWith("[1018] Logging:Level changed from Warning to Debug"));
        Assert.Contains(server.ErrorLines, line => line.Contains(" dbug: LogBroker"));
        Assert.DoesNotContain(server.ErrorLines, line => line.Contains(" dbug: Microsoft"));

        ProgramResult late = await ReloadAsync(server.HttpAddress, "Debug");
        Assert.Equal(ServerExit.Failed, late.ExitCode);
        Assert.Contains($"no broker with Listen:Http {server.HttpAddress}", late.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reload_to_a_higher_log_level_is_logged_before_it_takes_effect()
    {
        await using var server = await ServerProcess.StartAsync();
        Assert.Equal(0, (await ReloadAsync(server.HttpAddress, "None")).ExitCode);
        Assert.Equal(0, await server.StopAsync());
        Assert.EndsWith("Logging:Level changed from Information to None", server.ErrorLines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_user_cannot_reload()
    {
        Tools.RequireRoot();
        await using var server = await ServerProcess.StartAsync();

        // The capability lets that user read the program wherever it was built.
        ProgramResult refused = await ProgramRun.RunAsync(
            Tools.Require("setpriv"),
            [
                "--reuid", "65534", "--inh-caps", "+dac_read_search", "--ambient-caps", "+dac_read_search",
                ServerProcess.ProgramPath, "reload", "--http", server.HttpAddress, "--logging:level", "None",
            ]);
        Assert.Equal(ServerExit.Failed, refused.ExitCode);
        Assert.Contains("user 65534 may not control this broker", refused.Error, StringComparison.Ordinal);
        Assert.Equal(0, await server.StopAsync());
        Assert.Contains(server.ErrorLines, line => line.Contains("[1005]"));
    }

    /// <summary>Runs the unit's command as systemd does: with the variables that the options file has now.</summary>
    private static Task<ProgramResult> ReloadAsync(string http, string level)
    {
        string[] command = Assert.Single(Unit["ExecReload"]).Split(' ');
        Assert.Equal(Unit["ExecStart"].Single(), command[0]);
        return ServerProcess.RunAsync(command[1..], new() { ["LOGBROKER__Listen__Http"] = http, [Level] = level });
    }
}
