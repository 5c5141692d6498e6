using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using WireProducer = LogBroker.Protocol.V1.TransactionalProducer;

namespace LogBroker.Client;

/// <summary>The consumer offsets of one transaction. They are sent to the group's coordinator and take effect on commit.</summary>
internal abstract class TransactionOffsets(ConsumerCore consumer)
{
    private PendingCommit[] _sent = [];

    protected ConsumerCore Consumer => consumer;

    /// <summary>True once a request may have added the group to the transaction.</summary>
    public bool HasSent { get; private set; }

    /// <exception cref="LogBrokerException">An offset was not stored.</exception>
    public async Task SendAsync(WireProducer producer, CancellationToken cancellation)
    {
        _sent = [.. OffsetsToCommit() ?? throw Revoked()];
        foreach (PendingCommit[] some in _sent.Chunk(CoordinatorCalls.OffsetsPerRequestMax))
        {
            CommitOffsetsResponse response = await consumer.Coordinator
                .CallAsync(GroupMethods.CommitOffsets, () => Request(producer, some), TimeSpan.MaxValue, cancellation)
                .ConfigureAwait(false);
            if (response.Offsets.FirstOrDefault(static o => o.Error is { Code: not 0 }) is { } failed)
            {
                // A deleted topic is about to be revoked, so a later transaction can succeed without it.
                var call = new CallInfo(Topic: failed.Topic, Partition: failed.Partition);
                LogBrokerException e = CallErrors.ToException(failed.Error, call);
                throw e.Reason == ErrorCode.UnknownTopicOrPartition ? new LogBrokerException(ErrorCode.NotAssigned, e.Message, e) : e;
            }
        }
    }

    public virtual void OnCommitted()
    {
        foreach (var commit in _sent)
        {
            consumer.Partitions.SetCommitted(commit.Held, commit.Offset);
        }
    }

    public abstract void OnAborted();

    /// <summary>The offsets to commit; null if the transaction has results of a partition that the member has lost.</summary>
    protected abstract IReadOnlyList<PendingCommit>? OffsetsToCommit();

    private CommitOffsetsRequest Request(WireProducer producer, PendingCommit[] commits)
    {
        GroupSession? membership = consumer.Membership;
        int epoch = membership?.Epoch ?? 0;
        CommitOffsetsRequest request = consumer.Partitions.StillHeld(commits).Length == commits.Length
            ? consumer.Committer.Request(membership, epoch, commits)
            : throw Revoked();
        request.Transaction = producer;
        HasSent = true;
        return request;
    }

    private LogBrokerException Revoked() => new(
        ErrorCode.NotAssigned, $"group {ShownValue.Of(consumer.Options.GroupId)} has moved a partition whose records were being processed");
}

/// <summary>The offsets of all records that a consumer has returned to the application. An abort rewinds the consumer.</summary>
internal sealed class ReturnedOffsets(ConsumerCore consumer) : TransactionOffsets(consumer)
{
    public override void OnAborted()
    {
        Consumer.IsInTransaction = false;
        Consumer.Partitions.Rewind();
    }

    protected override IReadOnlyList<PendingCommit>? OffsetsToCommit()
    {
        Consumer.IsInTransaction = false;
        return Consumer.Partitions.TakeForTransaction();
    }
}
