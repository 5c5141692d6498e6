using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// A producer that keeps its epoch aborts a transaction, and commits its next one in the same partition. If the log loses the abort marker
/// in between, that commit must not cover the aborted record. Not thread-safe.
/// </summary>
internal sealed class ForgottenAbort(Clients clients, TopicPartition partition, WithdrawnRecords withdrawn)
{
    private const int TimeoutMs = 40_000;

    private RecordId[] _written = [];

    public TransactionalClient Producer { get; } = new(clients, $"aborts-in-{partition.Topic}", TransactionProtocol.Version1, TimeoutMs);

    /// <summary>Opens the transaction, and returns the offset of its record.</summary>
    public async Task<Offset> Write()
    {
        Require(await Producer.Init() ?? await Producer.Add(partition));
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Invariant.Require(builder.TryAppend(1_000, "aborted"u8, Encoding.UTF8.GetBytes($"aborted by {Producer.Identity}")));
        byte[] batch = builder.Finish(Producer.Identity.Id, Producer.Identity.Epoch, 0).ToArray();
        Result<Offset> offset = await Producer.WriteAt(partition, batch);
        Require(offset.Error);
        _written = RecordId.AllAt(offset.Value, batch);
        return offset.Value;
    }

    /// <summary>The producer may have been fenced, which aborts the transaction too.</summary>
    public async Task Abort()
    {
        await Producer.End(commits: false);
        withdrawn.OnAborted(partition, _written);
    }

    public Task<BrokerError?> BeginNext() => Producer.Add(partition);

    public Task<BrokerError?> CommitNext() => Producer.End(commits: true);

    private void Require(BrokerError? error)
    {
        if (error is not null)
        {
            throw new SimViolation("ProducersGoOn", $"a transaction cannot write to {partition}: {error}");
        }
    }
}
