using ParquetSharp;

namespace LogBroker.Bench.Interfaces;

/// <summary>Copies a topic to another topic, and to Parquet files.</summary>
internal sealed class Copying(Node node, Samples samples)
{
    private string Exported => Path.Combine(node.Directory, "exported");

    public IEnumerable<Operation> All() =>
    [
        Copy("copy one", "one", partitions: 1, count: 1, Writing.One),
        Copy("copy bulk", "orders", Samples.Partitions, samples.Count, Writing.Bulk),
        Export("export one to Parquet", "one", 1, Reading.One, samples.TopicsAsync),
        Export("export bulk to Parquet", "orders", samples.Count, Reading.Bulk, samples.TopicsAsync),
        Export("export bulk from Avro to Parquet", "avro", samples.Count, "read bulk from Avro", samples.AvroAsync),
    ];

    private static long RowsOf(string file)
    {
        using var reader = new ParquetFileReader(file);
        return reader.FileMetaData.NumRows;
    }

    private Change Copy(string name, string topic, int partitions, int count, string sibling) =>
        new(name, count, () => node.EndOfAsync($"copy-of-{topic}"))
        {
            Sibling = sibling,
            Setup = async () =>
            {
                await samples.TopicsAsync();
                await node.CreateTopicAsync($"copy-of-{topic}", partitions);
            },
            [Interface.Cli] = () => node.Cli.RunAsync($"topic copy {topic} copy-of-{topic} --yes"),
        };

    private Change Export(string name, string topic, int count, string sibling, Func<Task> setup) =>
        new(name, count, () => Task.FromResult(Directory.GetFiles(Exported, "*.parquet", SearchOption.AllDirectories).Sum(RowsOf)))
        {
            Sibling = sibling,
            Setup = setup,
            Prepare = () =>
            {
                Directory.CreateDirectory(Exported).Delete(recursive: true);
                Directory.CreateDirectory(Exported);
                return Task.CompletedTask;
            },
            [Interface.Cli] = () => node.Cli.RunAsync($"topic export {topic} exported"),
        };
}
