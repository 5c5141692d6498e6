using System.Buffers;
using BenchmarkDotNet.Attributes;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Microbench;

/// <summary>
/// The same produce stream to a broker of its own, by the SDK's client of gRPC and by the package Grpc.Net.Client with codecs that copy as
/// little as it allows. The operation is one batch; a full window of them is in flight.
/// </summary>
public class ClientStreamBenchmarks
{
    private const int Batches = 5_000;
    private const int Window = 64;
    private const string Topic = "bench";

    private static readonly Method<BatchOut, ProduceResponse> PackageMethod = new(
        MethodType.DuplexStreaming,
        ProducerReflection.Descriptor.Services[0].FullName,
        "Produce",
        new Marshaller<BatchOut>(Write, static _ => throw new NotSupportedException("a client does not read requests")),
        new Marshaller<ProduceResponse>(
            static (_, _) => throw new NotSupportedException("a client does not write responses"),
            static context => ProduceResponse.Parser.ParseFrom(context.PayloadAsReadOnlySequence())));

    private readonly SemaphoreSlim _window = new(Window);
    private BrokerProcess? _broker;
    private byte[] _batch = [];
    private Rpc.GrpcChannel? _own;
    private Rpc.AsyncDuplexStreamingCall<ProduceSend, ProduceReply>? _ownStream;
    private GrpcChannel? _package;
    private AsyncDuplexStreamingCall<BatchOut, ProduceResponse>? _packageStream;

    [Params(100, 16_384, 65_536)]
    public int ValueBytes { get; set; }

    [GlobalSetup]
    public async Task Setup()
    {
        _broker = new BrokerProcess();
        await using (var client = new LogBrokerClient(_broker.Address))
        {
            await client.Topics.EnsureAsync(Topic, topic => topic.Config["durability"] = "memory");
        }

        byte[] value = new byte[ValueBytes];
        new Random(1).NextBytes(value);
        using (var builder = new BatchBuilder(Limits.BatchBytesMax))
        {
            builder.TryAppend(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default, value);
            _batch = builder.Finish().ToArray();
        }

        var open = new ProduceRequest { Open = new ProduceOpen { ClientId = "bench" } };
        _own = Rpc.GrpcChannel.ForAddress($"http://{_broker.Address}");
        _ownStream = _own.Duplex(ProduceStreamMethod.Produce);
        await _ownStream.RequestStream.WriteAsync(new ProduceSend(open, default, default));
        await _ownStream.ResponseStream.MoveNext();
        _ = ReadOwnAsync();

        _package = GrpcChannel.ForAddress($"http://{_broker.Address}");
        _packageStream = _package.CreateCallInvoker().AsyncDuplexStreamingCall(PackageMethod, null, default);
        await _packageStream.RequestStream.WriteAsync(new BatchOut(open, default, default));
        await _packageStream.ResponseStream.MoveNext();
        _ = ReadPackageAsync();
    }

    [Benchmark(Baseline = true, OperationsPerInvoke = Batches)]
    public async Task Own()
    {
        for (int i = 0; i < Batches; i++)
        {
            if (!_window.Wait(0))
            {
                await _ownStream!.RequestStream.FlushAsync();
                await _window.WaitAsync();
            }

            await _ownStream!.RequestStream.WriteAsync(new ProduceSend(null, Head(i), _batch), Rpc.WriteHint.Buffer);
        }

        await _ownStream!.RequestStream.FlushAsync();
        await AnsweredAsync();
    }

    [Benchmark(OperationsPerInvoke = Batches)]
    public async Task Package()
    {
        for (int i = 0; i < Batches; i++)
        {
            await _window.WaitAsync();
            await _packageStream!.RequestStream.WriteAsync(new BatchOut(null, Head(i), _batch));
        }

        await AnsweredAsync();
    }

    [GlobalCleanup]
    public void Cleanup()
    {
        _ownStream!.Dispose();
        _own!.Dispose();
        _packageStream!.Dispose();
        _package!.Dispose();
        _broker!.Dispose();
    }

    private static ProduceHead Head(int id) => new((ulong)id, Topic, 0, RequiredAcks.Quorum, 30_000, 0);

    private static void Write(BatchOut message, SerializationContext context)
    {
        if (message.Control is { } control)
        {
            context.SetPayloadLength(control.CalculateSize());
            control.WriteTo(context.GetBufferWriter());
        }
        else
        {
            context.SetPayloadLength(ProduceCodec.SizeOf(message.Head, message.Records.Length));
            IBufferWriter<byte> output = context.GetBufferWriter();
            int headBytes = ProduceCodec.HeadBytes(message.Head, message.Records.Length);
            ProduceCodec.WriteHead(message.Head, message.Records.Length, output.GetSpan(headBytes)[..headBytes]);
            output.Advance(headBytes);
            output.Write(message.Records.Span);
        }

        context.Complete();
    }

    private async Task AnsweredAsync()
    {
        for (int i = 0; i < Window; i++)
        {
            await _window.WaitAsync();
        }

        _window.Release(Window);
    }

    private async Task ReadOwnAsync()
    {
        while (await _ownStream!.ResponseStream.MoveNext())
        {
            Count(_ownStream.ResponseStream.Current.Control is null);
        }
    }

    private async Task ReadPackageAsync()
    {
        while (await _packageStream!.ResponseStream.MoveNext(default))
        {
            Count(_packageStream.ResponseStream.Current.Ack is not null);
        }
    }

    private void Count(bool isAck)
    {
        if (isAck)
        {
            _window.Release();
        }
    }

    private sealed record BatchOut(ProduceRequest? Control, ProduceHead Head, ReadOnlyMemory<byte> Records);
}
