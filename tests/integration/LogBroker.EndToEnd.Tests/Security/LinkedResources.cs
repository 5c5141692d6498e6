using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// Resources that the user <see cref="User"/> may use, whose names begin with "own", linked in every way to others that it may not even
/// describe, whose names begin with "covert".
/// </summary>
internal sealed class LinkedResources(SecuredServer secured)
{
    public const string User = "linked";
    public const string Topic = "own";
    public const string HiddenTopic = "covert";
    public const string HiddenDeadLetters = "covert.dead";

    /// <summary>Reads both topics, and has a hidden dead-letter topic.</summary>
    public const string Queue = "own-queue";

    /// <summary>Has committed offsets of both topics.</summary>
    public const string Group = "own-group";

    /// <summary>Has an open transaction in both topics. So has "covert-producer".</summary>
    public const string TransactionalId = "own-producer";

    /// <summary>A topic of the user that no queue reads.</summary>
    public const string OtherTopic = "own-other";

    private static readonly SchemaDefinition Schema =
        new(SchemaFormat.Avro, """{"type":"record","name":"Order","fields":[{"name":"count","type":"int"}]}""");

    public int SchemaId { get; private set; }

    private LogBrokerClient Admin => secured.Admin;

    public async Task CreateAsync()
    {
        await Admin.Access.SetUserAsync(User, SecuredServer.Password);
        var rule = new AccessRule("User:" + User, AccessOperation.All, AccessResource.Topic, "own") { Pattern = AccessPattern.Prefixed };
        var cluster = new AccessRule("User:" + User, AccessOperation.Describe, AccessResource.Cluster, AccessRule.ClusterName);
        await Admin.Access.CreateRulesAsync(
        [
            rule, rule with { Resource = AccessResource.Group }, rule with { Resource = AccessResource.TransactionalId },
            cluster, cluster with { Operation = AccessOperation.DescribeConfigs },
        ]);
        await Admin.Topics.EnsureAsync(OtherTopic);
        foreach (string topic in (string[])[Topic, HiddenTopic])
        {
            await Admin.Topics.EnsureAsync(topic);
            SchemaId = (await Admin.Schemas.RegisterAsync(topic + "-value", Schema)).Version.Id;
        }

        await Admin.Queues.CreateAsync(Queue, [HiddenTopic, Topic]);
        await Admin.Queues.CreateAsync("covert-queue", [HiddenTopic, Topic]);
        await FillAsync(hasDeadLetterTopic: true);
    }

    /// <summary>Deletes the topics, and creates all but the dead-letter topic again.</summary>
    public async Task RecreateTopicsAsync()
    {
        await Admin.Topics.DeleteAsync(HiddenDeadLetters);
        foreach (string topic in (string[])[Topic, HiddenTopic])
        {
            await Admin.Topics.DeleteAsync(topic);
            await Admin.Topics.CreateAsync(topic);
        }

        await Admin.Queues.UpdateAsync(Queue, new() { AddTopics = [HiddenTopic, Topic] });
        await Admin.Queues.UpdateAsync("covert-queue", new() { AddTopics = [HiddenTopic, Topic] });
        await FillAsync(hasDeadLetterTopic: false);
    }

    /// <summary>Commits an order with the count 21 to each topic, has the queue reject it, and opens the transactions.</summary>
    private async Task FillAsync(bool hasDeadLetterTopic)
    {
        var order = new ProducerRecord(new byte[] { 0, 0, 0, 0, (byte)SchemaId, 42 });
        string[] topics = [Topic, HiddenTopic];
        await (await BeginAsync("covert-done", topics, order)).CommitAsync();

        using var stop = new CancellationTokenSource();
        Task worker = Admin.HandleQueueAsync<byte[]?, byte[]?>(
            Queue, (_, _) => throw new InvalidDataException("refused"), new() { IsRetriable = _ => false }, cancellationToken: stop.Token);
        await Wait.UntilAsync(async () =>
        {
            QueueRecordCounts total = (await Admin.Queues.DescribeAsync(Queue)).Total;
            return total.Dead + (hasDeadLetterTopic ? 0 : total.DeadLettering) == topics.Length;
        });
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);

        await using var admin = new AnyCaller(secured, "admin");
        foreach ((string topic, string group) in topics.SelectMany(topic => new[] { (topic, Group), (topic, "covert-group") }))
        {
            var samples = new SampleRequests(topic, group, default);
            await admin.RequestAsync(KafkaApi.FindCoordinator, samples.Of(KafkaApi.FindCoordinator), 3);
            await Wait.UntilAsync(async () =>
                (await admin.RequestAsync(KafkaApi.OffsetCommit, samples.Of(KafkaApi.OffsetCommit), 8)).Text.Contains(" ErrorCode=0;"));
        }

        await BeginAsync("covert-producer", topics, order);
        await BeginAsync(TransactionalId, topics, order);
    }

    /// <summary>The producer lives as long as the administrator's client.</summary>
    private async Task<Transaction> BeginAsync(string id, string[] topics, ProducerRecord record)
    {
        TransactionalProducer producer =
            Admin.CreateTransactionalProducer(new TransactionOptions { TransactionalId = id, Timeout = TimeSpan.FromMinutes(10) });
        Transaction transaction = await producer.BeginAsync();
        foreach (string topic in topics)
        {
            await transaction.EnqueueAsync(topic, record);
        }

        await transaction.FlushAsync();
        return transaction;
    }
}
