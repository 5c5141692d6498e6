using System.Diagnostics;
using LogBroker.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>One long-lived producer that many requests share.</summary>
public sealed class SharedProducerTests : IAsyncLifetime
{
    private static readonly ProducerRecord Order = new(new byte[] { 1 });

    private FakeBroker _broker = null!;
    private LogBrokerClient _client = null!;
    private Producer _producer = null!;

    public async ValueTask InitializeAsync()
    {
        _broker = await FakeBroker.StartAsync(("shared", 1));
        _broker.Refusal = ErrorCode.InvalidArgument;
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
    public async Task ACallerLearnsOfItsFailureThoughAnotherHasFlushedInBetween()
    {
        _broker.OnBatch = static (_, _) => BatchAction.Refuse;
        var otherHasFlushed = new TaskCompletionSource();
        async Task RequestAsync()
        {
            await _producer.EnqueueAsync("shared", Order);
            await otherHasFlushed.Task;
            await _producer.FlushAsync();
        }

        Task[] requests = [RequestAsync(), RequestAsync()];
        await Assert.ThrowsAsync<LogBrokerException>(() => _producer.FlushAsync());
        otherHasFlushed.SetResult();
        await Assert.AllAsync(requests, request => Assert.ThrowsAsync<LogBrokerException>(() => request));
    }

    /// <summary>Pulsar's flush kept throwing an old failure (apache/pulsar#14598).</summary>
    [Fact]
    public async Task AReportedFailureOfAHelpersRecordFailsNoLaterFlush()
    {
        async Task PublishAsync() => await _producer.EnqueueAsync("shared", Order);
        async Task RequestAsync()
        {
            await PublishAsync();
            await _producer.FlushAsync();
        }

        var accept = _broker.OnBatch;
        _broker.OnBatch = static (_, _) => BatchAction.Refuse;
        await Assert.ThrowsAsync<LogBrokerException>(RequestAsync);
        _broker.OnBatch = accept;
        await RequestAsync();
    }

    [Fact]
    public async Task TheNextRequestAfterAReportedFailureSucceeds()
    {
        async Task RequestAsync()
        {
            await _producer.EnqueueAsync("shared", Order);
            await _producer.FlushAsync();
        }

        var accept = _broker.OnBatch;
        _broker.OnBatch = static (_, _) => BatchAction.Refuse;
        await Assert.ThrowsAsync<LogBrokerException>(RequestAsync);
        _broker.OnBatch = accept;
        await _producer.FlushAsync();
        await RequestAsync();
        Assert.Single(_broker.Partitions("shared")[0].Values());
    }

    [Fact]
    public async Task ASendSpanIsLinkedToItsRequestAndHasNoParent()
    {
        using var telemetry = new ClientTelemetry((_, _, _) => { });
        using Activity request = new Activity("request").Start();
        await _producer.ProduceAsync("shared", Order);
        Assert.Null(Assert.Single(telemetry.Spans, span => span.Links.Any(link => link.Context.TraceId == request.TraceId)).ParentId);
    }

    [Fact]
    public async Task AnIdleProducerNoticesAddedPartitions()
    {
        var clock = new FakeTimeProvider();
        await using LogBrokerClient client = Clients.Of(_broker, clock);
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("shared", Order);
        _broker.AddTopic("shared", 4);
        clock.Advance(client.Options.MetadataMaxAge);
        await Wait.UntilAsync(() => producer.Core.FindTopic("shared")!.Partitions.Length == 4);
    }
}
