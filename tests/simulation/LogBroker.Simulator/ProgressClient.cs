using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Repeatedly looks up a partition's leader, writes a batch and reads it back, with a deadline for each round. After a failure it tries the
/// next node like the SDK, or stays with one node until the connection closes like Kafka's clients. Not thread-safe.
/// </summary>
internal sealed class ProgressClient(Clients clients, TopicPartition partition, NodeId first, bool isKafka, Func<byte[]> newBatch)
{
    private const int RoundMsMax = 10_000;
    private const int PauseMs = 700;
    private const int BackoffMs = 100;

    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private NodeId _contact = first;
    private SimEvent? _deadline;
    private string _lastFailure = "";
    private bool _isOver;

    public void Begin()
    {
        _deadline = clients.Cluster.Scheduler.After(SimScheduler.Ms(RoundMsMax), () => throw new SimViolation(
            "Progresses", $"{partition}: {(isKafka ? "a Kafka client" : "the SDK")} made no progress for {RoundMsMax} ms: {_lastFailure}"));
        FindLeader();
    }

    public void End()
    {
        _isOver = true;
        _deadline?.Cancel();
    }

    private void FindLeader() => clients.Request(_link, _contact, broker => ValueTask.FromResult(MetadataOf(broker)), (end, metadata) =>
    {
        if (metadata.Leader == NodeId.None)
        {
            Retry($"node {_contact} names no leader ({end})", isClosed: end != CallEnd.Responded || metadata.IsOutdated);
        }
        else
        {
            Write(metadata.Leader);
        }
    });

    private (NodeId Leader, bool IsOutdated) MetadataOf(Broker broker)
    {
        if (broker.DescribeTopic(partition.Topic).Error is { Code: ErrorCode.UnknownTopicOrPartition })
        {
            throw new SimViolation("DeniesNoTopic", $"node {broker.NodeId} says that {partition.Topic} does not exist");
        }

        NodeId leader = broker.Locate(partition.Topic)?.Partitions[partition.Partition].Leader ?? NodeId.None;
        bool isNamed = !isKafka || (broker.NotReady is null && broker.Nodes.Any(n => n.Node == leader));
        return (isNamed ? leader : NodeId.None, (broker.NotReady ?? broker.Health.Outdated) is not null);
    }

    private void Write(NodeId leader) => clients.Produce(_link, leader, partition, newBatch(), (end, outcome) =>
    {
        if (end == CallEnd.Responded && outcome.Error is null)
        {
            Read(leader, outcome.BaseOffset);
        }
        else
        {
            Retry($"a write to node {leader}: {end} {outcome.Error}", isClosed: false);
        }
    });

    private void Read(NodeId leader, Offset at) => PartitionReader.Fetch(clients, _link, leader, partition, at, 0, false, (end, item) =>
    {
        if (item is { Error: null, Bytes.Length: > 0 })
        {
            _deadline!.Cancel();
            After(PauseMs, Begin);
        }
        else
        {
            Retry($"a read from node {leader}: {end} {item?.Error}", isClosed: false);
        }
    });

    private void Retry(string failure, bool isClosed)
    {
        _lastFailure = failure;
        _contact = isClosed || !isKafka ? new NodeId((_contact.Value % clients.Cluster.Nodes.Count) + 1) : _contact;
        After(BackoffMs, FindLeader);
    }

    private void After(int ms, Action next) => clients.Cluster.Scheduler.After(SimScheduler.Ms(ms), () =>
    {
        if (!_isOver)
        {
            next();
        }
    });
}
