using System.Collections;
using LogBroker.Server.Configuration;

namespace LogBroker.EndToEnd.Tests;

/// <summary><c>config validate</c> with the service's options file, and with variables that would silently do the wrong thing.</summary>
public sealed class ServiceOptionsTests
{
    [Theory]
    [InlineData("A=b", "b")]
    [InlineData("\ufeff# comment\r\n\r\n; A=comment\r\n  A = b  c \t\r\n", "b  c")]
    [InlineData("\ufeff\nA=a\nA=b\n", "b")]
    [InlineData("A=\n", "")]
    [InlineData("A=b#c=\"d\"", "b#c=\"d\"")]
    [InlineData("A=b,\\\nc\\\\\\,\n", "b,c\\,")]
    [InlineData("A= 'b # \\c\nd' \n", "b # \\c\nd")]
    [InlineData("A=\"b \\\" \\$ \\, \\\nc\" 'd' e", "b \" $ \\, cde")]
    public void A_file_is_read_as_systemd_reads_it(string text, string value)
    {
        var errors = new List<ConfigError>();
        Assert.Equal(new Dictionary<string, string> { ["A"] = value }, EnvironmentFile.Parse(text, "file", errors));
        Assert.Empty(errors);
    }

    [Theory]
    [InlineData("\n\nA=secret # note\n", "file, line 3: A: systemd takes the comment for part of the value")]
    [InlineData("A=\"secret\" # note\n", "file, line 1: A: systemd takes the comment")]
    [InlineData("A= # note\n", "file, line 1: A: systemd takes the comment")]
    [InlineData("A=a\nexport B=secret\n", "file, line 2: systemd skips this line")]
    [InlineData("Node:Id=2", "file, line 1: systemd skips this line")]
    [InlineData("A secret", "file, line 1: systemd skips this line")]
    [InlineData("A=\"secret\nB=c\n", "file, line 1: A: the quote is never closed")]
    [InlineData("\ufeffA=secret", "file, line 1: systemd skips a variable after a byte-order mark")]
    [InlineData("#A=a,\\\nB=b", "file, line 1: the comment ends with a backslash")]
    [InlineData("A=secret\ufffd", "file, line 1: A: the value is not UTF-8")]
    [InlineData("A\0=\0b\0", "file: has NUL bytes")]
    public void A_line_that_systemd_would_misread_is_an_error_without_its_value(string text, string start)
    {
        var errors = new List<ConfigError>();
        EnvironmentFile.Parse(text, "file", errors);
        string line = Assert.Single(errors).ToString();
        Assert.StartsWith(start, line, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("LOGBROKER_CLUSTER_PEERS", "1@a", "name it LOGBROKER__Cluster__Peers")]
    [InlineData("LOGBROKER_Node__Id", "1", "name it LOGBROKER__Node__Id")]
    [InlineData("logbroker_storage_data_directory", "/srv", "name it LOGBROKER__Storage__DataDirectory")]
    [InlineData("LOGBROKER__Auth__SuperUsers", "admin # note", "has a comment")]
    [InlineData("LOGBROKER__Auth__SuperUsers", "admin#1", null)]
    [InlineData("LOGBROKER_NODE_RACK", "a", null)] // copied to the right name
    [InlineData("LOGBROKER_PORT", "tcp://10.0.0.1:7070", null)] // Kubernetes sets these for a Service named logbroker
    [InlineData("LOGBROKER_SERVICE_HOST", "10.0.0.1", null)]
    [InlineData("LOGBROKER_TLS_DIR", "certs/admin", null)] // the command line's
    public void A_variable_is_a_mistake_only_if_it_was_meant_for_a_key(string name, string value, string? expected)
    {
        var variables = new Hashtable { [name] = value, ["LOGBROKER__Node__Rack"] = "a" };
        ConfigError[] mistakes = [.. VariableMistakes.InEnvironment(variables, ConfigLoader.Load(null, variables, [], out _)!)];
        Assert.Equal(expected is null ? 0 : 1, mistakes.Length);
        Assert.All(mistakes, mistake => Assert.Contains(expected!, mistake.ToString(), StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_mistaken_variable_fails_the_check_but_only_warns_at_a_start()
    {
        Dictionary<string, string> environment = new() { ["LOGBROKER_NODE_RACK"] = "a" };
        ProgramResult check = await ServerProcess.RunAsync(["config", "validate"], environment);
        Assert.Equal((78, ""), (check.ExitCode, check.Output));
        Assert.Contains("LOGBROKER_NODE_RACK: is ignored", check.Error, StringComparison.Ordinal);

        await using var server = await ServerProcess.StartAsync(environment: environment);
        await server.WaitForErrorAsync(line => line.Contains("LOGBROKER_NODE_RACK: is ignored"), TestClient.CallTime);
    }

    [Fact]
    public async Task A_named_file_takes_the_place_of_the_environment()
    {
        using var directory = new TestDirectory();
        string file = directory.File("options");
        Dictionary<string, string> environment = new() { ["LOGBROKER__Node__Rak"] = "b" };
        Assert.Equal(78, (await ServerProcess.RunAsync(["config", "validate", "--env-file", file])).ExitCode);

        File.WriteAllText(file, "LOGBROKER__Node__Rack='a #1'\n");
        Assert.Equal(0, (await ServerProcess.RunAsync(["config", "validate", "--env-file", file], environment)).ExitCode);
        ProgramResult explained = await ServerProcess.RunAsync(["config", "explain", "Node:Rack", "--env-file", file]);
        Assert.Contains($"a #1 ({file}: LOGBROKER__Node__Rack)", explained.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_options_of_its_own_the_check_reads_the_file_of_the_service()
    {
        Tools.RequireRoot();
        using var etc = new TestDirectory();
        string file = Path.Combine(Directory.CreateDirectory(etc.File("logbroker")).FullName, "logbrokerd.env");
        File.Copy(Path.Combine(RepositoryRoot.Path, "packaging/systemd/logbrokerd.env"), file);
        Task<ProgramResult> ValidateAsync(params string[] flags) => ProgramRun.RunAsync(
            Tools.Require("unshare"),
            [
                "--mount", "sh", "-ec", "mount --bind \"$0\" /etc; exec env -u LOGBROKER__Storage__DiskLowWatermark \"$@\"", etc.Path,
                ServerProcess.ProgramPath, "config", "validate", .. flags,
            ]);

        // The runtime may be found through /etc.
        Directory.CreateDirectory(etc.File("dotnet"));
        string runtime = Path.GetFullPath("../../..", System.Runtime.InteropServices.RuntimeEnvironment.GetRuntimeDirectory());
        File.WriteAllText(etc.File("dotnet/install_location"), runtime);
        Assert.Equal($"the configuration is valid, with the variables of {ServiceOptions.FilePath}", (await ValidateAsync()).Output);

        File.AppendAllText(file, "LOGBROKER__TopicDefaults__RetentionTme=30d\n");
        ProgramResult refused = await ValidateAsync();
        Assert.Equal(78, refused.ExitCode);
        Assert.Contains($"{ServiceOptions.FilePath}: LOGBROKER__TopicDefaults__RetentionTme", refused.Error, StringComparison.Ordinal);

        ProgramResult other = await ValidateAsync("--node-id", "2");
        Assert.Equal(0, other.ExitCode);
        Assert.Contains("the service's options were not read", other.Error, StringComparison.Ordinal);
    }
}
