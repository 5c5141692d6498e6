using LogBroker.Bench.Machine;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.LogBroker;

namespace LogBroker.Bench.Queues;

/// <summary>Reads what a local broker uses, from its metrics page and from /proc.</summary>
internal sealed class BrokerProbe(string httpAddress, int processId)
{
    private const string QueueMemory = "logbroker_queue_memory_bytes";

    public double AnonymousMegabytes => ProcFiles.StatusBytes(File.ReadAllText($"/proc/{processId}/status"), "RssAnon")!.Value / 1e6;

    public long BytesWritten => ProcFiles.IoBytes(File.ReadAllText($"/proc/{processId}/io"), "write_bytes")!.Value;

    public double CpuSeconds => ProcessCpu.Seconds(processId)!.Value;

    public async Task<double> QueueMegabytesAsync(CancellationToken cancellation)
    {
        using var http = new HttpClient();
        string page = await http.GetStringAsync(new Uri($"http://{httpAddress}/metrics"), cancellation);
        return MetricsText.Read(page, QueueMemory) / 1e6 ?? throw new BenchException($"{httpAddress} has no metric {QueueMemory}");
    }
}
