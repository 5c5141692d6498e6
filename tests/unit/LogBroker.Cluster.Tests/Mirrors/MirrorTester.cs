using System.Buffers;
using System.Text;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Acts as the mirror of the topic "m".</summary>
internal static class MirrorTester
{
    public static readonly TopicPartition Mirrored = new("m", 0);
    public static readonly (string, string) Key = (TopicConfigKeys.MirrorSource, SourceBatches.Source);

    public static async Task<TestBroker> Open(params (string Key, string Value)[] config)
    {
        TestBroker node = await TestBroker.Open(with: GroupTester.FewPartitions);
        await node.Create("m", 1, [Key, .. config]);
        return node;
    }

    public static Outcome SendImport(this TestBroker node, long from, long end, byte[] batches, string source = SourceBatches.Source)
    {
        var stream = new Outcomes();
        Outcome outcome = stream.Next();
        var command = new ProduceCommand(Mirrored, outcome.Id, RequiredAcks.Quorum, 30_000, Epoch.None)
        {
            ExpectedOffset = from,
            Import = new ImportedRange(source, new Offset(end)),
        };
        _ = node.Broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batches)), stream);
        return outcome;
    }

    public static BrokerError? Import(this TestBroker node, long from, long end, byte[] batches, string source = SourceBatches.Source)
    {
        Outcome outcome = node.SendImport(from, end, batches, source);
        node.Pump();
        return outcome.Response.Error;
    }

    /// <summary>An empty source promotes the topic.</summary>
    public static async Task SetSource(this TestBroker node, string source)
    {
        var set = new Dictionary<string, string> { [TopicConfigKeys.MirrorSource] = source };
        Assert.Null((await node.Broker.AlterTopic(new AlterTopicCommand("m", set, [], false), CancellationToken.None)).Error);
        node.Pump();
    }

    /// <summary>The offsets of all records, each of which must have the value that the source has there.</summary>
    public static async Task<List<long>> Offsets(this TestBroker node, long from = -1)
    {
        List<(long Offset, byte[] Value)> records = await node.ReadAll("m", 0, from);
        Assert.All(records, record => Assert.Equal($"v{record.Offset}", Encoding.UTF8.GetString(record.Value)));
        return [.. records.Select(record => record.Offset)];
    }

    public static IEnumerable<VerifyFinding> Findings(this TestBroker node) => LogVerifier.PartitionsUnder(node.Disk, "/data")
        .SelectMany(partition => LogVerifier.Verify(node.Disk, partition)).SelectMany(segment => segment.Findings);
}
