namespace LogBroker.Bench.Interfaces;

/// <summary>Exports a cluster of many topics, and applies files that raise the retention of some by a millisecond.</summary>
internal sealed class ClusterFile(Node node, Samples samples)
{
    private const string ApplyOne = "cluster file: change one topic";

    public IEnumerable<Operation> All() =>
    [
        new Query("cluster file: export 1,000 topics", Samples.Many)
        {
            Sibling = Administration.List,
            Setup = samples.ManyTopicsAsync,
            [Interface.Cli] = () => node.Cli.LinesAsync("cluster export | grep -E '^  many-[0-9]+:'"),
        },
        Applying(ApplyOne, 1, Administration.Alter),
        Applying("cluster file: change 1,000 topics", Samples.Many, ApplyOne),
    ];

    private Change Applying(string name, int topics, string sibling) => new(name, topics, async () => (await RetentionsAsync(topics)).Sum())
    {
        Sibling = sibling,
        Setup = samples.ManyTopicsAsync,
        Prepare = async () =>
        {
            IEnumerable<string> entries = (await RetentionsAsync(topics))
                .Select((retentionMs, number) => $"  many-{number}: {{config: {{retention.ms: {retentionMs + 1}}}}}");
            await File.WriteAllLinesAsync(Path.Combine(node.Directory, "cluster.yaml"), entries.Prepend("topics:"));
        },
        [Interface.Cli] = () => node.Cli.RunAsync("cluster apply cluster.yaml --yes"),
    };

    private Task<long[]> RetentionsAsync(int topics) =>
        Task.WhenAll(Enumerable.Range(0, topics).Select(number => Administration.RetentionOfAsync(node, $"many-{number}")));
}
