using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// An application that uses every feature once, on its own topic and on the shared one. When it leaves, it deletes the resources that never
/// expire. Its groups, producers, transactional id and records are left to expire.
/// </summary>
internal sealed class Tenant(AgeingCluster cluster, int number)
{
    public static readonly TopicPartition Shared = new("shared", 0);

    private static readonly TopicPartition Kept = new("kept", 0);
    private static readonly TopicPartition SharedTable = new("shared-table", 0);
    private static readonly TopicPartition SharedArchive = new("shared-archive", 0);
    private static readonly string[] TopicKinds = ["", "cleanup.policy=compact", "remote.storage.enable=true", "search.index=true"];

    private readonly string _name = $"tenant-{number:D5}";

    private TopicPartition Own => new(_name, 0);

    private AccessRule Rule => new($"User:{_name}", AccessOperation.Read, AccessResource.Topic, _name);

    /// <summary>Creates the topics that outlive all tenants, one with 750 KB of records that never expire.</summary>
    public static void CreateShared(AgeingCluster cluster)
    {
        cluster.Script.Create(Shared.Topic, 1, ArchiveScript.Pairs("search.index=true"));
        cluster.Script.Create(SharedTable.Topic, 1, ArchiveScript.Pairs("cleanup.policy=compact"));
        cluster.Script.Create(SharedArchive.Topic, 1, ArchiveScript.Pairs("remote.storage.enable=true"));
        cluster.Script.Create(Kept.Topic, 1, ArchiveScript.Pairs("retention.ms=-1"));
        for (int i = 0; i < 16; i++)
        {
            cluster.Script.Send(Kept, cluster.Script.Batch(records: 3_000), cluster.LeaderOf(Kept).Id);
        }
    }

    public void Arrive()
    {
        var topic = new CreateTopicCommand(_name, 1, 0, ArchiveScript.Pairs(TopicKinds[number % TopicKinds.Length]), _name, false);
        cluster.Call(b => b.CreateTopic(topic, default));
        ChangeAccess(isAdded: true);
        RegisterSchema();
        Produce(Own, Shared, SharedArchive, SharedTable);
        Transact();
        Work();
        Consume();
    }

    public void Leave()
    {
        cluster.Do(b => b.Queues.Delete(_name, keepsSettings: false, default));
        cluster.Call(b => b.DeleteTopic(_name, null, validateOnly: false, default));
        cluster.Call(b => b.DeleteTopic($"{_name}.dead", null, validateOnly: false, default));
        ChangeAccess(isAdded: false);
        ChangeRegistry(new() { Subject = _name, Delete = new() });
        ChangeRegistry(new() { Subject = _name, Delete = new() { Permanent = true } });
        cluster.Script.Send(SharedTable, Batch(value: null).Finish().ToArray(), cluster.LeaderOf(SharedTable).Id);
    }

    private void ChangeAccess(bool isAdded)
    {
        AccessChange[] changes =
        [
            new AccessChange.OfRule(Rule, isAdded),
            new AccessChange.OfUser(_name, ScramMechanism.All[0], isAdded ? new(new byte[16], 4_096, new byte[32], new byte[32]) : null),
            new AccessChange.OfQuota(new QuotaEntity(_name), QuotaKeys.ProducerByteRate, isAdded ? 1e6 : null),
        ];
        cluster.Call<AccessChange[]>(b => new(b.Access.Change(_ => changes, default)));
    }

    private void RegisterSchema()
    {
        string text = $$"""{"type":"fixed","name":"f{{number:D5}}","size":1}""";
        ByteString key = ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        var schema = new SchemaBody { Text = text, Key = key, NormalizedKey = key, Guid = ByteString.CopyFrom(key.Span[..16]) };
        var register = new RegistryCommand.Types.Register { Schema = schema, CheckedCompatibility = (int)SchemaCompatibility.Backward };
        ChangeRegistry(new() { Subject = _name, Register = register });
    }

    private void ChangeRegistry(RegistryCommand command) => cluster.Call<RegistryOutcome>(b => new(b.Schemas.Change(command, default)));

    private BatchBuilder Batch(string? value)
    {
        var builder = new BatchBuilder(1_024);
        long nowMs = cluster.Script.Node(1).Broker!.Self.Time.GetUtcNow().ToUnixTimeMilliseconds();
        Assert.True(builder.TryAppend(nowMs, Encoding.UTF8.GetBytes(_name), value is null ? null : Encoding.UTF8.GetBytes(value)));
        return builder;
    }

