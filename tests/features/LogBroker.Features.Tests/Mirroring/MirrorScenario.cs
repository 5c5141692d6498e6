using System.Collections.Concurrent;
using Confluent.Kafka;
using LogBroker.Client;
using LogBroker.Mirror;
using LogBroker.Mirror.Copying;
using LogBroker.Mirror.Promoting;
using LogBroker.Mirror.Running;
using LogBroker.Mirror.Verifying;
using StockConsumer = Confluent.Kafka.IConsumer<string, string>;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Gives each test a fake Kafka and a real target.</summary>
public abstract class MirrorScenario(int nodes = 1) : IAsyncLifetime
{
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));

    internal FakeKafka Source { get; } = new();

    internal LogBrokerTestServer Broker { get; private set; } = null!;

    internal LogBrokerClient Target { get; private set; } = null!;

    internal ConcurrentQueue<string> Messages { get; } = [];

    internal MirrorOptions Options { get; set; } = new() { SyncInterval = TimeSpan.FromMilliseconds(50) };

    internal MirrorClusters Clusters => new(Source, Target, Options with { Notify = Messages.Enqueue });

    internal CancellationToken Deadline => _deadline.Token;

    public async ValueTask InitializeAsync()
    {
        Broker = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { ServesKafka = true, Nodes = nodes });
        Target = Broker.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', Messages));
        await Target.DisposeAsync();
        await Broker.DisposeAsync();
        _deadline.Dispose();
    }

    /// <summary>Runs a new mirror until it has caught up.</summary>
    internal async Task<RunStatus> CopyAsync()
    {
        await using var run = new MirrorRun(Clusters);
        await run.RunAsync(untilCaughtUp: true, Deadline);
        return run.Status;
    }

    /// <summary>Runs a new mirror, in which exactly one partition must stop, and returns why.</summary>
    internal async Task<string> CopyUntilStoppedAsync() =>
        Assert.Single((await CopyAsync()).Partitions, p => p.Phase == CopyPhase.Stopped).Problem!;

    internal RunningMirror Start() => new(new MirrorRun(Clusters));

    internal Task<VerifiedPartition[]> VerifyAsync() => new MirrorVerification(Clusters).RunAsync(Deadline);

    internal Task<PromotedPartition[]> PromoteAsync() => new Promotion(Clusters).RunAsync(_ => Task.CompletedTask, Deadline);

    internal Task<PromotedPartition[]> ForceAsync() => new ForcedPromotion(Target, Options).RunAsync(_ => Task.CompletedTask, Deadline);

    internal Task UntilMessageAsync(string part) => Wait.UntilAsync(() => Messages.Any(m => m.Contains(part, StringComparison.Ordinal)));

    internal async Task<long> CommittedAsync(string group) => (await Target.Groups.GetCommittedAsync(group)).Single().Offset;

    internal async Task AssertVerifiedAsync() => Assert.All(await VerifyAsync(), p => Assert.Equal((null, 0), (p.Problem, p.Lag)));

    /// <summary>Checks that <c>verify</c> passes, and that a stock consumer reads exactly these records.</summary>
    internal async Task AssertCopiedAsync(params string[] records)
    {
        await AssertVerifiedAsync();
        Assert.Equal(records, Consume());
    }

    /// <summary>Writes "new=v" to orders/0, with the timestamp that belongs to the offset that it must get.</summary>
    internal async Task ProduceAsync(long offset)
    {
        await using Producer producer = Target.CreateProducer();
        var record = new ProducerRecord("new"u8.ToArray(), "v"u8.ToArray()) { TimestampMs = FakeLog.FirstTimestampMs + offset };
        Assert.Equal(offset, (await producer.ProduceAsync("orders", record)).Offset);
    }

    internal StockConsumer CreateConsumer(string group) => new ConsumerBuilder<string, string>(new ConsumerConfig
    {
        BootstrapServers = Broker.KafkaServers,
        GroupId = group,
        EnableAutoCommit = false,
        EnablePartitionEof = true,
        CheckCrcs = true,
        FetchWaitMaxMs = 10,
        AutoOffsetReset = Confluent.Kafka.AutoOffsetReset.Error,
        IsolationLevel = IsolationLevel.ReadUncommitted,
    }).Build();

    /// <summary>Reads orders/0 to its end with librdkafka: from an offset, the group's offset, or the start.</summary>
    internal List<string> Consume(string? group = null, long? from = null)
    {
        using StockConsumer consumer = CreateConsumer(group ?? "none");
        consumer.Assign(new TopicPartitionOffset("orders", 0, from ?? (group is null ? Offset.Beginning : Offset.Stored).Value));
        List<string> records = [];
        while (consumer.Consume(Deadline) is { IsPartitionEOF: false } read)
        {
            Assert.Equal(FakeLog.FirstTimestampMs + read.Offset.Value, read.Message.Timestamp.UnixTimestampMs);
            records.Add($"{read.Offset.Value}:{read.Message.Key}{(read.Message.Value is { } value ? "=" + value : "")}");
        }

        return records;
    }
}

/// <summary>A mirror in the background. Disposing of it abandons its imports in flight, as a kill does.</summary>
internal sealed class RunningMirror : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly MirrorRun _run;
    private readonly Task _running;

    public RunningMirror(MirrorRun run) => (_run, _running) = (run, run.RunAsync(untilCaughtUp: false, _stop.Token));

    public RunStatus Status => _run.Status;

    public Task UntilAsync(Func<RunStatus, bool> isSo) =>
        Wait.UntilAsync(() => isSo(Status), what: () => string.Join('\n', Status.Partitions) + _running.Exception);

    /// <summary>Waits until the ends of all partitions add up to a number.</summary>
    public Task UntilEndAsync(long end) => UntilAsync(s => s.Partitions.Sum(p => p.End) == end);

    /// <summary>Waits until the mirror ends by itself, because its topics were promoted.</summary>
    public async Task UntilPromotedAsync(CancellationToken deadline)
    {
        await _running.WaitAsync(deadline);
        Assert.True(_run.IsPromoted);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Exception? end = await Xunit.Record.ExceptionAsync(() => _running);
        Assert.True(end is OperationCanceledException || (end is null && _run.IsPromoted), $"the mirror ended with: {end}");
        await _run.DisposeAsync();
    }
}
