using System.Text;
using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>Fills topics and searches them, for the tests of queries and of the index.</summary>
internal static class SearchTopics
{
    /// <summary>With the smallest segments an index file covers 64 KiB, a block 2 KiB, and less than 1 KiB stays unindexed.</summary>
    public const int BlockBytes = 2 * 1024;

    public static async Task<string> CreateAsync(this LogBrokerClient client, string topic, int partitions, params string[] settings)
    {
        await client.Topics.EnsureAsync(topic, t =>
        {
            (t.Partitions, t.Config["segment.bytes"]) = (partitions, "65536");
            Array.ForEach(settings, setting => t.Config[setting.Split('=')[0]] = setting.Split('=')[1]);
        });
        return topic;
    }

    public static ProducerRecord Text(string value, int partition = 0) => new(Encoding.UTF8.GetBytes(value)) { Partition = partition };

    public static async Task WriteAsync(
        this LogBrokerClient client, string topic, IEnumerable<ProducerRecord> records, Compression codec = default, int batchBytes = 1_024)
    {
        await using Producer producer = client.CreateProducer(new ProducerOptions { Compression = codec, BatchBytes = batchBytes });
        foreach (ProducerRecord record in records)
        {
            await producer.EnqueueAsync(topic, record);
        }

        await producer.FlushAsync();
    }

    public static async Task<(List<(int Partition, long Offset)> Matches, SearchProgress Progress)> FindAsync(
        this LogBrokerClient client, string topic, SearchQuery query)
    {
        List<SearchEvent> events = await client.SearchEventsAsync(topic, query).ToListAsync();
        IEnumerable<(int, long)> matches =
            events.Where(e => e.Match is not null).Select(e => (e.Match!.Value.Partition, e.Match.Value.Offset));
        return ([.. query.NewestFirst ? matches : matches.Order()], events[^1].Progress);
    }

    public static Task<(List<(int Partition, long Offset)> Matches, SearchProgress Progress)> FindAsync(
        this LogBrokerClient client, string topic, string query) => client.FindAsync(topic, new SearchQuery { Query = query });

    /// <summary>Waits until a search for absent words scans no more than the unindexed ends of the partitions.</summary>
    public static Task UntilIndexedAsync(this LogBrokerClient client, string topic, int partitions = 1) => Wait.UntilAsync(async () =>
        (await client.FindAsync(topic, "absent1 absent2 absent3")).Progress is { BytesSkipped: > 0 } progress
        && progress.BytesSearched < partitions * BlockBytes / 2);
}
