using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>Which flush throws for a failed record. The broker refuses all records of the topic "refusing".</summary>
public sealed class FlushScopeTests : IAsyncLifetime
{
    private const string Accepting = "accepting";
    private const string Refusing = "refusing";

    private static readonly ProducerRecord Order = new(new byte[] { 1 });

    private FakeBroker _broker = null!;
    private LogBrokerClient _client = null!;
    private Producer _producer = null!;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 10)];

    public async ValueTask InitializeAsync()
    {
        _broker = await FakeBroker.StartAsync((Accepting, 3), (Refusing, 1));
        _broker.Refusal = ErrorCode.InvalidArgument;
        _broker.OnBatch = (_, partition) => partition == _broker.Partition(Refusing) ? BatchAction.Refuse : BatchAction.Serve;
        _client = Clients.Of(_broker);
        _producer = _client.CreateProducer();
    }

    public async ValueTask DisposeAsync()
    {
        await _producer.DisposeAsync();
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    [Fact]
    public async Task AFailureThatItsScopeHasReportedReachesNoOtherFlush()
    {
        await _producer.EnqueueAsync(Accepting, Order);
        IProducer<string, string> scope = ((IProducer<string, string>)_producer.For<string, string>(Refusing)).CreateFlushScope();
        await scope.EnqueueAsync("key", "value");

        Assert.Equal(ErrorCode.InvalidArgument, (await Assert.ThrowsAsync<LogBrokerException>(() => scope.FlushAsync())).Reason);
        await scope.FlushAsync();
        await _producer.FlushAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AnUnreportedFailureReachesTheProducerAndStillItsScope(bool disposes)
    {
        Producer scope = _producer.CreateFlushScope();
        await scope.EnqueueAsync(Refusing, Order);
        await _producer.CreateFlushScope().FlushAsync();

        await Assert.ThrowsAsync<LogBrokerException>(() => disposes ? _producer.DisposeAsync().AsTask() : _producer.FlushAsync());
        await Assert.ThrowsAsync<LogBrokerException>(() => scope.FlushAsync());
    }

    [Fact]
    public async Task ARecordOfAnInnerScopeAlsoBelongsToTheOuterScope()
    {
        Producer outer = _producer.CreateFlushScope();
        await outer.CreateFlushScope().EnqueueAsync(Refusing, Order);
        await Assert.ThrowsAsync<LogBrokerException>(() => outer.FlushAsync());
    }

    [Fact]
    public async Task DisposingOfAScopeLeavesItsProducerOpen()
    {
        await _producer.CreateFlushScope().DisposeAsync();
        Assert.Equal(0, (await _producer.ProduceAsync(Accepting, Order)).Offset);
    }

    [Fact]
    public async Task AnUnknownOutcomeIsReportedBeforeADefiniteFailure()
    {
        await using Producer producer = _client.CreateProducer(new ProducerOptions { EnableIdempotence = false });
        Producer scope = producer.CreateFlushScope();
        await scope.EnqueueAsync(Refusing, Order);
        await producer.CreateFlushScope().FlushAsync();
        _broker.OnBatch = static (_, _) => BatchAction.WriteAndReportUnknown;
        await scope.EnqueueAsync(Accepting, Order);

        Assert.StartsWith("2 records", (await Assert.ThrowsAsync<OutcomeUnknownException>(() => scope.FlushAsync())).Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TheFailureOfACallReachesItsAttemptAndNoOtherFlushOfTheProducer(bool usesScope)
    {
        HandlerScope call = await InCallAsync(async () =>
        {
            await (usesScope ? _producer.CreateFlushScope() : _producer).EnqueueAsync(Refusing, Order);
            return HandlerScope.Current!;
        });
        await call.Completed;
        await InCallAsync(() => _producer.FlushAsync());
        await _producer.FlushAsync();
        Assert.Equal(1, call.Unreported().Records);
    }

    [Fact]
    public async Task AFlushInAHandlerThrowsForARecordWithoutAnOwnerButNotForThatOfAScope()
    {
        Producer request = _producer.CreateFlushScope();
        await request.EnqueueAsync(Refusing, Order);
        await InCallAsync(() => _producer.FlushAsync());
        await Assert.ThrowsAsync<LogBrokerException>(() => request.FlushAsync());

        await Task.Run(async () => await _producer.EnqueueAsync(Refusing, Order));
        await Assert.ThrowsAsync<LogBrokerException>(() => InCallAsync(() => _producer.FlushAsync()));
    }

    [Fact]
    public async Task ACallOfAHandlerLearnsOfItsFailureAfterAFlushElsewhere()
    {
        var hasEnqueued = new TaskCompletionSource();
        var otherHasFlushed = new TaskCompletionSource();
        Task call = InCallAsync(async () =>
        {
            await Task.Run(async () => await _producer.EnqueueAsync(Refusing, Order));
            hasEnqueued.SetResult();
            await otherHasFlushed.Task;
            await _producer.FlushAsync();
        });
        await hasEnqueued.Task;
        await _producer.FlushAsync();
        otherHasFlushed.SetResult();
        await Assert.ThrowsAsync<LogBrokerException>(() => call);
    }

    [Fact]
    public async Task AFailureThatASharedScopeReportsToAnotherCallStillFailsItsOwnAttempt()
    {
        Producer shared = _producer.CreateFlushScope();
        HandlerScope call = await InCallAsync(async () =>
        {
            await shared.EnqueueAsync(Refusing, Order);
            return HandlerScope.Current!;
        });
        await Assert.ThrowsAsync<LogBrokerException>(() => InCallAsync(() => shared.FlushAsync()));
        Assert.Equal(1, call.Unreported().Records);
    }

    [Fact]
    public async Task AFlushThatOutlivesItsCallLeavesTheFailureToTheAttempt()
    {
        var mayAck = new TaskCompletionSource();
        _broker.AckGate = mayAck.Task;
        (HandlerScope call, Task flush) = await InCallAsync(async () =>
        {
            await _producer.EnqueueAsync(Accepting, Order);
            await _producer.EnqueueAsync(Refusing, Order);
            return (HandlerScope.Current!, _producer.FlushAsync());
        });
        Assert.False(call.Completed.IsCompleted);
        mayAck.SetResult();
        await Assert.ThrowsAsync<LogBrokerException>(() => flush);
        Assert.Equal(1, call.Unreported().Records);
    }

    [Fact]
    public async Task ARecordThatCannotBeEnqueuedIsNotWaitedFor()
    {
        HandlerScope call = await InCallAsync(async () =>
        {
            await Assert.ThrowsAsync<LogBrokerException>(() => _producer.EnqueueAsync("missing", Order).AsTask());
            await Assert.ThrowsAsync<LogBrokerException>(async () => await _producer.EnqueueAsync("not a name", Order));
            return HandlerScope.Current!;
        });
        Assert.True(call.Completed.IsCompleted);
        Assert.Equal(0, call.Unreported().Records);
    }

    /// <summary>Other callers use the producer itself, and so report the scopes' failures at any time.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task AScopesFlushFailsIfAndOnlyIfOneOfItsRecordsDid(int seed)
    {
        RefuseAtRandom(seed);
        bool[][] outcomes = await Task.WhenAll(Enumerable.Range(0, 8).Select(caller => Task.Run(async () =>
        {
            var random = new Random((seed * 100) + caller);
            Producer scope = _producer.CreateFlushScope();
            var threw = new List<bool>();
            for (int round = 0; round < 15; round++)
            {
                scope = random.Next(3) == 0 ? _producer.CreateFlushScope() : scope;
                bool isShared = caller >= 6;
                Task<(bool, bool)> RunAsync() => EnqueueAndFlushAsync(isShared ? _producer : scope, $"{caller}-{round}", random);
                (bool hasThrown, bool hasLost) = await (random.Next(3) == 0 ? InCallAsync(RunAsync) : RunAsync());
                if (!isShared)
                {
                    Assert.Equal(hasLost, hasThrown);
                    threw.Add(hasThrown);
                }
            }

            return threw.ToArray();
        })));
        Assert.Equal([false, true], outcomes.SelectMany(threw => threw).Distinct().Order());
    }

    /// <summary>Two of the callers are requests with scopes.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task AFlushInAHandlerFailsIfAndOnlyIfOneOfItsCallsRecordsDid(int seed)
    {
        RefuseAtRandom(seed);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(caller => Task.Run(async () =>
        {
            var random = new Random((seed * 100) + caller);
            for (int call = 0; call < 15; call++)
            {
                string name = $"{caller}-{call}";
                (bool hasThrown, bool hasLost) = await (caller < 6
                    ? InCallAsync(() => EnqueueAndFlushAsync(_producer, name, random))
                    : EnqueueAndFlushAsync(_producer.CreateFlushScope(), name, random));
                Assert.Equal(hasLost, hasThrown);
            }
        })));
    }

    private static async Task<T> InCallAsync<T>(Func<Task<T>> handler)
    {
        HandlerScope call = HandlerScope.Begin();
        try
        {
            return await handler();
        }
        finally
        {
            call.End();
        }
    }

    private static Task InCallAsync(Func<Task> handler) => InCallAsync(async () =>
    {
        await handler();
        return true;
    });

    private void RefuseAtRandom(int seed) =>
        _broker.OnBatch = (batch, _) => new Random((seed * 100_000) + batch).Next(6) == 0 ? BatchAction.Refuse : BatchAction.Serve;

    /// <summary>Enqueues up to three records directly, in helpers or in tasks, and flushes in one of those ways.</summary>
    private async Task<(bool HasThrown, bool HasLost)> EnqueueAndFlushAsync(IProducer producer, string name, Random random)
    {
        async Task InHelperAsync(Func<Task> action) => await action();
        Task SomehowAsync(Func<Task> action) => random.Next(3) switch
        {
            0 => action(),
            1 => InHelperAsync(action),
            _ => Task.Run(action),
        };

        string[] values = [.. Enumerable.Range(0, random.Next(4)).Select(i => $"{name}-{i}")];
        await Task.WhenAll(values.Select(Encoding.UTF8.GetBytes)
            .Select(value => SomehowAsync(() => producer.EnqueueAsync(Accepting, new ProducerRecord(value, value)).AsTask())));
        if (random.Next(2) == 0)
        {
            await _producer.CreateFlushScope().FlushAsync(); // its records end before its own flush begins
        }

        Exception? thrown = await Xunit.Record.ExceptionAsync(() => SomehowAsync(() => producer.FlushAsync()));
        Assert.True(thrown is null or LogBrokerException, thrown?.ToString());
        return (thrown is not null, values.Except(_broker.Partitions(Accepting).SelectMany(partition => partition.Values())).Any());
    }
}
