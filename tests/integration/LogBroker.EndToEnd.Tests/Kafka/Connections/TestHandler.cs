using System.Buffers;
using LogBroker.Kafka;
using LogBroker.Server.Kafka;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Handles Heartbeat with a test's callback. Heartbeat is the simplest request that can carry an arbitrary string.</summary>
internal sealed class TestHandler(Func<HeartbeatRequest, KafkaCall, Task<IKafkaMessage?>> response) : IKafkaHandler
{
    private readonly List<string> _begun = [];

    public KafkaApi Api => KafkaApi.Heartbeat;

    public short VersionMin => 0;

    public short VersionMax => 4;

    /// <summary>The group ids of the requests in the order in which they began.</summary>
    public IReadOnlyList<string> Begun
    {
        get
        {
            lock (_begun)
            {
                return [.. _begun];
            }
        }
    }

    public async ValueTask<IKafkaMessage?> RespondAsync(ReadOnlySequence<byte> body, KafkaCall call)
    {
        var reader = new KafkaReader(body, call.Client.Names);
        HeartbeatRequest request = HeartbeatRequest.Read(ref reader, call.Version);
        lock (_begun)
        {
            _begun.Add(request.GroupId);
        }

        return await response(request, call);
    }

    public ValueTask<IKafkaMessage?> HandleAsync(in ReadOnlySequence<byte> body, KafkaCall call) => RespondAsync(body, call);
}

/// <summary>Takes Produce requests and gives their records to the test.</summary>
internal sealed class TestProduceHandler(Func<ProduceRequest, KafkaCall, Task<IKafkaMessage?>> response) : IKafkaHandler
{
    public KafkaApi Api => KafkaApi.Produce;

    public short VersionMin => 3;

    public short VersionMax => 9;

    public ValueTask<IKafkaMessage?> HandleAsync(in ReadOnlySequence<byte> body, KafkaCall call)
    {
        var reader = new KafkaReader(body, call.Client.Names);
        return new ValueTask<IKafkaMessage?>(response(ProduceRequest.Read(ref reader, call.Version), call));
    }
}

/// <summary>Handles every Fetch with a response that the test builds.</summary>
internal sealed class TestFetchHandler(Func<FetchRequest, KafkaCall, FetchResponse> response) : IKafkaHandler
{
    public KafkaApi Api => KafkaApi.Fetch;

    public short VersionMin => 4;

    public short VersionMax => 11;

    public ValueTask<IKafkaMessage?> HandleAsync(in ReadOnlySequence<byte> body, KafkaCall call)
    {
        var reader = new KafkaReader(body, call.Client.Names);
        return new ValueTask<IKafkaMessage?>(response(FetchRequest.Read(ref reader, call.Version), call));
    }
}
