using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Handlers in a host that is disposed of without a stop. They have one attempt, and commit only when they end.</summary>
[Collection(nameof(HandlerBroker))]
public sealed class DisposedHostTests(HandlerBroker broker)
{
    [Fact]
    public async Task A_running_call_still_writes_and_is_committed_and_the_member_leaves()
    {
        string topic = await broker.TopicAsync(1, "a1", "a2", "a3");
        string output = await broker.TopicAsync(1);
        var calls = new Calls();
        IHost host = await StartAsync(topic, onQueue: false, calls, async (value, producer) =>
        {
            await (value == "a2" ? calls.Disposing.Task : Task.CompletedTask);
            await producer.For<string, string>(output).EnqueueAsync(value, value);
        });
        await Wait.UntilAsync(() => calls.Begun.Count == 2);
        calls.MayEndDisposal.SetResult();
        await Task.Run(host.Dispose);

        Assert.Equal(["a1", "a2"], calls.Begun);
        Assert.Equal(2, (await broker.ReadAsync(output)).Count);
        Assert.Equal(2, await broker.CommittedAsync(topic));
        Assert.Empty((await broker.Client.Groups.DescribeAsync(topic)).Members);
    }

    /// <summary>The application's own service is disposed of first, and takes until the handler has left.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_call_that_fails_or_cannot_start_during_the_disposal_makes_no_dead_letter(bool onQueue, bool isRunning)
    {
        string topic = await broker.TopicAsync(1, "a1", "a2");
        await broker.Client.Topics.CreateAsync(topic + ".dead");
        var calls = new Calls();
        IHost host = await StartAsync(topic, onQueue, calls, async (_, _) =>
        {
            await calls.Disposing.Task;
            await RunningHandler.FailIf(isRunning);
        });
        await Wait.UntilAsync(() => calls.Begun.Count == 1);
        Task disposed = ((IAsyncDisposable)host).DisposeAsync().AsTask();
        await Wait.UntilAsync(async () => onQueue
            ? (await broker.Client.Queues.DescribeAsync(topic)).Workers.Count == 0
            : (await broker.Client.Groups.DescribeAsync(topic)).Members.Count == 0);
        calls.MayEndDisposal.SetResult();
        await disposed;

        Assert.Equal(["a1"], calls.Begun);
        Assert.Empty(await broker.ReadAsync(topic + ".dead"));
        long unfinished = onQueue
            ? (await broker.Client.Queues.DescribeAsync(topic)).Total.Unfinished
            : 2 - Math.Max(await broker.CommittedAsync(topic), 0);
        Assert.Equal(isRunning ? 2 : 1, unfinished);
    }

    private async Task<IHost> StartAsync(string topic, bool onQueue, Calls calls, Func<string, Producer, Task> handle)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(handle).AddSingleton(_ => calls).AddLogBroker(settings =>
        {
            settings.Servers = broker.Server.Servers;
            settings.Consumers[topic] = new ConsumerOptions { GroupId = topic, CommitInterval = TimeSpan.FromHours(1) };
            settings.Handlers[topic] = new HandlerOptions { Attempts = 1 };
        });
        if (onQueue)
        {
            builder.Services.AddLogBrokerQueueHandler<Handler>(topic, topic);
        }
        else
        {
            builder.Services.AddLogBrokerHandler<Handler>(topic, topic);
        }

        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }

    /// <summary>Created last, and so the first service that the container disposes of.</summary>
    private sealed class Calls : IAsyncDisposable
    {
        public ConcurrentQueue<string> Begun { get; } = [];

        public TaskCompletionSource Disposing { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayEndDisposal { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask DisposeAsync()
        {
            Disposing.SetResult();
            return new ValueTask(MayEndDisposal.Task);
        }
    }

    private sealed class Handler(Producer producer, Calls calls, Func<string, Producer, Task> handle) : IRecordHandler<string, string>
    {
        public Task HandleAsync(Record<string, string> record, CancellationToken cancellationToken)
        {
            calls.Begun.Enqueue(record.Value);
            return handle(record.Value, producer);
        }
    }
}
