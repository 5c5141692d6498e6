using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>Tables that Kafka's clients wrote, each with its default partitioner.</summary>
public sealed class TablePartitionerTests
{
    private const int Partitions = 6;

    private static readonly TableReadOptions Newest = new() { Linearizable = true };
    private static readonly string[] Keys = [.. Enumerable.Range(0, 30).Select(i => $"customer-{i}")];

    /// <summary>The published check values: CRC-32 of "123456789" is 0xCBF43926, FNV-1a of "foobar" 0xBF9CF968.</summary>
    [Fact]
    public void Hashes_are_unsigned_in_librdkafka_and_signed_in_sarama()
    {
        Assert.Equal(262, Crc32Partitioner.Instance.Choose("123456789"u8, 1000));
        Assert.Equal(576, Fnv1aPartitioner.Instance.Choose("foobar"u8, 1000));
    }

    [Theory]
    [InlineData("crc32")]
    [InlineData("fnv1a")]
    public async Task A_table_finds_and_deletes_the_keys_of_another_partitioner(string name)
    {
        await using LogBrokerTestServer broker = await ServerTests.StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await client.Topics.CreateAsync("t", t => (t.Partitions, t.Config["cleanup.policy"]) = (Partitions, "compact"));
        IPartitioner partitioner = StockPartitioners.Find(name)!;
        await using var writer = client.OpenTable<string, string>("t", options: Newest with { Partitioner = partitioner });
        ProduceReceipt[] written = await Task.WhenAll(Keys.Select(key => writer.PutAsync(key, key).AsTask()));
        Assert.Equal(
            Keys.Select(key => partitioner.Choose(TestMatcher.Bytes(key), Partitions)), written.Select(receipt => receipt.Partition));

        await using var table = client.OpenTable<string, string>("t", options: Newest);
        Assert.Equal(Keys, (await table.GetManyAsync(Keys)).Select(entry => entry.Value));
        Assert.Equal(Keys, (await Task.WhenAll(Keys.Select(key => table.GetAsync(key).AsTask()))).Select(entry => entry.Value));
        Assert.False((await table.GetAsync("nobody")).HasValue);
        Assert.Contains(await table.GetManyAsync(Keys, Newest with { Partitioner = KeyPartitioner.Instance }), entry => !entry.HasValue);

        await Task.WhenAll(Keys.Select(key => table.DeleteAsync(key).AsTask()));
        Assert.Empty(await table.ScanAsync().ToListAsync());
    }
}
