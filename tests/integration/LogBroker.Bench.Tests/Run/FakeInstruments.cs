using LogBroker.Bench.Results;
using LogBroker.Bench.Run;

namespace LogBroker.Bench.Tests.Run;

/// <summary>Instruments whose readings show how often they were called.</summary>
internal sealed class FakeInstruments : IInstruments
{
    public int FsyncProbes { get; private set; }

    public int DiskProbes { get; private set; }

    public MachineInfo ReadMachine(string directory) => new("cpu", 2, 1L << 30, "6.1", "ext4", ".NET 10");

    public Task<FsyncProbeResult> ProbeFsyncAsync(string directory, CancellationToken cancellationToken)
    {
        Assert.True(Directory.Exists(directory));
        return Task.FromResult(new FsyncProbeResult(++FsyncProbes, 200, 900));
    }

    public Task<DiskProbeResult> ProbeDiskAsync(string directory, CancellationToken cancellationToken)
    {
        DiskProbes++;
        return Task.FromResult(new DiskProbeResult(300));
    }

    public DiskWrites? ReadDiskWrites(string directory) => null;

    public IUsageSpan WatchUsage(IReadOnlyList<int> processIds) => new Span();

    private sealed class Span : IUsageSpan
    {
        public BrokerUsage Stop(long? bytesMoved) => new()
        {
            CpuSeconds = 1,
            CpuSecondsPerGigabyte = bytesMoved,
            CpuPercent = 50,
            RssBytesPeak = 2,
            RssAnonBytesPeak = 1,
            Seconds = 1,
        };

        public void Dispose()
        {
        }
    }
}
