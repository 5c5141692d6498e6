using BenchmarkDotNet.Attributes;
using LogBroker.Client;

namespace LogBroker.Microbench;

/// <summary>
/// Records of 100 and of 1,000 bytes through the SDK to a broker in a process of its own, and back. The operation is one record: the
/// Allocated column is what it costs the client; what it costs the broker is printed after each run.
/// </summary>
public class SdkBenchmarks
{
    private const int Records = 50_000;
    private const string Topic = "bench";

    private readonly BrokerProcess _broker = new();
    private LogBrokerClient? _client;
    private Producer? _producer;
    private byte[] _value = [];
    private long _brokerBytesBefore;
    private long _records;

    [Params(100, 1_000)]
    public int ValueBytes { get; set; }

    [GlobalSetup]
    public async Task Setup()
    {
        _value = new byte[ValueBytes];
        new Random(1).NextBytes(_value);
        _client = new LogBrokerClient(_broker.Address);
        await _client.Topics.EnsureAsync(Topic, topic => topic.Config["durability"] = "memory");
        _producer = _client.CreateProducer();
        await Produce();
        await Read();
        _records = 0;
        _brokerBytesBefore = _broker.AllocatedBytes();
    }

    [Benchmark(OperationsPerInvoke = Records)]
    public async Task Produce()
    {
        for (int i = 0; i < Records; i++)
        {
            await _producer!.EnqueueAsync(Topic, new ProducerRecord(_value));
        }

        await _producer!.FlushAsync();
        _records += Records;
    }

    [Benchmark(OperationsPerInvoke = Records)]
    public async Task<long> Read()
    {
        long bytes = 0;
        var options = new ReadOptions { ReuseBuffers = true };
        await foreach (ConsumedRecord record in _client!.ReadAsync(Topic, Position.Start, Position.AfterStart(Records), options: options))
        {
            bytes += record.Value!.Value.Length;
        }

        _records += Records;
        return bytes;
    }

    [GlobalCleanup]
    public async Task Cleanup()
    {
        double perRecord = (_broker.AllocatedBytes() - _brokerBytesBefore) / (double)_records;
        Console.WriteLine($"// The broker allocated {perRecord:F1} bytes per record, batches and connections included");
        await _producer!.DisposeAsync();
        await _client!.DisposeAsync();
        _broker.Dispose();
    }
}
