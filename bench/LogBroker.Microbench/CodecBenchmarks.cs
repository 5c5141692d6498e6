using System.Globalization;
using System.Text;
using BenchmarkDotNet.Attributes;
using LogBroker.Protocol;

namespace LogBroker.Microbench;

/// <summary>One batch of 1,000 log lines in JSON: compressed by a producer, checked by the broker, and read by a consumer.</summary>
public class CodecBenchmarks : IDisposable
{
    private const int Records = 1000;

    private readonly RecordMemory _memory = new();
    private readonly List<byte[]> _values = [];
    private BatchBuilder _builder = null!;
    private byte[] _batch = [];

    [Params(CompressionCodec.None, CompressionCodec.Gzip, CompressionCodec.Snappy, CompressionCodec.Lz4, CompressionCodec.Zstd)]
    public CompressionCodec Codec { get; set; }

    [GlobalSetup]
    public void Setup()
    {
        var random = new Random(1);
        for (int i = 0; i < Records; i++)
        {
            string text = string.Create(CultureInfo.InvariantCulture, $$"""
                {"time":"2026-12-24T03:05:{{i / 20:00}}.{{random.Next(1000):000}}Z","level":"info","logger":"orders",
                "pod":"orders-6c9f7d5b8c-x2x7k","message":"order {{random.Next(1_000_000)}} of customer {{random.Next(9_000)}} was taken",
                "ms":{{random.NextDouble() * 100:0.000}}}
                """);
            _values.Add(Encoding.UTF8.GetBytes(text.ReplaceLineEndings("")));
        }

        _builder = new BatchBuilder(Limits.BatchBytesMax, Codec);
        _batch = Write().ToArray();
        Console.WriteLine($"// {Codec}: {_batch.Length} bytes");
    }

    [Benchmark]
    public int Build() => Write().Length;

    [Benchmark]
    public bool Validate() =>
        BatchValidator.Check(_batch, new(Limits.BatchBytesMax, TimestampType.CreateTime, 0, long.MaxValue), out _) is null;

    [Benchmark]
    public long Read()
    {
        long bytes = 0;
        RecordReader.TryOpen(_batch, InflationBounds.BytesMax, _memory, out RecordReader reader);
        while (reader.MoveNext())
        {
            bytes += reader.Current.Value!.Value.Length;
        }

        return bytes;
    }

    public void Dispose()
    {
        _builder.Dispose();
        _memory.Dispose();
        GC.SuppressFinalize(this);
    }

    private ReadOnlyMemory<byte> Write()
    {
        _builder.Reset();
        for (int i = 0; i < Records; i++)
        {
            _builder.TryAppend(1_700_000_000_000 + i, "key"u8, _values[i]);
        }

        return _builder.Finish(new ProducerId(1), 0, 0);
    }
}