    private void Produce(params TopicPartition[] partitions)
    {
        ProducerIdentity producer = cluster.Call(b => b.InitProducer(null, default));
        foreach (TopicPartition partition in partitions)
        {
            using BatchBuilder batch = Batch("value");
            cluster.Script.Send(partition, batch.Finish(producer.Id, producer.Epoch, 0).ToArray(), cluster.LeaderOf(partition).Id);
        }
    }

    /// <summary>Commits one transaction, and aborts another.</summary>
    private void Transact()
    {
        var producer = new TransactionalClient(cluster.Script.Clients, _name, TransactionProtocol.Sdk, timeoutMs: 60_000);
        Assert.Null(cluster.Await(producer.Init()));
        foreach (bool commits in (bool[])[true, false])
        {
            foreach (TopicPartition partition in (TopicPartition[])[Own, Shared, SharedTable])
            {
                using BatchBuilder batch = Batch("transactional");
                byte[] bytes = batch.Finish(producer.Identity.Id, producer.Identity.Epoch, producer.TakeSequence(partition, 1)).ToArray();
                Assert.Null(cluster.Await(producer.Write(partition, bytes)));
            }

            Assert.Null(cluster.Await(producer.CommitOffset($"{_name}-copy", Shared, 1)));
            Assert.Null(cluster.Await(producer.End(commits)));
        }
    }

    /// <summary>A worker takes records from both topics of a queue, and disconnects with their locks.</summary>
    private void Work()
    {
        var queue = new QueueChange(_name, QueueChangeMode.Create)
        {
            AddTopics = [_name, Shared.Topic],
            Settings = QueueScript.Pairs("share.auto.offset.reset=earliest"),
        };
        cluster.Call(b => b.Queues.Change(queue, default));
        foreach (TopicPartition partition in (TopicPartition[])[Own, Shared])
        {
            cluster.Do(async broker =>
            {
                IQueueWorker worker = broker.Queues.OpenWorker(new WorkerIdentity(_name, _name, WorkerProtocol.Stream, "", "")).Value;
                QueueDelivery[] deliveries = await worker.Send([], new QueueFetch([partition], 1, 1_024, 10_000), default).Fetched;
                worker.Close();
                using QueueDelivery delivery = deliveries.Single();
                return delivery.Error;
            });
        }
    }

    /// <summary>A member of each protocol joins a group and never leaves it. A consumer without a group commits offsets.</summary>
    private void Consume()
    {
        string[] topics = [_name, Shared.Topic];
        var heartbeat = new MemberHeartbeat($"{_name}-polling", _name, 0) { Topics = topics, RebalanceTimeoutMs = 1_000, Held = [] };
        cluster.Call(b => b.Groups.Heartbeat(heartbeat, default));
        cluster.Do(async broker =>
        {
            var sink = new Sink();
            var opening = new OpenMemberStreamRequest($"{_name}-stream", _name, 0) { Topics = topics, SessionTimeoutMs = 1_000 };
            IMembership membership = broker.Groups.Join(opening, sink);
            BrokerError? error = await sink.Joined.Task;
            membership.Close();
            return error;
        });
        cluster.Do(async broker =>
        {
            var join = new ClassicJoin($"{_name}-classic", new("", null), _name, "", 1_000, 1_000, "tasks", [new("first", [])]);
            ClassicJoinResponse joined = await broker.Groups.Classic.Join(join, default);
            return joined.Generation > 0 ? null : new BrokerError(ErrorCode.NotCoordinator, $"{joined.Error}");
        });
        var commit = new OffsetCommit(_name, "", -1, [new(Own, 1, -1, ""), new(Shared, 1, -1, "")]);
        Assert.All(cluster.Call(b => b.Groups.Commit(commit, default)), Assert.Null);
    }

    private sealed class Sink : IMemberSink
    {
        public TaskCompletionSource<BrokerError?> Joined { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Assigned(MemberMessage.Assigned assignment) => Joined.TrySetResult(null);

        public void Alive(int memberEpoch)
        {
        }

        public void Ended(BrokerError? error) => Joined.TrySetResult(error);
    }
}
