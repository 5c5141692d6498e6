using System.Collections.Concurrent;
using LogBroker.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>Regression: a broker that responded after 6 s failed every call that allowed 10 s, because no attempt got that long.</summary>
public sealed class SlowBrokerTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);

    /// <summary>Deadlines pass in real time, so this one is long enough for a busy machine.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    private readonly TimerClock _clock = new();

    [Fact]
    public async Task AReadContinuesBesideItsNextAttemptAndTheFirstResponseCancelsTheRest()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = ClientOf(broker.Address);
        var held = new HeldRequests(broker, "GetMetadata");
        Task<ClusterMetadata> call = client.Cluster.GetMetadataAsync(["t"]);
        HeldRequest first = await held.RequestAsync(1);
        await _clock.FireAsync(CallRules.QueryTimeout);
        await _clock.FireBackoffAsync();
        HeldRequest second = await held.RequestAsync(2);
        Assert.NotEqual(first.Peer, second.Peer);
        Assert.True(first.Timeout > RequestTimeout / 2);

        first.Respond();
        Assert.Single((await call.WaitAsync(WaitLimit)).Topics);
        await Wait.UntilAsync(() => second.IsCancelled);
    }

    [Fact]
    public async Task ANodeThatHangsIsLeftAtTheAttemptTimeoutAndItsReadIsCancelled()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = ClientOf(cluster.Servers);
        var held = new HeldRequests(cluster.Node(1), "GetMetadata");
        Task<ClusterMetadata> call = client.Cluster.GetMetadataAsync(["t"]);
        HeldRequest first = await held.RequestAsync(1);
        await _clock.FireAsync(CallRules.QueryTimeout);
        Assert.Equal(2, (await call.WaitAsync(WaitLimit)).NodeId);
        await Wait.UntilAsync(() => first.IsCancelled);
    }

    [Fact]
    public async Task ALateResponseIsAttributedToTheServerThatSentIt()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = ClientOf(cluster.Servers);
        var atFirst = new HeldRequests(cluster.Node(1), "GetMetadata");
        var atSecond = new HeldRequests(cluster.Node(2), "GetMetadata");
        Task<(ClusterMetadata Metadata, string Server)> call = client.Calls.LoadMetadataAsync(["t"], CancellationToken.None);
        HeldRequest first = await atFirst.RequestAsync(1);
        await _clock.FireAsync(CallRules.QueryTimeout);
        await atSecond.RequestAsync(1);
        first.Respond();
        Assert.Equal(cluster.Node(1).Address, (await call.WaitAsync(WaitLimit)).Server);
        Assert.Equal(cluster.Node(1).Address, client.Calls.Servers.InOrder()[0]);
    }

    [Fact]
    public async Task ALatePermanentErrorEndsTheCallDuringItsBackoff()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = ClientOf(broker.Address);
        var held = new HeldRequests(broker, "GetMetadata");
        Task call = client.Cluster.GetMetadataAsync(["t"]);
        HeldRequest first = await held.RequestAsync(1);
        await _clock.FireAsync(CallRules.QueryTimeout);
        await _clock.WaitForBackoffAsync();
        first.Reject(ErrorCode.NotAuthorized);
        var e = await Assert.ThrowsAsync<LogBrokerException>(() => call.WaitAsync(WaitLimit));
        Assert.Equal((ErrorCode.NotAuthorized, broker.Address), (e.Reason, e.Endpoint));
    }

    [Fact]
    public async Task TheCallersTokenCancelsAllAttempts()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = ClientOf(broker.Address);
        var held = new HeldRequests(broker, "GetMetadata");
        using var cancellation = new CancellationTokenSource();
        Task call = client.Cluster.GetMetadataAsync(["t"], cancellation.Token);
        HeldRequest first = await held.RequestAsync(1);
        await _clock.FireAsync(CallRules.QueryTimeout);
        await _clock.FireBackoffAsync();
        HeldRequest second = await held.RequestAsync(2);
        await cancellation.CancelAsync();
        var e = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.WaitAsync(WaitLimit));
        Assert.Equal(cancellation.Token, e.CancellationToken);
        await Wait.UntilAsync(() => first.IsCancelled && second.IsCancelled);
    }

    /// <summary>
    /// A call that may start no further attempt waits for the one in flight, but not for its deadline once that one has failed
    /// (https://github.com/grpc/grpc-java/issues/7222).
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ACallWithoutTimeForABackoffEndsWithItsLastAttempt(bool responds)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using var client = new LogBrokerClient(OptionsOf(broker.Address) with
        {
            RequestTimeout = TimeSpan.FromSeconds(30),
            RetryBackoff = TimeSpan.FromMinutes(1),
            RetryBackoffMax = TimeSpan.FromMinutes(1),
        });
        var held = new HeldRequests(broker, "GetMetadata");
        Task call = client.Cluster.GetMetadataAsync(["t"]);
        HeldRequest first = await held.RequestAsync(1);
        await _clock.FireAsync(CallRules.QueryTimeout);
        await _clock.WaitForTimerAsync(due => due == TimeSpan.FromSeconds(28));
        if (responds)
        {
            first.Respond();
            await call.WaitAsync(WaitLimit);
        }
        else
        {
            first.Reject(ErrorCode.Busy);
            Assert.True((await Assert.ThrowsAsync<LogBrokerException>(() => call.WaitAsync(WaitLimit))).IsRetriable);
        }
    }

    [Theory]
    [InlineData("g", null)]
    [InlineData("other", ErrorCode.UnknownGroup)]
    public async Task ASlowCoordinatorServesAReadAndStaysKnown(string existingGroup, ErrorCode? error)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Groups.Inspect(existingGroup, static group => group.Id);
        await using LogBrokerClient client = ClientOf(broker.Address);
        var coordinator = new CoordinatorCalls(client.Calls, "g");
        await coordinator.FindAsync(CancellationToken.None);
        var held = new HeldRequests(broker, "FetchCommitted");
        _clock.ForgetTimers();
        Task call = coordinator.ReadAsync(
            Protocol.V1.GroupMethods.FetchCommitted, () => new() { Group = "g" }, RequestTimeout, CancellationToken.None);
        HeldRequest first = await held.RequestAsync(1);
        await _clock.FireAsync(CallRules.WorkTimeout);
        await _clock.WaitForBackoffAsync();
        first.Respond();
        Exception? failure = await Record.ExceptionAsync(() => call.WaitAsync(WaitLimit));
        Assert.Equal(error, failure is null ? null : Assert.IsType<LogBrokerException>(failure).Reason);

        await coordinator.FindAsync(CancellationToken.None);
        Assert.Equal(1, broker.Groups.CoordinatorRequests);
    }

    [Fact]
    public async Task SlowLeadersListTheirOffsetsDuringAMetadataRefresh()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(3);
        cluster.Elect(1, 2);
        cluster.Elect(2, 3);
        await using LogBrokerClient client = ClientOf(cluster.Servers);
        await client.Metadata.GetAsync("t", CancellationToken.None);
        HeldRequests[] held = [.. cluster.Nodes.Select(node => new HeldRequests(node, "ListOffsets", "GetMetadata"))];
        _clock.ForgetTimers();
        Task<IReadOnlyList<ListedOffset>> call = client.ListOffsetsAsync("t", Position.End);
        HeldRequest[] firsts = await Task.WhenAll(held.Select(static h => h.RequestAsync(1)));
        await _clock.FireAsync(CallRules.QueryTimeout, timers: 3);
        await _clock.FireBackoffAsync();
        await Wait.UntilAsync(() => held.Sum(static h => h.Count) > 3);
        Array.ForEach(firsts, static request => request.Respond());
        Assert.Equal([0, 1, 2], (await call.WaitAsync(WaitLimit)).Select(static o => o.Partition));
    }

    [Fact]
    public async Task ALatePermanentErrorOfAPartitionFailsTheListing()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = ClientOf(broker.Address);
        await client.Metadata.GetAsync("t", CancellationToken.None);
        var held = new HeldRequests(broker, "ListOffsets");
        broker.ListFault = _ => ErrorCode.NotAuthorized;
        _clock.ForgetTimers();
        Task call = client.ListOffsetsAsync("t", Position.End);
        HeldRequest first = await held.RequestAsync(1);
        await _clock.FireAsync(CallRules.QueryTimeout);
        await _clock.WaitForBackoffAsync();
        first.Respond();
        Assert.Equal(ErrorCode.NotAuthorized, (await Assert.ThrowsAsync<LogBrokerException>(() => call.WaitAsync(WaitLimit))).Reason);
    }

    [Theory]
    [InlineData("Get")]
    [InlineData("StreamGet")]
    public async Task ASlowBrokerServesATableLookup(string method)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.HasLookupStreams = true;
        await using (LogBrokerClient writer = Clients.Of(broker))
        {
            await using Table<string, string> written = writer.OpenTable<string, string>("t");
            await written.PutAsync("k", "v");
        }

        await using LogBrokerClient client = ClientOf(broker.Address);
        await using Table<string, string> table = client.OpenTable<string, string>("t");
        await table.GetAsync("k");
        var held = new HeldRequests(broker, "Get", "StreamGet");
        _clock.ForgetTimers();
        Task<TableEntry<string, string>> call = table.GetAsync("k", new TableReadOptions { Linearizable = method == "Get" }).AsTask();
        HeldRequest first = await held.RequestAsync(1);
        Assert.Equal(method, first.Method);
        await _clock.FireAsync(CallRules.WorkTimeout);
        await _clock.FireBackoffAsync();
        HeldRequest second = await held.RequestAsync(2);
        first.Respond();
        Assert.Equal("v", (await call.WaitAsync(WaitLimit)).Value);
        await Wait.UntilAsync(() => second.IsCancelled);
    }

    /// <summary>The first attempt of a change ends at its deadline, which passes in real time.</summary>
    [Theory]
    [InlineData("CreateTopic")]
    [InlineData("InitProducer")]
    [InlineData("LeaveGroup")]
    public async Task ChangesNeverOverlap(string method)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = ClientOf(broker.Address);
        await client.Metadata.GetAsync("t", CancellationToken.None);
        await using Producer producer = client.CreateProducer();
        var held = new HeldRequests(broker, method);
        Task call = method switch
        {
            "CreateTopic" => client.Topics.CreateAsync("u"),
            "InitProducer" => producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0)).AsTask(),
            _ => new CoordinatorCalls(client.Calls, "g").CallAsync(
                Protocol.V1.GroupMethods.LeaveGroup, () => new() { Group = "g" }, RequestTimeout, CancellationToken.None),
        };
        HeldRequest first = await held.RequestAsync(1);
        Assert.True(first.Timeout < 2 * CallRules.WorkTimeout);
        await Wait.UntilAsync(() => first.IsCancelled);
        Assert.Equal(1, held.Count);

        await _clock.FireBackoffAsync();
        (await held.RequestAsync(2)).Respond();
        await call.WaitAsync(WaitLimit);
    }

    [Theory]
    [InlineData("a:1", 10, 1, 10)]
    [InlineData("a:1", 30, 1, 5)]
    [InlineData("a:1", 25, 2, 25)]
    [InlineData("a:1,b:1", 10, 1, 5)]
    [InlineData("a:1,b:1", 25, 2, 10)]
    public void AChangeGetsAllTheTimeOnlyIfItsOneServerCouldNotGetALongerAttempt(string servers, int left, int attempt, int timeout)
    {
        using var calls = new BrokerCalls(OptionsOf(servers));
        var rules = new CallRules(null, IsRepeatable: true, AttemptTimeout: CallRules.WorkTimeout, IsChange: true);
        using var attempts = new CallAttempts<string>(calls, rules, _clock.GetTimestamp(), TimeSpan.FromSeconds(left), default);
        Assert.Equal(TimeSpan.FromSeconds(timeout), attempts.TimeoutOf(new CallInfo("a:1", Attempts: attempt)));
    }

    private LogBrokerClient ClientOf(string servers) => new(OptionsOf(servers));

    private LogBrokerClientOptions OptionsOf(string servers) => new()
    {
        Servers = servers,
        TimeProvider = _clock,
        RequestTimeout = RequestTimeout,
        RetryBackoff = Backoff,
        RetryBackoffMax = Backoff,
        ConnectTimeout = Clients.ConnectTimeMax,
        NodeConnectTimeout = Clients.ConnectTimeMax,
    };

    /// <summary>A fake clock that waits for the client to start a timer before it advances.</summary>
    private sealed class TimerClock : FakeTimeProvider
    {
        private readonly ConcurrentQueue<TimeSpan> _started = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = base.CreateTimer(callback, state, dueTime, period);
            _started.Enqueue(dueTime);
            return timer;
        }

        public void ForgetTimers() => _started.Clear();

        public Task WaitForTimerAsync(Func<TimeSpan, bool> isDue, int timers = 1) => Wait.UntilAsync(() => _started.Count(isDue) >= timers);

        public Task WaitForBackoffAsync() => WaitForTimerAsync(static due => due >= Backoff / 2 && due <= Backoff);

        public async Task FireAsync(TimeSpan timeout, int timers = 1)
        {
            await WaitForTimerAsync(due => due == timeout, timers);
            ForgetTimers();
            Advance(timeout);
        }

        public async Task FireBackoffAsync()
        {
            await WaitForBackoffAsync();
            ForgetTimers();
            Advance(Backoff);
        }
    }
}
