using System.Diagnostics;
using LogBroker.Client;
using LogBroker.Protocol;
using static LogBroker.Chaos.ArchiveProgram;
using static LogBroker.Chaos.ArchiveReads;
using KafkaReader = Confluent.Kafka.IConsumer<Confluent.Kafka.Ignore, byte[]>;

namespace LogBroker.Chaos;

/// <summary>Deletes the data directories of the cluster that <see cref="ArchiveRun"/> has filled, and restores it from MinIO.</summary>
internal sealed class RestoreRun(ChaosCluster cluster, MinioServer minio)
{
    private const string Table = "stock";
    private const string Group = "billing";
    private const string Subject = "events-value";
    private const int Keys = 200;

    private static readonly AccessRule Rule = new("User:shop", AccessOperation.Write, AccessResource.Topic, Topic);

    /// <summary>Returns rows of the report.</summary>
    public async Task<string> RunAsync()
    {
        ArchivedRecord[] archived;
        ArchivedRecord[] positions;
        SchemaVersion schema;
        await using (LogBrokerClient lost = Connect(cluster))
        {
            var before = new ArchiveReads(cluster, lost);
            archived = await before.ReadAllAsync(ReadIsolation.Committed);
            positions = [.. archived.GroupBy(r => r.Partition).Select(partition => partition.ElementAt(partition.Count() / 3))];
            schema = await FillAsync(lost, before, positions);
            await LoseAsync(lost);
        }

        var clock = Stopwatch.StartNew();
        await RunCliAsync("cluster", "restore", Url);
        TimeSpan restoring = clock.Elapsed;
        await using LogBrokerClient client = Connect(cluster);
        var reads = new ArchiveReads(cluster, client);
        RequireSame(archived, await reads.ReadAllAsync(ReadIsolation.Committed), "the restored records differ");
        await CheckRestAsync(client, schema);
        await CheckGroupAsync(client, reads, archived, positions);
        await RunCliAsync("archive", "verify", "--read-records");
        return FormattableString.Invariant($"| restored | {archived.Length} records and {Keys} keys, in {restoring.TotalSeconds:0.0} s |");
    }

    /// <summary>Adds a compacted topic, a schema, a user, an ACL and a group's offsets, and waits until the store has them.</summary>
    private static async Task<SchemaVersion> FillAsync(LogBrokerClient client, ArchiveReads reads, ArchivedRecord[] positions)
    {
        await client.Topics.EnsureAsync(Table, topic => (topic.Partitions, topic.Config["cleanup.policy"]) = (2, "compact"));
        await using (Producer<string, int> producer = client.CreateProducer<string, int>(Table))
        {
            await Task.WhenAll(Enumerable.Range(0, 3 * Keys).Select(n => producer.ProduceAsync($"key-{n % Keys}", n).AsTask()));
        }

        SchemaRegistration schema = await client.Schemas.RegisterAsync(Subject, new SchemaDefinition(SchemaFormat.Avro, "\"bytes\""));
        await client.Access.SetUserAsync("shop", "a password for tests");
        await client.Access.CreateRulesAsync([Rule]);
        using (KafkaReader consumer = reads.KafkaConsumer(Group, ReadIsolation.Committed))
        {
            consumer.Commit(positions.Select(r => new Confluent.Kafka.TopicPartitionOffset(Topic, r.Partition, r.Offset)));
        }

        string[] topics = [Topic, Table, "__consumer_offsets", TopicName.ClusterMetadata];
        await WaitForStatusAsync(
            client,
            s => topics.All(topic => s.Partitions.Any(p => p.Topic == topic))
                && s.Partitions.All(p => p.ArchivedEndOffset == p.HighWatermark),
            "the store has everything");
        return schema.Version;
    }

    /// <summary>Writes records that never reach the store, then replaces all nodes by empty ones.</summary>
    private async Task LoseAsync(LogBrokerClient client)
    {
        await minio.KillAsync();
        await using (Producer producer = client.CreateProducer())
        {
            await Task.WhenAll(
                Enumerable.Range(0, Partitions).Select(id => producer.ProduceAsync(Topic, ArchiveRun.RecordOf(id)).AsTask()));
        }

        await Task.WhenAll(cluster.Nodes.Select(node => cluster.WipeAsync(node.Id)));
        await minio.StartAsync();
        await cluster.ReviveAsync();
    }

    private static async Task CheckRestAsync(LogBrokerClient client, SchemaVersion schema)
    {
        await using (var table = client.OpenTable<string, int>(Table))
        {
            for (int key = 0; key < Keys; key++)
            {
                int value = (await table.GetAsync($"key-{key}", new TableReadOptions { Linearizable = true })).Value;
                Require(value == (2 * Keys) + key, $"key-{key} has the value {value}");
            }
        }

        SchemaVersion restored = (await client.Schemas.GetVersionAsync(Subject)).Version;
        Require(restored == schema, $"the schema {schema} came back as {restored}");
        Require((await client.Access.ListUsersAsync()) is [{ Name: "shop" }], "the user is missing");
        Require((await client.Access.ListRulesAsync()).SequenceEqual([Rule]), "the ACL is missing");
    }

    /// <summary>The group reads from its stored offsets, and on across the gap to new records, which reuse no lost offset.</summary>
    private static async Task CheckGroupAsync(
        LogBrokerClient client, ArchiveReads reads, ArchivedRecord[] archived, ArchivedRecord[] positions)
    {
        var expected = archived.Where(r => r.Offset >= positions[r.Partition].Offset).ToList();
        await using (Producer producer = client.CreateProducer())
        {
            for (int id = 0; id < Partitions; id++)
            {
                ProducerRecord record = ArchiveRun.RecordOf(id) with { TimestampMs = archived[0].TimestampMs };
                ProduceReceipt receipt = await producer.ProduceAsync(Topic, record);
                Require(receipt.Offset >= 1_000_000_000, $"a new record got offset {receipt.Offset}, without a gap");
                expected.Add(new ArchivedRecord(receipt.Partition, receipt.Offset, archived[0].TimestampMs, id));
            }
        }

        using KafkaReader consumer = reads.KafkaConsumer(Group, ReadIsolation.Committed);
        consumer.Subscribe(Topic);
        RequireSame(
            [.. expected.OrderBy(r => r.Partition)], [.. ConsumeToEnd(consumer).OrderBy(r => r.Partition)], "the group did not continue");
        consumer.Close();
    }

    private async Task RunCliAsync(params string[] words)
    {
        (int code, string output, string error) =
            await Shell.TryRunAsync(Programs.Cli, Deadline, [.. words, "--servers", cluster.Servers, "--timeout", "80s", "-o", "table"]);
        Console.Error.Write(output + error);
        Require(code == 0, $"logbroker {string.Join(' ', words)} ended with {code}");
    }
}
