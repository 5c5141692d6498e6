using LogBroker.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>How <c>consume -g</c> handles failures while it prints, and how invalid offsets files are reported.</summary>
public sealed class GroupOutputTests
{
    /// <summary>
    /// Regression: when the record limit was reached inside a batch, its records were committed although stdout had failed.
    /// </summary>
    [Fact]
    public async Task RecordsThatCannotBeWrittenToStdoutAreNotCommitted()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        using var stdout = new SecondWrite(static () => throw new IOException("No space left on device"));
        CliCall run = await ConsumeThreeOfSixAsync(broker, client, stdout);
        Assert.NotEqual(0, run.ExitCode);
        Assert.Equal(1, broker.Groups.CommittedOf("g", "t"));
    }

    /// <summary>
    /// Regression: the command failed when the record limit was reached inside a batch of a partition that was just revoked.
    /// </summary>
    [Fact]
    public async Task APartitionRevokedDuringTheLastBatchDoesNotFailTheCommand()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        using var hasLost = new ManualResetEventSlim();
        using var stdout = new SecondWrite(() =>
        {
            broker.Groups.JoinFault = _ =>
            {
                hasLost.Set();
                return ErrorCode.CoordinatorLoading;
            };
            broker.Groups.Fence("g", broker.Groups.Inspect("g", static g => Assert.Single(g.Members.Keys)));
            Assert.True(hasLost.Wait(TimeSpan.FromSeconds(30)));
        });
        CliCall run = await ConsumeThreeOfSixAsync(broker, client, stdout);
        Assert.Equal("0\n1\n2\n", run.MustSucceed().Output);
        Assert.Equal(-1, broker.Groups.CommittedOf("g", "t"));
    }

    [Theory]
    [InlineData("{\"offsets\":7}", "\"offsets\" is 7, not a list")]
    [InlineData("{\"offsets\":[]}", "there are no offsets in it")]
    [InlineData("", "there are no offsets in it")]
    [InlineData("{\"offsets\":[{\"topic\":\"t\",\"partition\":0,\"offset\":1},5]}", "entry 2 of \"offsets\" is 5, not an object")]
    [InlineData("{\"topic\":\"t\",\"partition\":0,\"offset\":1}\n{\"topic\":7}", "line 2: \"topic\" is 7, not a string")]
    [InlineData("{\"topic\":\"t\",\"partition\":\"0\",\"offset\":1}", "line 1: \"partition\" is a string, not a whole number")]
    [InlineData("{\"topic\":\"t\",\"partition\":-1,\"offset\":1}", "line 1: \"partition\" is -1, not a number from 0")]
    [InlineData("{\"topic\":\"t\",\"partition\":0,\"offset\":1.5}", "line 1: \"offset\" is 1.5, not a whole number")]
    [InlineData("{\"topic\":\"t\",\"partition\":0,\"offset\":null}", "line 1: \"offset\" is null, not a whole number")]
    [InlineData("{\"topic\":\"t\",\"partition\":0}", "line 1 has no \"offset\"")]
    [InlineData("{\"topic\":\"t\",", "line 1 is not JSON")]
    public async Task AnInvalidOffsetsFileIsReportedWithTheLocationOfTheError(string input, string message)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        CliCall refused = await CliCall.RunAsync(broker, ["group", "reset", "g", "--to-file", "-"], input: input);
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains("--to-file: " + message, refused.Error);
    }

    /// <summary>Consumes one record, which is printed alone, and then two of a batch of five.</summary>
    private static async Task<CliCall> ConsumeThreeOfSixAsync(FakeBroker broker, LogBrokerClient client, SecondWrite stdout)
    {
        await ConsumerRun.ProduceAsync(client, 0, 1);
        var clock = new FakeTimeProvider();
        Task<CliCall> running = CliCall.RunAsync(broker, ["consume", "t", "-g", "g", "-n", "3"], stdout: stdout, time: clock);
        await Wait.UntilAsync(() =>
        {
            // A second connection attempt needs the clock. It is frozen from the first record on, so nothing is committed before the end.
            clock.Advance(TimeSpan.FromMilliseconds(2));
            return stdout.HasBegun || running.IsCompleted;
        });
        using var batch = new BatchBuilder(Limits.BatchBytesDefault);
        for (int i = 1; i <= 5; i++)
        {
            Assert.True(batch.TryAppend(0, OptionalBytes.Null, new[] { (byte)('0' + i) }));
        }

        Assert.Equal(ErrorCode.None, broker.Partition("t").Append(batch.Finish().Span).Error);
        return await running.WaitAsync(TimeSpan.FromSeconds(30));
    }

    /// <summary>A stdout that runs an action at its second write.</summary>
    private sealed class SecondWrite(Action otherwise) : MemoryStream
    {
        private volatile bool _hasBegun;

        public bool HasBegun => _hasBegun;

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (_hasBegun)
            {
                otherwise();
            }

            base.Write(buffer);
            _hasBegun = true;
        }
    }
}
