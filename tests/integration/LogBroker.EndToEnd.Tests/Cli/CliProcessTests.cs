using LogBroker.Testing;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>The CLI as a real process: signals, broken pipes, and offline access to a data directory.</summary>
[Collection(CliBrokerDefinition.Name)]
[Guarantee("Damage is repaired from any replica")]
public sealed partial class CliProcessTests(CliBroker broker)
{
    /// <summary>The broker's address and the timeout as flags, for shells that lack the test's environment.</summary>
    private string Broker => $"-s {broker.Server.GrpcAddress} --timeout {CliRun.Timeout}";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("")]
    [InlineData(" --from-followers")]
    public async Task Ctrl_C_prints_how_to_resume(string whence)
    {
        string topic = await broker.NewTopic();
        (await broker.RunWith("a\nb\nc\n", "produce", topic)).MustSucceed();
        string[] options = whence.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        await using ProgramRun follower = Start(["consume", topic, "--follow", .. options]);
        await follower.WaitForOutputAsync(line => line == "c", Deadline);
        Assert.True(Signals.Send(follower.ProcessId, Signals.Interrupt));
        Assert.Equal(130, await follower.WaitForExitAsync(Deadline));
        Assert.Equal(
            $"stopped after 3 records; resume with: logbroker consume {topic} --follow{whence} {Broker} --from 3",
            Assert.Single(follower.ErrorLines));
    }

    [Fact]
    public async Task Ctrl_C_of_a_producer_counts_what_was_acknowledged()
    {
        string topic = await broker.NewTopic();
        using var directory = new TestDirectory();
        string input = directory.File("input");
        await File.WriteAllLinesAsync(input, Enumerable.Range(0, 100_000).Select(i => "record " + i));
        await using ProgramRun producer = Start("produce", topic, input, "--rate", "200", "-o", "jsonl");
        await using ProgramRun follower = Start("consume", topic, "--follow");
        await follower.WaitForOutputAsync(line => line == "record 20", Deadline);
        Assert.True(Signals.Send(producer.ProcessId, Signals.Interrupt));
        Assert.Equal(130, await producer.WaitForExitAsync(Deadline));
        string hint = producer.ErrorLines[^1];
        Assert.StartsWith($"interrupted; resume with: logbroker produce {topic} {input} --rate 200 -s ", hint);
        int acknowledged = int.Parse(hint.Split(' ')[^1]);
        Assert.Equal(acknowledged, producer.OutputLines.Count);
        string[] consumed = (await broker.Run("consume", topic)).MustSucceed().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(Enumerable.Range(0, acknowledged).Select(i => "record " + i), consumed);
    }

    [Fact]
    public async Task A_receipt_is_printed_while_the_input_stays_silent()
    {
        string topic = await broker.NewTopic();
        using var directory = new TestDirectory();
        string input = directory.File("input");
        await File.WriteAllTextAsync(input, "record\n");
        await using ProgramRun producer = Start("produce", topic, input, "--follow", "-o", "jsonl");
        await producer.WaitForOutputAsync(line => line.Contains("\"offset\":0", StringComparison.Ordinal), Deadline);
        Assert.False(producer.HasExited);
    }

    [Theory]
    [InlineData("consume \"$1\" | head -n 1")]
    [InlineData("consume \"$1\" --follow | head -n 1")]
    public async Task Input52_a_broken_pipe_ends_the_command_without_a_message(string command)
    {
        string topic = await broker.NewTopic();
        (await broker.RunWith(string.Join('\n', Enumerable.Range(0, 50_000)), "produce", topic)).MustSucceed();
        ProgramResult run = await ProgramRun.RunAsync(
            "bash", ["-c", $"set -o pipefail; \"$0\" {command}", CliBroker.ProgramPath, topic], broker.Environment);
        Assert.Equal((0, "0", ""), (run.ExitCode, run.Output, run.Error));
    }

    /// <summary>The buffered output used to be flushed again at exit, which crashed the program with a stack trace.</summary>
    [Theory]
    [InlineData("topic list")]
    [InlineData("consume \"$1\" -g full -n 1")]
    [InlineData("consume \"$1\"")]
    [InlineData("consume --help")]
    [InlineData("version")]
    public async Task Stdout_on_a_full_disk_gives_a_one_line_error(string command)
    {
        string topic = await broker.NewTopic();
        (await broker.RunWith("a\n", "produce", topic)).MustSucceed();
        ProgramResult run = await ProgramRun.RunAsync(
            "bash", ["-c", $"\"$0\" {command} > /dev/full", CliBroker.ProgramPath, topic], broker.Environment);
        Assert.Equal((1, "logbroker: cannot write the output: No space left on device"), (run.ExitCode, run.Error));
    }

    [Fact]
    public async Task A_producer_outlasts_a_restart_of_the_broker()
    {
        using var directory = new TestDirectory();
        string data = directory.File("data");
        string input = directory.File("input");
        string[] lines = [.. Enumerable.Range(0, 2000).Select(i => "record " + i)];
        await File.WriteAllLinesAsync(input, lines);
        using var ports = new HeldPorts(1);
        string address = $"127.0.0.1:{ports.Numbers[0]}";
        ProgramRun producer;
        await using (ServerProcess first = await ServerProcess.StartAsync(data, grpc: address))
        {
            (await CliRun.Of("topic", "create", "t", "-p", "1", "-s", address)).MustSucceed();
            string[] where = ["-s", address, "--timeout", CliRun.Timeout];
            producer = ProgramRun.Start(CliBroker.ProgramPath, ["produce", "t", input, "--rate", "500", .. where]);
            await using ProgramRun follower = ProgramRun.Start(CliBroker.ProgramPath, ["consume", "t", "--follow", .. where]);
            await follower.WaitForOutputAsync(line => line == "record 100", Deadline);
            await first.KillAsync();
        }

        await using (producer)
        await using (await ServerProcess.StartAsync(data, grpc: address))
        {
            Assert.Equal(0, await producer.WaitForExitAsync(Deadline));
            Assert.StartsWith("acknowledged 2,000 records", producer.ErrorLines[^1]);
            Assert.Equal(lines, (await CliRun.Of("consume", "t", "-s", address)).MustSucceed()
                .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        }
    }

    [Fact]
    public async Task A_data_directory_is_listed_dumped_and_verified_offline()
    {
        using var directory = new TestDirectory();
        string data = directory.File("data");
        await using (ServerProcess server = await ServerProcess.StartAsync(data))
        {
            (await CliRun.Of("topic", "create", "t", "-p", "1", "-s", server.GrpcAddress)).MustSucceed();
            (await CliRun.With(["produce", "t", "-K", "=", "-s", server.GrpcAddress], "a=1\n")).MustSucceed();
            (await CliRun.With(["produce", "t", "-K", "=", "-s", server.GrpcAddress], "b=2\n")).MustSucceed();
            Assert.Equal(0, await server.StopAsync());
        }

        Assert.StartsWith("t\t0\t0\t2\t2\t", (await CliRun.Of("storage", "segments", data)).MustSucceed().Output);
        string[] batches = (await CliRun.Of("storage", "dump", data)).MustSucceed()
            .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.StartsWith("t\t0\t0\tepoch\t0\t0\t61\t1\t", batches[0]);
        Assert.Contains("\tdata\t", batches[^1]);
        Assert.Equal("0 a=1\n1 b=2\n", (await CliRun.Of("storage", "dump", data, "-f", "%o %k=%v")).MustSucceed().Output);
        Assert.Equal("1\n", (await CliRun.Of("storage", "dump", data, "-t", "t", "--from", "1", "-f", "%o")).MustSucceed().Output);
        CliRun good = (await CliRun.Of("storage", "verify", data)).MustSucceed();
        Assert.Empty(good.Output);
        Assert.EndsWith("no damage\n", good.Error);

        string segment = Directory.EnumerateFiles(Path.Combine(data, "topics"), "*.log", SearchOption.AllDirectories)
            .Single(f => f.Contains("/t~"));
        Assert.Equal("0\n1\n", (await CliRun.Of("storage", "dump", segment, "-t", "t", "-p", "0", "-f", "%o")).MustSucceed().Output);
        await Assert.AllAsync(["--topic=other", "--partition=1"], async option =>
        {
            CliRun excluded = await CliRun.Of("storage", "dump", segment, option);
            Assert.Equal((2, ""), (excluded.ExitCode, excluded.Output));
            Assert.Contains("is not in a partition that --topic and --partition select", excluded.Error);
        });
        byte[] bytes = await File.ReadAllBytesAsync(segment);

        // A byte of the first record: after the epoch marker and the header of the first of two batches.
        bytes[61 + 61 + 2] ^= 1;
        await File.WriteAllBytesAsync(segment, bytes);
        CliRun bad = await CliRun.Of("storage", "verify", data, "-o", "json");
        Assert.Equal(9, bad.ExitCode);
        using var findings = System.Text.Json.JsonDocument.Parse(bad.Output);
        Assert.True(findings.RootElement.GetProperty("damaged").GetBoolean());
        Assert.Equal(segment, findings.RootElement.GetProperty("findings")[0].GetProperty("file").GetString());
        Assert.Contains("DAMAGED", bad.Error);
        Assert.Equal(3, (await CliRun.Of("storage", "verify", directory.Path)).ExitCode);
        Assert.Equal(3, (await CliRun.Of("storage", "segments", directory.File("nowhere"))).ExitCode);
    }

    private ProgramRun Start(params string[] args) => ProgramRun.Start(CliBroker.ProgramPath, args, broker.Environment);
}
