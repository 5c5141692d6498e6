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

    private static bool MaySee(Caller caller, SampleSubject subject) => subject.Kind switch
    {
        SampleKind.Node => true,
        SampleKind.Topic => caller.MayDescribeTopic(subject.Topic),
        _ => caller.MayDescribeGroup(subject.Name) && caller.MayDescribeTopic(subject.Topic),
    };

    private static bool HasHistory(SampleMeasure measure) => SampleMeasures.SummaryOf(measure) != SampleSummary.NoHistory;

    private static BrokerError? CheckMeasures(SampleKind kind, IList<SampleMeasure> requested, SampleMeasure[] offered)
    {
        if (offered.Length == 0)
        {
            return RequestErrors.Invalid("kind", $"{(int)kind}", "must be a node, topic, group or queue");
        }

        bool areOfferedAndDistinct = requested.Intersect(offered).Count() == requested.Count;
        if (areOfferedAndDistinct)
        {
            return null;
        }

        // The list may be huge. One measure more than is offered always includes a wrong one.
        string shown = string.Join(", ", requested.Take(offered.Length + 1));
        return RequestErrors.Invalid("measures", ShownValue.Of(shown), $"may only have these, each once: {string.Join(", ", offered)}");
    }

    /// <summary>Takes a connection that is described with only the topics that the caller requested and may see.</summary>
    private static bool IsListed(ConnectionInfo connection, ListConnectionsRequest request)
    {
        bool hasTraffic = connection.Topics.Count > 0;
        if (request.Topic.Length > 0)
        {
            return hasTraffic;
        }

        return !connection.Closed || (request.IncludeClosed && hasTraffic);
    }

    private Task<ListLatestSamplesResponse> ListLatestSamples(ListLatestSamplesRequest request, ServerCallContext context)
    {
        Caller caller = context.Caller;
        SampleMeasure[] offered = [.. SampleMeasures.Of(request.Kind)];
        BrokerError? error = CheckMeasures(request.Kind, request.Measures, offered) ?? StartAndAuthorize(request.Kind, caller);
        if (error is not null)
        {
            return Task.FromResult(context.Refuse<ListLatestSamplesResponse>(error));
        }

        return Task.FromResult(sampler.Store.Latest(request, subject => MaySee(caller, subject)));
    }

    private Task<GetSampleHistoryResponse> GetSampleHistory(GetSampleHistoryRequest request, ServerCallContext context)
    {
        Caller caller = context.Caller;
        SampleMeasure[] offered = [.. SampleMeasures.Of(request.Kind).Where(HasHistory)];
        BrokerError? error = CheckMeasures(request.Kind, request.Measures, offered)
            ?? RequestErrors.TooMany("names", request.Names.Count, NamesMax)
            ?? StartAndAuthorize(request.Kind, caller);
        if (error is not null)
        {
            return Task.FromResult(context.Refuse<GetSampleHistoryResponse>(error));
        }

        return Task.FromResult(sampler.Store.History(request, subject => MaySee(caller, subject)));
    }

    private Task<ListConnectionsResponse> ListConnections(ListConnectionsRequest request, ServerCallContext context)
    {
        sampler.Start();
        Caller caller = context.Caller;
        bool seesAllUsers = caller.May(AccessOperation.Describe, AccessResource.Cluster, AccessRule.ClusterName);

        bool IsTopicShown(string topic)
        {
            bool isRequested = request.Topic.Length == 0 || topic == request.Topic;
            return isRequested && caller.MayDescribeTopic(topic) && broker.Topics.Find(topic) is not null;
        }

        IEnumerable<ConnectionInfo> connections = sampler.Traffic.Clients
            .Where(client => seesAllUsers || client.User == caller.Identity.User)
            .Select(client => client.Describe(IsTopicShown))
            .Where(connection => IsListed(connection, request));
        return Task.FromResult(new ListConnectionsResponse { Connections = { connections }, OnlyOwn = !seesAllUsers });
    }

    /// <summary>Starts sampling, which a broker inside another program does only on demand, and checks the caller's permission.</summary>
    private BrokerError? StartAndAuthorize(SampleKind kind, Caller caller)
    {
        sampler.Start();
        if (kind != SampleKind.Node)
        {
            return null; // the response is filtered instead
        }

        // A node's totals include every topic.
        return caller.CheckCluster(AccessOperation.Describe) ?? caller.CheckAllTopics(broker.Topics);
    }
}
