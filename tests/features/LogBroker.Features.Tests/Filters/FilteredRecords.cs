using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Features.Tests.Handling;

namespace LogBroker.Features.Tests.Filters;

/// <summary>The tests of filters share a broker of their own.</summary>
[CollectionDefinition(nameof(FilteredRecords))]
public sealed class FilterCollection : ICollectionFixture<HandlerBroker>;

/// <summary>Numbered payments, of which those with a number that ends in 3 are refunds.</summary>
internal static class FilteredRecords
{
    public const string Refunds = "header.type = refund";

    public static IEnumerable<ProducerRecord> Payments(int count) => Enumerable.Range(0, count).Select(static n =>
        new ProducerRecord(Encoding.UTF8.GetBytes($"k{n}"), Encoding.UTF8.GetBytes($$"""{"total":{{n}}}"""))
        {
            Headers = [new RecordHeader("type", Encoding.UTF8.GetBytes(n % 10 == 3 ? "refund" : "sale"))],
        });

    public static long[] RefundOffsets(int count) => [.. Enumerable.Range(0, count).Where(static n => n % 10 == 3).Select(n => (long)n)];

    /// <summary>Creates a topic of one partition with these many payments.</summary>
    public static async Task<string> PaymentsAsync(this HandlerBroker broker, int count)
    {
        string topic = await broker.TopicAsync(1);
        await broker.Client.WriteAsync(topic, Payments(count));
        return topic;
    }

    public static async Task<List<long>> OffsetsAsync(this LogBrokerClient client, string topic, string filter, long from = 0) =>
        await client.ReadAsync(topic, Position.At(from), Position.End, null, new ReadOptions { Filter = filter })
            .Select(static record => record.Offset).ToListAsync();
}

/// <summary>Runs a handler or a consumer until it is disposed of.</summary>
internal sealed class Running : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _task;

    public Running(Func<CancellationToken, Task> run) => _task = run(_stop.Token);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _task);
        _stop.Dispose();
    }
}
