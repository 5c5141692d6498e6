using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Queues.SettleAction;
using static LogBroker.Simulator.Tests.QueueScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Workers that take a few jobs at a time from large batches.</summary>
public sealed class LargeBatchTests : IDisposable
{
    private const int JobBytes = 1_000;

    private readonly QueueScript _script = new();

    private SimDisk Disk => _script.LeaderOf(Jobs).Disk;

    public void Dispose() => _script.Dispose();

    /// <summary>A released job lies in an earlier batch than the next new one, so the deliveries alternate between batches.</summary>
    [Fact]
    public void ADeliveryOfOneJobReadsLittleOfItsBatch()
    {
        _script.Produce(400, bytes: JobBytes);
        _script.Produce(400, bytes: JobBytes);
        ScriptedWorker worker = _script.Worker("a");
        long[] held = worker.Fetch(20);
        worker.Settle(Accept, worker.Fetch(380));
        worker.Settle(Accept, worker.Fetch(1));

        long bytesRead = 0;
        Disk.WasRead = (path, bytes) => bytesRead += IsSegmentOfJobs(path) ? bytes : 0;
        foreach (long retried in held)
        {
            worker.Settle(Release, retried);
            AcceptOne(worker, retried);
            AcceptOne(worker, 401 + retried);
        }

        Assert.InRange(bytesRead / (2 * held.Length), JobBytes, 100 * JobBytes);
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Lz4)]
    public void DeliveriesOfAnySizeHaveTheirOwnRecords(CompressionCodec codec)
    {
        _script.Produce(300, bytes: JobBytes, codec: codec);
        _script.Produce(300, bytes: JobBytes, codec: codec);
        ScriptedWorker worker = _script.Worker("a");
        var delivered = new List<long>();
        for (int records = 1; worker.Fetch(records) is [_, ..] offsets; records++)
        {
            Assert.Equal(offsets.Select(offset => $"{offset}"), worker.Records.Select(ValueOf));
            worker.Settle(Accept, offsets);
            delivered.AddRange(offsets);
        }

        Assert.Equal(Range(0, 600), delivered);
    }

    [Fact]
    public void AJobThatIsDamagedAfterItsBatchWasVerifiedIsNotDelivered()
    {
        _script.Produce(400, bytes: JobBytes);
        ScriptedWorker worker = _script.Worker("a");
        AcceptOne(worker, 0);
        _script.Cluster.Checks.Exempt(_script.LeaderOf(Jobs).Id);
        _script.LeaderOf(Jobs).IsDamaged = true;
        Disk.Corrupt(Disk.AllFiles.Single(IsSegmentOfJobs), bytes => bytes[3 * JobBytes / 2] ^= 1);

        QueueDelivery delivery = _script.Await(worker.Send(null, ScriptedWorker.FetchOf(1)).Fetched).Single();
        Assert.Equal((ErrorCode.PartitionQuarantined, 0), (delivery.Error?.Code, delivery.Batches.Length));
    }

    private static bool IsSegmentOfJobs(string path) =>
        path.Contains("/jobs~", StringComparison.Ordinal) && Path.GetExtension(path) == ".log";

    private static string ValueOf(LogRecord job) => Encoding.UTF8.GetString(job.Value!.Value.Span).TrimEnd();

    private static void AcceptOne(ScriptedWorker worker, long offset)
    {
        Assert.Equal([offset], worker.Fetch(1));
        Assert.Equal($"{offset}", ValueOf(Assert.Single(worker.Records)));
        worker.Settle(Accept, offset);
    }
}
