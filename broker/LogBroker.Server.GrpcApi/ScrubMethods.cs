using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Hosting;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>The scrub methods of logbroker.v1.Cluster. Damage in a topic that the caller may not see is only counted.</summary>
internal sealed class ScrubMethods(IBroker broker)
{
    private const int StatusDamageMax = 10;
    private const int PassDamageMax = 100;

    public static ScrubStatusInfo ToInfo(ScrubStatus status, Caller caller) => new()
    {
        PeriodMs = status.PeriodMs,
        CycleAgeMs = status.CycleAgeMs,
        DamagedReplicas = status.Damage.Count,
        Damage = { Visible(status.Damage, caller).Take(StatusDamageMax) },
    };

    public void AddTo(ServiceTable table)
    {
        table.Unary(ClusterMethods.StartScrub, Start);
        table.Unary(ClusterMethods.GetScrub, Get);
    }

    /// <summary>Replicas that still serve come first, because no other call lists them.</summary>
    private static IEnumerable<DamagedReplicaInfo> Visible(IReadOnlyList<DamagedReplica> damage, Caller caller) => damage
        .Where(replica => caller.MayList(replica.Partition.Topic))
        .OrderBy(replica => replica.IsQuarantined)
        .Select(replica => new DamagedReplicaInfo
        {
            Topic = replica.Partition.Topic,
            Partition = replica.Partition.Partition,
            Detail = replica.Detail,
            Quarantined = replica.IsQuarantined,
        });

    private Task<StartScrubResponse> Start(StartScrubRequest request, ServerCallContext context)
    {
        string? topic = request.Topic.Length > 0 ? request.Topic : null;
        if (topic is not null && TopicName.Check(topic) is { } invalid)
        {
            return Task.FromResult(context.Refuse<StartScrubResponse>(invalid));
        }

        Result<ScrubPass> pass = broker.Scrubber.StartPass(topic);
        if (!pass.IsOk)
        {
            return Task.FromResult(context.Refuse<StartScrubResponse>(pass.Error));
        }

        context.Caller.AuditChange(topic is null ? "requested a scrub of all topics" : $"requested a scrub of topic {topic}");
        return Task.FromResult(new StartScrubResponse { Pass = ToInfo(pass.Value, context.Caller) });
    }

    private Task<GetScrubResponse> Get(GetScrubRequest request, ServerCallContext context)
    {
        if (!Guid.TryParseExact(request.PassId, "N", out Guid id))
        {
            return Task.FromResult(context.Refuse<GetScrubResponse>(
                RequestErrors.Invalid(
                    "pass_id", ShownValue.Of(request.PassId), "is not 32 hex digits: send the id that StartScrub returned")));
        }

        ScrubPass? pass = broker.Scrubber.FindPass(id);
        return Task.FromResult(new GetScrubResponse { Pass = pass is null ? null : ToInfo(pass, context.Caller) });
    }

    private ScrubPassInfo ToInfo(ScrubPass pass, Caller caller) => new()
    {
        NodeId = broker.NodeId.Value,
        PassId = pass.Id.ToString("N"),
        Done = pass.IsDone,
        TotalBytes = pass.TotalBytes,
        CheckedBytes = pass.CheckedBytes,
        CheckedReplicas = pass.CheckedReplicas,
        RepairedReplicas = pass.RepairedReplicas,
        DamagedReplicas = pass.Damage.Count,
        Damage = { Visible(pass.Damage, caller).Take(PassDamageMax) },
    };
}
