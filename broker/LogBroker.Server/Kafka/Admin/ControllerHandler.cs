using System.Buffers;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>Base class for APIs that only the controller serves. Clients may use any node: the others forward the request.</summary>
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

    /// <summary>For handlers that respond from local metadata: the error to return, or null if this node is the ready controller.</summary>
    protected BrokerError? NoController => broker.Controller == broker.NodeId
        ? broker.NotReady
        : new BrokerError(ErrorCode.NotLeader, $"node {broker.NodeId} is not the controller; try again");

    /// <summary>Executes a request on the controller, forwarding it if necessary.</summary>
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

    /// <summary>Executes a request on this node.</summary>
    /// <param name="request">The request.</param>
    /// <param name="caller">The caller, connected to this node or to the one that forwarded the request.</param>
    /// <param name="refusal">If not null, nothing is executed and every item of the request gets this error.</param>
    /// <param name="version">The version of both messages.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    protected abstract ValueTask<TResponse> CarryOutAsync(
        TRequest request, Caller caller, BrokerError? refusal, short version, CancellationToken cancellation);

    private async Task<IKafkaMessage> CarryOut(TRequest request, Caller caller, short version, CancellationToken cancellation) =>
        await CarryOutAsync(request, caller, null, version, cancellation);
}
