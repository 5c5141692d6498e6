using LogBroker.Client;
using LogBroker.Mirror.Batches;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Comparing;

/// <summary>Reads a range of the target.</summary>
internal sealed class TargetScan(LogBrokerClient target, TopicPartition partition, long from, long until)
    : BatchScan("target", from, until)
{
    protected override async Task<(ReadOnlyMemory<byte> Batches, long Next)> FetchAsync(long offset, CancellationToken ct)
    {
        try
        {
            FetchedBatches fetched = await target.Mirrors.FetchAsync(partition, offset, FetchBytes, ct);
            return (fetched.Batches, TargetLog.NextOffsetOf(fetched, partition, offset));
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.OffsetOutOfRange)
        {
            long start = await TargetLog.GetOffsetAsync(target, partition, Position.Start, ct);
            if (start <= offset)
            {
                throw;
            }

            return (default, start);
        }
    }
}
