using LogBroker.Cli;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>topic copy</c>, and other commands that need a second cluster or a profile.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed class CliCopyTests(CliBroker broker)
{
    private const string Mixed = """
        {"partition":0,"timestampMs":1000,"key":"a","value":"","headers":[{"key":"h","value":"1"},{"key":"h","value":null}]}
        {"partition":0,"timestampMs":3000,"key":"a","value":null}
        {"partition":2,"timestampMs":2000,"key":null,"valueBase64":"/wA="}
        {"partition":2,"timestampMs":4000,"key":"","value":"last"}
        """;

    [Fact]
    public async Task Every_part_of_a_record_is_kept()
    {
        string topic = await MixedTopic();
        string[] config = ["-c", "retention.ms=-1", "-c", "message.timestamp.type=LogAppendTime"];
        (await broker.Run(["topic", "alter", topic, "-y", .. config])).MustSucceed();
        (await broker.Run("topic", "copy", topic, topic + "-copy")).MustSucceed();
        Assert.Equal(await Records(topic), await Records(topic + "-copy"));
        Assert.Contains("retention.ms\t-1\ttopic", (await broker.Run("topic", "describe", topic + "-copy")).Output);

        CliRun again = await broker.Run("topic", "copy", topic, topic + "-copy");
        Assert.Equal(2, again.ExitCode);
        Assert.Contains("has 4 records already", again.Error);
        Assert.Contains("into itself", (await broker.Run("topic", "copy", topic, topic, "-y")).Error);
    }

    [Fact]
    public async Task A_range_is_repartitioned_only_on_request()
    {
        string topic = await MixedTopic();
        string narrow = await broker.NewTopic();
        Assert.Equal(4, (await broker.Run("topic", "copy", topic, narrow)).ExitCode);
        (await broker.Run("topic", "copy", topic, narrow, "--repartition", "--from", "@2", "--until", "@4")).MustSucceed();
        Assert.Equal(["2000", "3000"], Lines(await broker.Run("consume", narrow, "-f", "%T")));
    }

    [Fact]
    public async Task A_copy_that_ends_at_a_time_is_continued_from_that_time()
    {
        string topic = await MixedTopic();
        CliRun first = (await broker.Run("topic", "copy", topic, topic + "-copy", "--until", "@3", "-o", "json")).MustSucceed();
        Assert.DoesNotContain("nextFrom", first.Output);
        string from = first.Error.Split("--from ")[^1].Trim();
        CliRun second = (await broker.Run("topic", "copy", topic, topic + "-copy", "-y", "--from", from, "-o", "json")).MustSucceed();
        Assert.Contains("0=2,1=0,2=2", second.Output);
        Assert.Equal(await Records(topic), await Records(topic + "-copy"));
        CliRun toOffset = await broker.Run("topic", "copy", topic, topic + "-first", "-p", "0,2", "--until", "1", "-o", "json");
        Assert.Contains("0=1,2=1", toOffset.Output);
    }

    [Fact]
    public async Task The_resume_command_for_a_time_range_keeps_both_bounds()
    {
        string topic = await broker.NewTopic();
        string target = await broker.NewTopic();
        (int Time, int Bytes)[] records = [(2000, 1), (9000, 1), (2500, 5000), (1000, 1), (3000, 1)];
        IEnumerable<string> lines = records.Select(r => $$"""{"timestampMs":{{r.Time}},"value":"{{Incompressible(r.Bytes)}}"}""");
        (await broker.RunWith(string.Join('\n', lines), "produce", topic, "-i", "jsonl")).MustSucceed();
        (await broker.Run("topic", "create", target + "-small", "-p", "1", "-c", "max.message.bytes=1000")).MustSucceed();
        CliRun first = await broker.Run("topic", "copy", topic, target + "-small", "--from", "@2", "--until", "@4");
        string[] range = first.Error.Split("--from ")[^1].Trim().Split(' ');
        (await broker.Run(["topic", "copy", topic, target, "--from", .. range])).MustSucceed();
        Assert.Equal(["2500", "3000"], Lines(await broker.Run("consume", target, "-f", "%T")));
    }

    [Fact]
    public async Task The_command_after_Ctrl_C_copies_the_rest_once()
    {
        string topic = await broker.NewTopic(3);
        string target = await broker.NewTopic(3);
        (await broker.RunWith(string.Join('\n', Enumerable.Range(0, 3000)), "produce", topic, "--key-regex", ".*")).MustSucceed();
        using var interrupted = new CancellationTokenSource();
        Task<CliRun> slow = CliRun.With(
            ["topic", "copy", topic, target, "--rate", "20", "--follow"], environment: broker.Environment, interrupted: interrupted.Token);
        await broker.Run("consume", target, "-F", "-n", "3");
        await interrupted.CancelAsync();
        CliRun first = await slow;
        Assert.Equal(130, first.ExitCode);
        (await broker.Run("topic", "copy", topic, target, "--from", first.Error.Split("--from ")[^1].Trim())).MustSucceed();

        // An acknowledgement that arrives after the grace period of Ctrl-C is reported as missing.
        string format = first.Error.Contains("twice", StringComparison.Ordinal) ? "%p %k" : "%p %o %k";
        Assert.Equal(
            Lines(await broker.Run("consume", topic, "-f", format)), Lines(await broker.Run("consume", target, "-f", format)).Distinct());
    }

    [Fact]
    public async Task The_copy_stops_just_before_a_refused_record()
    {
        string topic = await broker.NewTopic();
        (await broker.RunWith($"a\n{Incompressible(5000)}\nc\n", "produce", topic)).MustSucceed();
        (await broker.Run("topic", "create", topic + "-small", "-p", "1", "-c", "max.message.bytes=1000")).MustSucceed();
        CliRun run = await broker.Run("topic", "copy", topic, topic + "-small");
        Assert.Equal(8, run.ExitCode);
        Assert.Contains($"the record at {topic}/0, offset 1", run.Error);
        Assert.EndsWith("--from 0=1\n", run.Error);
        Assert.Equal("a\n", (await broker.Run("consume", topic + "-small")).Output);
    }

    [Fact]
    public async Task Records_that_the_source_refuses_today_are_copied_and_the_limits_are_restored()
    {
        string topic = await broker.NewTopic();
        (await broker.Run("topic", "alter", topic, "-y", "-c", $"message.timestamp.after.max.ms={long.MaxValue}")).MustSucceed();
        string records = $$"""
            {"key":"old","timestampMs":-315619200000,"value":"1"}
            {"key":"nanoseconds","timestampMs":1771027200000000000,"value":"2"}
            {"key":"large","value":"{{Incompressible(5000)}}"}
            {"value":"no key"}
            """;
        (await broker.RunWith(records, "produce", topic, "-i", "jsonl")).MustSucceed();
        string[] strict = ["-c", "message.timestamp.after.max.ms=60000", "-c", "max.message.bytes=1000", "-c", "cleanup.policy=compact"];
        (await broker.Run(["topic", "alter", topic, "-y", .. strict])).MustSucceed();

        (await broker.Run("topic", "copy", topic, topic + "-copy")).MustSucceed();
        Assert.Equal(await Records(topic), await Records(topic + "-copy"));
        async Task<string[]> Settings(string name) =>
            [.. Lines(await broker.Run("topic", "describe", name)).Where(line => line.EndsWith("\ttopic", StringComparison.Ordinal))];
        Assert.Equal(3, (await Settings(topic)).Length);
        Assert.Equal(await Settings(topic), await Settings(topic + "-copy"));

        string existing = await broker.NewTopic();
        CliRun refused = await broker.Run("topic", "copy", topic, existing);
        Assert.Contains($"the record at {topic}/0, offset 1", refused.Error);
        Assert.DoesNotContain("twice", refused.Error);
        (await broker.Run("topic", "copy", topic, existing, "--from", "0=1", "--alter-target")).MustSucceed();
        Assert.Equal(await Records(topic), await Records(existing));
    }

    [Fact]
    public async Task Followers_notice_new_partitions_and_a_state_resumes_a_killed_copy()
    {
        using var directory = new TestDirectory();
        (string topic, string narrow, string state) = (await broker.NewTopic(), await broker.NewTopic(), directory.File("state"));
        string[] copy = ["topic", "copy", topic, topic + "-copy", "--state", state];
        Task Saved(string from) => Wait.UntilAsync(() => File.Exists(state) && File.ReadAllText(state).Contains(from));
        async Task Grow(int partition)
        {
            (await broker.Run("topic", "add-partitions", topic, "+1", "-y")).MustSucceed();
            (await broker.RunWith($"{partition}", "produce", topic, "-p", $"{partition}")).MustSucceed();
        }

        (await broker.RunWith("0", "produce", topic)).MustSucceed();
        Task<CliRun> consumer = broker.Run("consume", topic, "-F", "-n", "2");
        Task<CliRun> unaltered = broker.Run("topic", "copy", topic, narrow, "-F");
        await using (ProgramRun.Start(CliBroker.ProgramPath, [.. copy, "-F"], broker.Environment))
        {
            await Saved("0=1,start");
            await Grow(1);
            await Saved("0=1,1=1,start");
        }

        Assert.Equal(["0", "1"], Lines(await consumer));
        Assert.Contains("--alter-target adds partitions", (await unaltered).Error);
        await Grow(2);
        (await broker.Run(copy)).MustSucceed();
        Assert.Equal(await Records(topic), await Records(topic + "-copy"));
        Assert.Contains("another target", (await broker.Run("topic", "copy", topic, narrow, "--state", state)).Error);
        Assert.Contains("another source", (await broker.Run("topic", "copy", narrow, topic, "--state", state)).Error);
    }

    [Fact]
    public async Task A_copy_resumes_after_its_next_records_were_deleted()
    {
        string topic = await broker.NewTopic();
        (await broker.RunWith("a\nb\nc\n", "produce", topic)).MustSucceed();
        (await broker.Run("topic", "trim", topic, "--before", "2", "-y")).MustSucceed();
        CliRun run = await broker.Run("topic", "copy", topic, topic + "-copy", "--from", "0=1");
        Assert.Equal(8, run.ExitCode);
        Assert.Contains("offsets 1 to 1 were deleted", run.Error);
        Assert.Equal("c\n", (await broker.Run("consume", topic + "-copy")).Output);
    }

    [Fact]
    public void A_copy_resumes_at_the_first_record_without_an_acknowledgement()
    {
        var progress = new CopyProgress();
        progress.AddPartition(0, 5);
        PendingCopy[] sent = [progress.Begin(0, 5, 1), progress.Begin(0, 7, 1), progress.Begin(0, 8, 1)];
        progress.Advance(0, 9);
        progress.Complete(sent[2], isWritten: true);
        progress.Complete(sent[0], isWritten: true);
        Assert.True(progress.ResumePoint() is ([(0, 7)], false));
        progress.Complete(sent[1], isWritten: true);
        Assert.True(progress.ResumePoint() is ([(0, 9)], true));
    }

    [HeavyFact]
    public async Task Another_cluster_is_named_by_a_profile_and_has_limits_of_its_own()
    {
        await using ServerProcess other = await ServerProcess.StartAsync(arguments: ["--limits:maxrequestbytes", "2MiB"]);
        using var directory = new TestDirectory();
        Dictionary<string, string> environment = broker.Environment;
        environment["LOGBROKER_PROFILES"] = directory.File("profiles.json");
        async Task<CliRun> Run(params string[] args) => (await CliRun.With(args, environment: environment)).MustSucceed();

        string topic = await MixedTopic();
        await Run("profile", "set", "other", "-s", other.GrpcAddress);
        await Run("topic", "copy", topic, topic, "--to-profile", "other");
        Assert.Equal(await Records(topic), Lines(await Run("consume", topic, "-o", "jsonl", "--profile", "other"), topic));

        CliRun large = await Run("topic", "create", "large", "-c", "max.message.bytes=8MiB", "--profile", "other");
        Assert.Contains("Limits:MaxRequestBytes of 2MiB", large.Error);
        CliRun fitting = await Run("topic", "alter", "large", "-y", "-c", "max.message.bytes=1984KiB", "--profile", "other");
        Assert.DoesNotContain("warning", fitting.Error);
    }

    [Fact]
    public async Task A_damaged_profiles_file_is_ignored_only_if_that_cannot_disable_TLS()
    {
        using var directory = new TestDirectory();
        Dictionary<string, string> environment = new() { ["LOGBROKER_PROFILES"] = directory.File("profiles.json") };
        await File.WriteAllTextAsync(environment["LOGBROKER_PROFILES"], "{ \"current\": ");
        Task<CliRun> List(params string[] options) => CliRun.With(["topic", "list", .. options], environment: environment);

        Assert.StartsWith("warning: no profile is used: ", (await List("-s", broker.Server.GrpcAddress)).MustSucceed().Error);
        Assert.Equal(2, (await List("-s", broker.Server.GrpcAddress, "--profile", "a")).ExitCode);

        CliException refusal = Assert.Throws<CliException>(() => Context(environment, "-s", "broker.invalid").Connection);
        Assert.Contains("add --tls or set LOGBROKER_PROFILES=/dev/null", refusal.Hint);
        Assert.NotNull(Context(environment, "-s", "broker.invalid", "--tls").Connection.Tls);
    }

    [Fact]
    public void The_credentials_of_the_source_are_not_sent_to_the_target()
    {
        CommandContext context = Context(new() { ["LOGBROKER_TOKEN"] = "secret" }, "-s", "source.invalid");
        Assert.NotNull(context.Connection.Credentials);
        Assert.Null(ConnectionResolver.OfOtherCluster(context, "target.invalid", null).Credentials);
    }

    /// <summary>Chooses a connection, and opens none.</summary>
    private static CommandContext Context(Dictionary<string, string> environment, params string[] options)
    {
        var tree = new CommandTree();
        var host = new CliHost
        {
            Stdout = Stream.Null,
            Stderr = TextWriter.Null,
            Stdin = Stream.Null,
            Environment = environment.GetValueOrDefault,
        };
        return new CommandContext(host, tree.Root.Parse(options), tree.Globals);
    }

    private static string Incompressible(int length) => new Random(1).GetHexString(length);

    private static string[] Lines(CliRun run, string topic = "?") =>
        [.. run.MustSucceed().Output.Replace($"\"{topic}\"", "").Split('\n', StringSplitOptions.RemoveEmptyEntries).Order()];

    private async Task<string[]> Records(string topic) => Lines(await broker.Run("consume", topic, "-o", "jsonl"), topic);

    private async Task<string> MixedTopic()
    {
        string topic = await broker.NewTopic(3);
        (await broker.RunWith(Mixed, "produce", topic, "-i", "jsonl", "--keep-partitions")).MustSucceed();
        return topic;
    }
}
