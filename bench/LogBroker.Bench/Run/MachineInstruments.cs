using LogBroker.Bench.Machine;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Run;

/// <summary>The instruments of this machine.</summary>
internal sealed class MachineInstruments : IInstruments
{
    private const long DiskProbeBytes = 500_000_000;
    private static readonly TimeSpan FsyncProbeDuration = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan UsageInterval = TimeSpan.FromMilliseconds(200);

    public MachineInfo ReadMachine(string directory) => MachineReader.Read(directory);

    public Task<FsyncProbeResult> ProbeFsyncAsync(string directory, CancellationToken cancellationToken) =>
        Task.Run(() => FsyncProbe.Run(directory, FsyncProbeDuration), cancellationToken);

    public Task<DiskProbeResult> ProbeDiskAsync(string directory, CancellationToken cancellationToken) =>
        Task.Run(() => DiskProbe.Run(directory, DiskProbeBytes), cancellationToken);

    public DiskWrites? ReadDiskWrites(string directory) => DiskCounters.Read(directory);

    public IUsageSpan WatchUsage(IReadOnlyList<int> processIds) => new UsageSpan(new ProcessUsageSampler(processIds, UsageInterval));

    private sealed class UsageSpan(ProcessUsageSampler sampler) : IUsageSpan
    {
        public BrokerUsage Stop(long? bytesMoved) => sampler.Stop(bytesMoved);

        public void Dispose() => sampler.Dispose();
    }
}
