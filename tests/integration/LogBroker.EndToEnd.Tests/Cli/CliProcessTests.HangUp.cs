namespace LogBroker.EndToEnd.Tests.Cli;

public sealed partial class CliProcessTests
{
    /// <summary>The partitions of a member whose terminal was closed were idle until its session ended.</summary>
    [Fact]
    public async Task A_closed_terminal_makes_the_consumer_leave_its_group_except_under_nohup()
    {
        string topic = await broker.NewTopic();
        (await broker.RunWith("a\n", "produce", topic)).MustSucceed();

        // The tests themselves may run under nohup, which their programs would inherit.
        string[] withHangUp = ["--default-signal=HUP", CliBroker.ProgramPath, "consume", topic, "-g", topic];
        await using ProgramRun member = ProgramRun.Start("env", withHangUp, broker.Environment);
        string[] command = [CliBroker.ProgramPath, "consume", topic, "-g", topic + "-nohup"];
        await using ProgramRun other = ProgramRun.Start("nohup", command, broker.Environment);
        await member.WaitForOutputAsync(line => line == "a", Deadline);
        await other.WaitForOutputAsync(line => line == "a", Deadline);
        Assert.True(Signals.Send(member.ProcessId, Signals.HangUp));
        Assert.True(Signals.Send(other.ProcessId, Signals.HangUp));
        Assert.Equal(130, await member.WaitForExitAsync(Deadline));
        string groups = (await broker.Run("group", "list")).MustSucceed().Output;
        Assert.Contains($"{topic}\tempty\t0\t", groups);
        (await broker.RunWith("b\n", "produce", topic)).MustSucceed();
        await other.WaitForOutputAsync(line => line == "b", Deadline);
    }
}
