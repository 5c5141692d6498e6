using System.Buffers;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Base class for APIs that only the controller serves. Clients may use any node: the others forward the request.</summary>
internal abstract class ControllerHandler<TRequest, TResponse>(KafkaApi api, short versionMin, short versionMax, IBroker broker)
    : KafkaHandler<TRequest, TResponse>(api, versionMin, versionMax), IForwardedRequestHandler
    where TRequest : IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage<TResponse>
{
    /// <summary>Limits the wait for a controller. An election takes about a second, and some clients stop retrying sooner.</summary>
    private const int ElectionPolls = 40;

    private static readonly TimeSpan ElectionPollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The broker.</summary>
    protected IBroker Broker => broker;

    /// <summary>For handlers that respond from local metadata: the error to return, or null if this node is the ready controller.</summary>
    protected BrokerError? NoController => broker.Controller == broker.NodeId
        ? broker.NotReady
        : new BrokerError(ErrorCode.NotLeader, $"node {broker.NodeId} is not the controller; try again");

    /// <summary>Executes a request on the controller, forwarding it if necessary.</summary>
    public async ValueTask<TResponse> RunAsync(TRequest request, Caller caller, short version, CancellationToken cancellation)
    {
        for (int polls = 0; polls < ElectionPolls && broker.Controller == NodeId.None; polls++)
        {
            await Task.Delay(ElectionPollInterval, cancellation);
        }

        NodeId controller = broker.Controller;
        if (controller == broker.NodeId || controller == NodeId.None)
        {
            return await ExecuteAsync(request, caller, null, version, cancellation);
        }

        Result<TResponse> response = await ForwardedRequests.ForwardAsync<TRequest, TResponse>(
            broker, controller, Api, version, request, caller, cancellation);
        return response.IsOk ? response.Value : await ExecuteAsync(request, caller, response.Error, version, cancellation);
    }

    public Task<IKafkaMessage> ExecuteAsync(in ReadOnlySequence<byte> body, Caller caller, short version, CancellationToken cancellation)
    {
        var reader = new KafkaReader(body);
        return ExecuteLocallyAsync(TRequest.Read(ref reader, version), caller, version, cancellation);
    }

    protected override async ValueTask<TResponse?> RespondAsync(TRequest request, KafkaCall call) =>
        await RunAsync(request, call.Caller, call.Version, call.Aborted);

    /// <summary>Executes a request on this node.</summary>
    /// <param name="request">The request.</param>
    /// <param name="caller">The caller, connected to this node or to the one that forwarded the request.</param>
    /// <param name="forwardError">
    /// The error of a failed forward to the controller, or null. If set, nothing is executed and every item of the request gets it.
    /// </param>
    /// <param name="version">The version of both messages.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    protected abstract ValueTask<TResponse> ExecuteAsync(
        TRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation);

    private async Task<IKafkaMessage> ExecuteLocallyAsync(TRequest request, Caller caller, short version, CancellationToken cancellation) =>
        await ExecuteAsync(request, caller, null, version, cancellation);
}
