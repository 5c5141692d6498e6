using LogBroker.Cli;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>Completion and the manual page.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed class CliCompletionTests(CliBroker broker)
{
    [Theory]
    [InlineData("logbroker top", "words topic top")]
    [InlineData("logbroker -q -o json group e", "words export")]
    [InlineData("logbroker consume a --follow --f", "words --from --from-followers --format --filter")]
    [InlineData("logbroker produce a --acks ", "words leader none quorum")]
    [InlineData("logbroker produce a --acks=q", "words --acks=quorum")]
    [InlineData("logbroker completion f", "words fish")]
    [InlineData("logbroker produce a -k b ", "files")]
    [InlineData("logbroker certs list --dir ", "directories")]
    [InlineData("logbroker topic create ", "words")]
    [InlineData("logbroker nonsense ", "words")]
    public async Task Commands_options_and_values_are_completed_from_the_command_tree(string line, string expected) =>
        Assert.Equal(expected, (await CliRun.Of("__complete", "bash", line)).MustSucceed().Output.Replace('\n', ' ').Trim());

    [Fact]
    public async Task Names_come_from_the_broker_on_the_command_line_and_cannot_run_in_a_shell()
    {
        string topic = await broker.NewTopic();
        (await broker.RunWith("a\n", "produce", topic)).MustSucceed();
        (await broker.Run("consume", topic, "-g", "it's:$(a)", "-n", "1")).MustSucceed();
        string start = $"logbroker --timeout 2m -s {broker.Server.GrpcAddress} ";
        async Task<string> Complete(string shell, string rest, params string[] more) =>
            (await CliRun.Of(["__complete", shell, start + rest, .. more])).MustSucceed().Output;

        Assert.Contains($"\n{topic}\n", await Complete("bash", "consume topic-"));
        Assert.DoesNotContain($"\n{topic}\n", await Complete("bash", $"consume {topic} topic-"));
        Assert.Equal("keys\nretention.ms=\n", await Complete("bash", $"topic alter {topic} --set retention.m"));
        Assert.Equal("words\nit\\'s:\\$\\(a\\)\n", await Complete("bash", "group describe it", "it"));
        Assert.Equal("words\n\\$\\(a\\)\n", await Complete("bash", "group describe it\\'s:", ""));
        Assert.Equal("words\nit's:\\$(a)\n", await Complete("bash", "group describe \"it'", "it'"));
        Assert.Equal("words\nit's\\:$(a)\n", await Complete("zsh", "consume a -g it"));
        Assert.StartsWith("words\n'it''s:$(a)'\t", await Complete("powershell", "consume a -g it"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("--user shop")]
    [InlineData("--profile none")]
    [InlineData("--timeout soon")]
    public async Task An_unreachable_broker_gives_no_completions_and_no_message(string options)
    {
        using var ports = new Testing.HeldPorts(1);
        CliRun run = await CliRun.Of("__complete", "bash", $"logbroker -s 127.0.0.1:{ports.Numbers[0]} {options} consume ");
        Assert.Equal(new CliRun(0, "words\n", ""), run);
    }

    [HeavyFact]
    public async Task The_completion_script_works_in_bash()
    {
        const string Script = """
            source <("$0" completion bash); COMP_LINE='logbroker produce a --acks=q'; COMP_POINT=${#COMP_LINE}
            _logbroker "$0" q =; echo "${COMPREPLY[@]}"
            """;
        ProgramResult run = await ProgramRun.RunAsync("bash", ["-c", Script, CliBroker.ProgramPath], broker.Environment);
        Assert.Equal((0, "quorum", ""), (run.ExitCode, run.Output, run.Error));
    }

    [Fact]
    public async Task The_manual_page_has_every_command_and_no_unintended_roff_requests()
    {
        string page = (await CliRun.With(["man"], environment: new() { ["SOURCE_DATE_EPOCH"] = "86400" })).MustSucceed().Output;
        Assert.StartsWith(".TH LOGBROKER 1 1970-01-02 ", page);
        Assert.True(System.Text.Ascii.IsValid(page));
        Assert.All(page.TrimEnd().Split('\n'), line => Assert.Matches(@"^([^.']|\.(TH|SH|SS|TP|PP|nh|ad)\b)", line));
        Assert.All(
            HelpWriter.Leaves(new CommandTree().Root),
            command => Assert.Contains($".SS \"{HelpWriter.Path(command, null).Replace("-", "\\-")} ", page));
    }
}
