using System.Collections.Concurrent;
using System.Text;
using LogBroker.Client;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Handlers that write records. They write to compacted topics, which refuse records without a key.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class HandlerOutputTests(HandlerBroker broker)
{
    public enum Source
    {
        Group,
        Batches,
        Queue,
    }

    public enum Flush
    {
        None,
        Producer,
        Scope,
        ServiceScope,
    }

    public enum Write
    {
        Enqueue,
        Produce,
        ProduceWithoutAwait,
    }

    public static TheoryData<Source> Sources => [.. Enum.GetValues<Source>()];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 3)];

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task A_record_whose_output_is_refused_is_retried_and_becomes_a_dead_letter(Source source)
    {
        string topic = await broker.TopicAsync(1, "a", "b", "c");
        await using Producer<string?, string> output = await OutputAsync(broker, topic);
        await using var handler = new Handler(
            broker, source, topic, Quick, async value => await output.EnqueueAsync(value == "b" ? null : value, value));
        await handler.UntilFinishedAsync(3);

        ConsumedRecord dead = Assert.Single(await broker.ReadAsync(topic + ".dead"));
        DeadLetter letter = DeadLetter.From(dead.Headers)!;
        Assert.Equal((1, Quick.Attempts), (letter.Offset, letter.Attempts));
        Assert.StartsWith("1 records that the handler enqueued failed", letter.Reason, StringComparison.Ordinal);
        Assert.Equal(["a", "c"], await ValuesAsync(topic + "-out"));
        await output.FlushAsync();
    }

    [Theory]
    [InlineData(Source.Group, "typed")]
    [InlineData(Source.Group, "bytes")]
    [InlineData(Source.Group, "enqueue")]
    [InlineData(Source.Group, "put")]
    [InlineData(Source.Group, "delete")]
    [InlineData(Source.Batches, "typed")]
    [InlineData(Source.Queue, "typed")]
    public async Task A_write_that_the_call_did_not_await_fails_its_attempt(Source source, string write)
    {
        string topic = await broker.TopicAsync(1, "a");
        await using Producer<string?, string> output = await OutputAsync(broker, topic);
        Table<string, string> missing = output.Untyped.OpenTable<string, string>("missing");
        await using var handler = new Handler(broker, source, topic, Quick, value =>
        {
            _ = write switch
            {
                "typed" => output.ProduceAsync(null, value),
                "bytes" => output.Untyped.ProduceAsync(output.Topic, new ProducerRecord([1])),
                "enqueue" => output.Untyped.For<string, string>("missing").EnqueueAsync(value, value),
                "put" => missing.PutAsync(value, value),
                _ => (object)missing.DeleteAsync(value),
            };
            return Task.CompletedTask;
        });
        await handler.UntilFinishedAsync(1);

        ConsumedRecord dead = Assert.Single(await broker.ReadAsync(topic + ".dead", atLeast: 1));
        Assert.Equal(Quick.Attempts, DeadLetter.From(dead.Headers)!.Attempts);
    }

    [Theory]
    [InlineData("await")]
    [InlineData("block")]
    [InlineData("flush")]
    [InlineData("scope")]
    [InlineData("callback")]
    [InlineData("disposal")]
    public async Task A_failure_that_the_call_has_learned_of_does_not_fail_its_attempt(string reporter)
    {
        string topic = await broker.TopicAsync(1, "a");
        await using Producer<string?, string> shared = await OutputAsync(broker, topic);
        var reported = new ConcurrentQueue<Exception?>();
        await using var handler = new Handler(broker, Source.Group, topic, Quick, async value =>
        {
            if (reporter == "callback")
            {
                await shared.Untyped.EnqueueAsync(shared.Topic, new ProducerRecord(new byte[1]), (_, in _, e) => reported.Enqueue(e));
                return;
            }

            if (reporter is "await" or "block")
            {
                reported.Enqueue(reporter == "await"
                    ? await Xunit.Record.ExceptionAsync(async () => await shared.ProduceAsync(null, value))
                    : Xunit.Record.Exception(() => shared.ProduceAsync(null, value).GetAwaiter().GetResult()));
                return;
            }

            Producer<string?, string> output = reporter switch
            {
                "scope" => shared.CreateFlushScope(),
                "disposal" => broker.Client.CreateProducer<string?, string>(shared.Topic),
                _ => shared,
            };
            await output.EnqueueAsync(null, value);
            reported.Enqueue(
                await Xunit.Record.ExceptionAsync(() => reporter == "disposal" ? output.DisposeAsync().AsTask() : output.FlushAsync()));
        });
        await handler.UntilFinishedAsync(1);

        Assert.IsType<LogBrokerException>(Assert.Single(reported));
    }

    /// <summary>The output goes to a second broker, whose disk stands still. The first partition gets two records with one key.</summary>
    [Theory]
    [MemberData(nameof(Sources))]
    public async Task Until_the_output_is_written_a_key_that_may_not_run_ahead_waits_and_the_slot_is_free(Source source)
    {
        await using var slow = new HandlerBroker();
        await slow.InitializeAsync();
        string topic = await broker.TopicAsync(2);
        await using Producer<string?, string> output = await OutputAsync(slow, topic);
        await output.ProduceAsync("first", "first");
        slow.Server.Nodes[0].PauseDisk();
        var calls = new ConcurrentQueue<string>();
        FailurePolicy policy = source == Source.Group ? FailurePolicy.KeepTrying : FailurePolicy.DeadLetter;
        await using var handler = new Handler(broker, source, topic, Quick with { Concurrency = 1, OnFailure = policy }, async value =>
        {
            await (value == "a1" ? output.EnqueueAsync(value, value) : default);
            calls.Enqueue(value);
        });
        Producer<string, string> input = broker.Producer.For<string, string>(topic);
        await input.ProduceAsync("a", "a1", partition: 0);
        await Wait.UntilAsync(() => calls.Count == 1);
        await input.ProduceAsync("a", "a2", partition: 0);
        await input.ProduceAsync("b", "b1", partition: 1);
        await handler.UntilFinishedAsync(1);
        Assert.Equal(["a1", "b1"], calls);

        slow.Server.Nodes[0].ResumeDisk();
        await handler.UntilFinishedAsync(3);
        Assert.Equal(["a1", "b1", "a2"], calls);
    }

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task A_stop_leaves_a_record_whose_output_is_not_written_to_the_next_handler(Source source)
    {
        string topic = await broker.TopicAsync(1, "a");
        await using Producer<string?, string> output = await OutputAsync(broker, topic);
        var serializer = new HangingSerializer();
        var hasReturned = new TaskCompletionSource();
        Task enqueued = Task.CompletedTask;
        await using (new Handler(broker, source, topic, Quick with { Attempts = 1, DrainTimeout = TimeSpan.Zero }, value =>
        {
            enqueued = output.Untyped.For(output.Topic, Serde.String, serializer).EnqueueAsync(value, value).AsTask();
            hasReturned.SetResult();
            return Task.CompletedTask;
        }))
        {
            await hasReturned.Task;
        }

        serializer.Result.SetResult(false);
        await enqueued;
        var calls = new ConcurrentQueue<string>();
        await using var next = new Handler(broker, source, topic, Quick, value => Task.Run(() => calls.Enqueue(value)));
        await next.UntilFinishedAsync(1);
        Assert.Equal(["a"], calls);
    }

    /// <summary>A handler of each kind and some requests share one producer. A value that ends in 0 gets an output without a key.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Each_finished_record_has_its_output_or_a_dead_letter_and_no_call_fails_for_the_record_of_another(int seed)
    {
        const int Records = 120;
        var random = new Random(seed);
        string outputs = await broker.TopicAsync(1);
        await (await OutputAsync(broker, outputs)).DisposeAsync();
        await using ServiceProvider services = new ServiceCollection().AddLogBroker(settings => settings.Servers = broker.Server.Servers)
            .AddLogBrokerProducer<string?, string>(outputs + "-out").BuildServiceProvider();
        var shared = services.GetRequiredService<IProducer<string?, string>>();
        string[] NewValues(string name) =>
            [.. Enumerable.Range(0, Records).Select(i => $"{(char)('a' + random.Next(seed * seed))}-{name}-{i}-{random.Next(8)}")];
        Dictionary<string, string[]> values = Enum.GetNames<Source>().Append("request").ToDictionary(name => name, NewValues);
        Dictionary<string, (Write Write, Flush Flush)> ways =
            values.Values.SelectMany(all => all).ToDictionary(v => v, _ => ((Write)random.Next(3), (Flush)random.Next(4)));
        var calls = new ConcurrentQueue<string>();
        static bool IsRefused(string value) => value.EndsWith('0');
        async Task PublishAsync(string value, (Write Write, Flush Flush) way)
        {
            calls.Enqueue(value);
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            IProducer<string?, string> output = way.Flush switch
            {
                Flush.Scope => shared.CreateFlushScope(),
                Flush.ServiceScope => scope.ServiceProvider.GetRequiredService<IProducer<string?, string>>(),
                _ => shared,
            };
            string? key = IsRefused(value) ? null : value;
            await Task.Run(() => way.Write switch
            {
                Write.Enqueue => output.EnqueueAsync(key, value).AsTask(),
                Write.Produce => output.ProduceAsync(key, value).AsTask(),
                _ => Task.FromResult(output.ProduceAsync(key, value)),
            });
            await (way.Flush == Flush.None ? Task.CompletedTask : output.FlushAsync());
        }

        async Task HandleAllAsync(Source source)
        {
            string[] input = values[source.ToString()];
            string topic = await broker.TopicAsync(3, input);
            await using var handler = new Handler(broker, source, topic, Quick with { Attempts = 1 }, v => PublishAsync(v, ways[v]));
            await handler.UntilFinishedAsync(Records);
            Assert.Equal(input.Where(IsRefused).Order(StringComparer.Ordinal), await ValuesAsync(topic + ".dead"));
        }

        Task handlers = Task.WhenAll(Enum.GetValues<Source>().Select(HandleAllAsync));
        await Parallel.ForEachAsync(values["request"], async (value, _) =>
        {
            Flush flush = ways[value].Flush > Flush.Producer ? ways[value].Flush : Flush.ServiceScope;
            Exception? failure = await Xunit.Record.ExceptionAsync(() => PublishAsync(value, (Write.Enqueue, flush)));
            Assert.Equal(IsRefused(value), failure is not null);
        });
        await handlers;

        Assert.Equal(ways.Keys.Where(value => !IsRefused(value)).Order(StringComparer.Ordinal), await ValuesAsync(shared.Topic));
        Assert.All(values[nameof(Source.Queue)], value => Assert.Single(calls, value));

        // In a group, only a refused record makes later ones of its key repeat, once, and their last calls are in order.
        foreach (string[] ofKey in values[nameof(Source.Group)].GroupBy(value => value[0]).Select(key => key.ToArray()))
        {
            Assert.Equal(ofKey, calls.Where(ofKey.Contains).Reverse().Distinct().Reverse());
            Assert.All(ofKey, (value, at) => Assert.InRange(calls.Count(value.Equals), 1, ofKey[..at].Any(IsRefused) ? 2 : 1));
        }
    }

    private static async Task<Producer<string?, string>> OutputAsync(HandlerBroker at, string topic)
    {
        await at.Client.Topics.CreateAsync(topic + "-out", t => t.Config["cleanup.policy"] = "compact");
        return at.Client.CreateProducer<string?, string>(topic + "-out");
    }

    private async Task<IEnumerable<string>> ValuesAsync(string topic) =>
        (await broker.ReadAsync(topic)).Select(r => Encoding.UTF8.GetString(r.Value!.Value.Span)).Distinct().Order(StringComparer.Ordinal);

    /// <summary>Passes each value to a function, in a group or queue that has the topic's name. Disposing of it stops it.</summary>
    private sealed class Handler : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly Func<Task<long>> _finished;
        private readonly Task _running;

        public Handler(HandlerBroker broker, Source source, string topic, HandlerOptions options, Func<string, Task> handle)
        {
            var group = new ConsumerOptions { GroupId = topic, Topics = [topic], CommitInterval = TimeSpan.FromMilliseconds(20) };
            LogBrokerClient client = broker.Client;
            CancellationToken stop = _stop.Token;
            _running = source switch
            {
                Source.Group => client.HandleAsync<string, string>(group, (r, _) => handle(r.Value), options, cancellationToken: stop),
                Source.Batches => client.HandleBatchesAsync<string, string>(
                    group, (batch, _) => Task.WhenAll(batch.Select(r => handle(r.Value))), options, cancellationToken: stop),
                _ => client.HandleQueueAsync<string, string>(topic, topic, (r, _) => handle(r.Value), options, cancellationToken: stop),
            };
            _finished = source == Source.Queue ? () => SettledAsync(client, topic) : () => broker.CommittedAsync(topic);
        }

        public Task UntilFinishedAsync(long records) => Wait.UntilAsync(async () => await _finished() == records);

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running);
        }

        private static async Task<long> SettledAsync(LogBrokerClient client, string queue)
        {
            try
            {
                QueueRecordCounts counts = (await client.Queues.DescribeAsync(queue)).Total;
                return counts.Accepted + counts.Dead;
            }
            catch (LogBrokerException e) when (e.Reason == Protocol.ErrorCode.UnknownQueue)
            {
                return 0;
            }
        }
    }
}
