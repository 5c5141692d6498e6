using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;
using LogBroker.Server.Metrics;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>The methods of logbroker.v1.Cluster that report this node's samples and connections, filtered for the caller.</summary>
public sealed class SampleMethods(IBroker broker, NodeSampler sampler)
{
    private const int NamesMax = 1_000;

    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        table.Unary(ClusterMethods.ListLatestSamples, ListLatestSamples);
        table.Unary(ClusterMethods.GetSampleHistory, GetSampleHistory);
        table.Unary(ClusterMethods.ListConnections, ListConnections);
    }

    private static Func<SampleSubject, bool> VisibleTo(Caller caller) => subject => subject.Kind switch
    {
        SampleKind.Node => true,
        SampleKind.Topic => caller.MayDescribeTopic(subject.Topic),
        _ => caller.MayDescribeGroup(subject.Name) && caller.MayDescribeTopic(subject.Topic),
    };

    private static BrokerError? CheckMeasures(SampleKind kind, IList<SampleMeasure> requested, bool needsHistory)
    {
        SampleMeasure[] offered =
            [.. SampleMeasures.Of(kind).Where(measure => !needsHistory || SampleMeasures.SummaryOf(measure) != SampleSummary.NoHistory)];
        if (offered.Length == 0)
        {
            return RequestErrors.Invalid("kind", $"{(int)kind}", "must be a node, topic, group or queue");
        }

        if (requested.Intersect(offered).Count() == requested.Count)
        {
            return null;
        }

        return RequestErrors.Invalid(
            "measures", ShownValue.Of(string.Join(", ", requested.Take(offered.Length + 1))),
            $"may only have these, each once: {string.Join(", ", offered)}");
    }

    private Task<ListLatestSamplesResponse> ListLatestSamples(ListLatestSamplesRequest request, ServerCallContext context) =>
        Task.FromResult((CheckMeasures(request.Kind, request.Measures, needsHistory: false) ?? Admit(request.Kind, context)) is { } error
            ? context.Refuse<ListLatestSamplesResponse>(error)
            : sampler.Store.Latest(request, VisibleTo(context.Caller)));

    private Task<GetSampleHistoryResponse> GetSampleHistory(GetSampleHistoryRequest request, ServerCallContext context)
    {
        BrokerError? error = CheckMeasures(request.Kind, request.Measures, needsHistory: true)
            ?? RequestErrors.TooMany("names", request.Names.Count, NamesMax)
            ?? Admit(request.Kind, context);
        return Task.FromResult(error is null
            ? sampler.Store.History(request, VisibleTo(context.Caller))
            : context.Refuse<GetSampleHistoryResponse>(error));
    }

    private Task<ListConnectionsResponse> ListConnections(ListConnectionsRequest request, ServerCallContext context)
    {
        sampler.Start();
        Caller caller = context.Caller;
        bool isOfTopic = request.Topic.Length > 0;
        bool seesAll = caller.May(AccessOperation.Describe, AccessResource.Cluster, AccessRule.ClusterName);
        bool IsShown(string topic) =>
            (!isOfTopic || topic == request.Topic) && caller.MayDescribeTopic(topic) && broker.Topics.Find(topic) is not null;
        IEnumerable<ConnectionInfo> connections = sampler.Traffic.Clients
            .Where(client => seesAll || client.User == caller.Identity.User)
            .Select(client => client.Describe(IsShown))
            .Where(found => found.Topics.Count > 0 ? isOfTopic || request.IncludeClosed || !found.Closed : !isOfTopic && !found.Closed);
        return Task.FromResult(new ListConnectionsResponse { Connections = { connections }, OnlyOwn = !seesAll });
    }

    /// <summary>A node's totals include every topic. A broker inside another program starts sampling with the first call.</summary>
    private BrokerError? Admit(SampleKind kind, ServerCallContext context)
    {
        sampler.Start();
        return kind != SampleKind.Node ? null
            : context.Caller.CheckCluster(AccessOperation.Describe) ?? context.Caller.CheckAllTopics(broker.Topics);
    }
}
