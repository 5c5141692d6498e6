using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using WireProducer = LogBroker.Protocol.V1.TransactionalProducer;

namespace LogBroker.Client;

/// <summary>A consumer's part in one transaction: its offsets are sent with it, and its position follows the outcome.</summary>
internal sealed class TransactionOffsets(ConsumerCore consumer, WireProducer producer)
{
    private PendingCommit[] _sent = [];

    /// <summary>True once a request may have added the group to the transaction.</summary>
    public bool HasSent { get; private set; }

    /// <exception cref="LogBrokerException">An offset was not stored.</exception>
    public async Task SendAsync(CancellationToken cancellation)
    {
        consumer.IsInTransaction = false;
        _sent = [.. consumer.Partitions.TakeForTransaction() ?? throw Revoked()];
        foreach (PendingCommit[] some in _sent.Chunk(CoordinatorCalls.OffsetsPerRequestMax))
        {
            CommitOffsetsResponse response = await consumer.Coordinator
                .CallAsync(GroupMethods.CommitOffsets, () => Request(some), TimeSpan.MaxValue, cancellation).ConfigureAwait(false);
            if (response.Offsets.FirstOrDefault(static o => o.Error is { Code: not 0 }) is { } failed)
            {
                throw CallErrors.ToException(failed.Error, new CallInfo(Topic: failed.Topic, Partition: failed.Partition));
            }
        }
    }

    public void OnCommitted() => Array.ForEach(_sent, commit => consumer.Partitions.SetCommitted(commit.Held, commit.Offset));

    public void OnAborted()
    {
        consumer.IsInTransaction = false;
        consumer.Partitions.Rewind();
    }

    private CommitOffsetsRequest Request(PendingCommit[] commits)
    {
        Membership? membership = consumer.Membership;
        int epoch = membership?.Epoch ?? 0;
        CommitOffsetsRequest request = consumer.Partitions.StillHeld(commits).Length == commits.Length
            ? consumer.Committer.Request(membership, epoch, commits)
            : throw Revoked();
        (request.Transaction, HasSent) = (producer, true);
        return request;
    }

    private LogBrokerException Revoked() => new(
        ErrorCode.NotAssigned, $"group {ShownValue.Of(consumer.Options.GroupId)} has moved a partition whose records were being processed");
}
