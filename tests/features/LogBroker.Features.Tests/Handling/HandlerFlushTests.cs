using System.Collections.Concurrent;
using static LogBroker.Features.Tests.Handling.RunningHandler;

namespace LogBroker.Features.Tests.Handling;

[Collection(nameof(HandlerBroker))]
public sealed class HandlerFlushTests(HandlerBroker broker)
{
    /// <summary>The compacted topic refuses the records without a key, which share their batches with the other calls' records.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_flush_throws_only_in_the_calls_whose_records_have_failed(bool onQueue)
    {
        string[] values = [.. Enumerable.Range(0, 60).Select(i => $"{(char)('A' + i)}{i % 10}")];
        string topic = await broker.TopicAsync(1, values);
        await broker.Client.Topics.CreateAsync(topic + "-out", t => t.Config["cleanup.policy"] = "compact");
        await using var target = broker.Client.CreateProducer<string?, string>(topic + "-out");
        var failed = new ConcurrentBag<string>();
        async Task PublishAsync(string value) => await target.EnqueueAsync(value[1] == '0' ? null : value, value);
        async Task HandleAsync(string call, CancellationToken cancellation)
        {
            await PublishAsync(call[..2]);
            if (await Xunit.Record.ExceptionAsync(() => target.FlushAsync(cancellation)) is not null)
            {
                failed.Add(call[..2]);
            }
        }

        await using RunningHandler handler = onQueue ? new(broker.Server, topic, HandleAsync, Quick) : new(broker, topic, HandleAsync);
        await Wait.UntilAsync(() => handler.Done.Count == values.Length);
        Assert.Equal(values.Where(value => value[1] == '0'), failed.Order(StringComparer.Ordinal));
    }
}
