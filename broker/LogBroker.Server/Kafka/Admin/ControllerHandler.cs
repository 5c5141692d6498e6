using System.Buffers;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>An API that only the controller can answer. Clients may ask any node: what is asked of another one is passed on.</summary>
/// <typeparam name="TRequest">The request.</typeparam>
/// <typeparam name="TResponse">The answer.</typeparam>
internal abstract class ControllerHandler<TRequest, TResponse>(KafkaApi api, short versionMin, short versionMax, IBroker broker)
    : KafkaHandler<TRequest, TResponse>(api, versionMin, versionMax), IPassedRequestHandler
    where TRequest : IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    /// <summary>An election takes about a second; some clients give up sooner when they are refused.</summary>
    private const int ElectionLooks = 40;

    private static readonly TimeSpan ElectionLook = TimeSpan.FromMilliseconds(50);

    /// <summary>The broker.</summary>
    protected IBroker Broker => broker;

    /// <summary>For handlers that answer from what this node knows: why it must not, or null when it is the controller.</summary>
    protected BrokerError? NoController => broker.Controller == broker.NodeId
        ? broker.NotReady
        : new BrokerError(ErrorCode.NotLeader, $"node {broker.NodeId} is not the controller; try again");

    /// <summary>Has the controller carry a request out, wherever it is.</summary>
    public async ValueTask<TResponse> RunAsync(TRequest request, Caller caller, short version, CancellationToken cancellation)
    {
        for (int looks = 0; looks < ElectionLooks && broker.Controller == NodeId.None; looks++)
        {
            await Task.Delay(ElectionLook, cancellation);
        }

        NodeId controller = broker.Controller;
        if (controller == broker.NodeId || controller == NodeId.None)
        {
            return await CarryOutAsync(request, caller, null, version, cancellation);
        }

        Result<TResponse> answer = await PassedRequests.PassAsync<TRequest, TResponse>(
            broker, controller, Api, version, request, caller, cancellation);
        return answer.IsOk ? answer.Value : await CarryOutAsync(request, caller, answer.Error, version, cancellation);
    }

    /// <inheritdoc/>
    public Task<IKafkaMessage> CarryOutAsync(in ReadOnlySequence<byte> body, Caller caller, short version, CancellationToken cancellation)
    {
        var reader = new KafkaReader(body);
        return CarryOut(TRequest.Read(ref reader, version), caller, version, cancellation);
    }

    /// <inheritdoc/>
    protected sealed override async ValueTask<TResponse?> AnswerAsync(TRequest request, KafkaCall call) =>
        await RunAsync(request, call.Caller, call.Version, call.Ends);

    /// <summary>Carries a request out on this node.</summary>
    /// <param name="request">The request.</param>
    /// <param name="caller">Who asks, at this node or another.</param>
    /// <param name="refusal">Why nothing of it can be carried out, or null: then everything that it asks for is answered with this.</param>
    /// <param name="version">The version of both messages.</param>
    /// <param name="cancellation">Nobody waits any more.</param>
    protected abstract ValueTask<TResponse> CarryOutAsync(
        TRequest request, Caller caller, BrokerError? refusal, short version, CancellationToken cancellation);

    private async Task<IKafkaMessage> CarryOut(TRequest request, Caller caller, short version, CancellationToken cancellation) =>
        await CarryOutAsync(request, caller, null, version, cancellation);
}
