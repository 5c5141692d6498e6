using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.EndToEnd.Tests.Groups;

/// <summary>Consumer groups on a real broker, with members that join, are killed, and throw.</summary>
[Collection(Cli.CliBrokerDefinition.Name)]
[Guarantee("Consumers see committed records in order")]
public sealed class GroupProcessTests(Cli.CliBroker broker)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    /// <summary>Twice the session of a member that was killed.</summary>
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task A_second_member_gets_half_of_the_partitions_and_killing_it_loses_no_record()
    {
        string topic = await broker.NewTopic(4);
        string group = "killed-" + topic;
        await using ProgramRun first = Start("consume", topic, "-g", group, "-f", "%p:%o", "--session-timeout", "6s");
        await HoldsAsync(group, 4);
        await using ProgramRun second = Start("consume", topic, "-g", group, "-f", "%p:%o", "--session-timeout", "6s");
        await HoldsAsync(group, 2, 2);
        await ProduceAsync(topic, 0, 400);
        await AllSeenAsync(400, first, second);
        Assert.NotEmpty(second.OutputLines);
        Assert.NotEmpty(first.OutputLines);

        // SIGKILL: it neither commits nor leaves, so its session has to end.
        Assert.True(Signals.Send(second.ProcessId, Signals.Kill));
        await ProduceAsync(topic, 400, 400);
        await AllSeenAsync(800, first, second);
        await HoldsAsync(group, 4);
        Assert.True(Signals.Send(first.ProcessId, Signals.Interrupt));
        Assert.Equal(130, await first.WaitForExitAsync(Deadline));
        Assert.Equal(0, (await LagAsync(group)).Records);
    }

    [Fact]
    public async Task A_clean_leave_reassigns_the_partitions_at_once()
    {
        string topic = await broker.NewTopic(2);
        string group = "left-" + topic;
        await using LogBrokerClient client = Client();
        await using Consumer staying = client.CreateConsumer(group, topic);
        using var stop = new CancellationTokenSource();
        Task reading = ReadAsync(staying, stop.Token);
        await Wait.UntilAsync(() => staying.Assignment.Count == 2);
        await using (Consumer leaving = client.CreateConsumer(group, topic))
        {
            using var enough = new CancellationTokenSource();
            Task other = ReadAsync(leaving, enough.Token);
            await Wait.UntilAsync(() => staying.Assignment.Count == 1 && leaving.Assignment.Count == 1);
            await enough.CancelAsync();
            await other;
        }

        // Far below the session of 45 seconds.
        await Wait.UntilAsync(() => staying.Assignment.Count == 2).WaitAsync(TimeSpan.FromSeconds(10));
        await stop.CancelAsync();
        await reading;
    }

    [Fact]
    public async Task A_handler_that_throws_on_record_7_sees_it_again_and_8_is_not_committed()
    {
        string topic = await broker.NewTopic();
        string group = "throws-" + topic;
        await ProduceAsync(topic, 0, 20);
        await using LogBrokerClient client = Client();
        await using (Consumer<Nothing, string> failing = client.CreateConsumer<Nothing, string>(group, topic))
        {
            await Assert.ThrowsAsync<FormatException>(async () =>
            {
                await foreach (Record<Nothing, string> record in failing.ConsumeAsync())
                {
                    if (record.Value == "7")
                    {
                        throw new FormatException("no such order");
                    }
                }
            });
        }

        Assert.Equal(7, Assert.Single(await client.Groups.GetCommittedAsync(group)).Offset);
        await using Consumer<Nothing, string> again = client.CreateConsumer<Nothing, string>(group, topic);
        await foreach (Record<Nothing, string> record in again.ConsumeAsync())
        {
            Assert.Equal("7", record.Value);
            break;
        }
    }

    [Fact]
    public async Task A_reset_is_refused_while_the_group_has_members_and_names_them()
    {
        string topic = await broker.NewTopic();
        string group = "reset-" + topic;
        await ProduceAsync(topic, 0, 20);
        (await broker.Run("consume", topic, "-g", group, "-n", "10")).MustSucceed();
        await using (ProgramRun reading = Start("consume", topic, "-g", group))
        {
            await reading.WaitForOutputAsync(static line => line == "19", Deadline);
            CliRun refused = await broker.Run("group", "reset", group, "--to", "start", "--apply");
            Assert.Equal(4, refused.ExitCode);
            Assert.Contains("1 active member", refused.Error);
            Assert.Contains("logbroker-cli", refused.Error);
            Assert.True(Signals.Send(reading.ProcessId, Signals.Interrupt));
            Assert.Equal(130, await reading.WaitForExitAsync(Deadline));
        }

        CliRun plan = (await broker.Run("group", "reset", group, "--to", "start")).MustSucceed();
        Assert.Equal($"{topic}\t0\t20\t0\t-20\n", plan.Output);
        (await broker.Run("group", "reset", group, "--to", "start", "--apply")).MustSucceed();
        Assert.Equal("0\n", (await broker.Run("consume", topic, "-g", group, "-n", "1")).MustSucceed().Output);
        using JsonDocument described = JsonDocument.Parse(
            (await broker.Run("group", "describe", group, "-o", "json")).MustSucceed().Output);
        Assert.Equal(19, described.RootElement.GetProperty("lag").GetInt64());
        (await broker.Run("group", "delete", group, "--yes")).MustSucceed();
        Assert.Equal(3, (await broker.Run("group", "describe", group)).ExitCode);
    }

    private static async Task ReadAsync(Consumer consumer, CancellationToken stop)
    {
        try
        {
            await foreach (ConsumedRecord _ in consumer.ConsumeAsync(stop))
            {
                // Only members matter here.
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The test has stopped the consumer.
        }
    }

    private LogBrokerClient Client() => new(broker.Server.GrpcAddress);

    private ProgramRun Start(params string[] args) => ProgramRun.Start(Cli.CliBroker.ProgramPath, args, broker.Environment);

    private async Task ProduceAsync(string topic, int from, int count) => (await broker.RunWith(
        string.Concat(Enumerable.Range(from, count).Select(static i => $"{i}\n")),
        "produce",
        topic,
        "--key-regex",
        ".*")).MustSucceed();

    private async Task<GroupLag> LagAsync(string group)
    {
        await using LogBrokerClient client = Client();
        return await client.Groups.GetLagAsync(group);
    }

    /// <summary>Waits until each member of a group has the given number of partitions.</summary>
    private async Task HoldsAsync(string group, params int[] counts)
    {
        await using LogBrokerClient client = Client();
        await Wait.UntilAsync(async () =>
        {
            try
            {
                GroupDescription described = await client.Groups.DescribeAsync(group);
                return described.Members.Select(static m => m.Held.Count).Order().SequenceEqual(counts.Order());
            }
            catch (LogBrokerException e) when (e.Reason == Protocol.ErrorCode.UnknownGroup)
            {
                return false;
            }
        }, WaitLimit);
    }

    /// <summary>Waits until some member has seen each record. Duplicates are allowed after a kill, but gaps are not.</summary>
    private static async Task AllSeenAsync(int count, params ProgramRun[] members) => await Wait.UntilAsync(
        () => members.SelectMany(static m => m.OutputLines).Distinct().Count() == count, WaitLimit);
}
