using LogBroker.Protocol.V1;

namespace LogBroker.Client;

public sealed partial class ClusterAdmin
{
    /// <summary>
    /// Makes one node read its replicas now, and repair the damage that it finds. The task completes when the pass is queued; follow it
    /// with <see cref="GetScrubAsync"/>. If a pass with the same topic has not finished yet, that pass is returned instead.
    /// </summary>
    /// <param name="server">The node, as <c>host:port</c>. It is called without retries; <see cref="ListNodesAsync"/> lists all.</param>
    /// <param name="topic">The topic; null for all, including internal ones.</param>
    /// <param name="cancellationToken">Ends the wait; the pass may still run.</param>
    public async Task<ScrubProgress> StartScrubAsync(string server, string? topic = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(server);
        if (topic is not null)
        {
            Check.Topic(topic);
        }

        var request = new StartScrubRequest { Topic = topic ?? "" };
        StartScrubResponse response = await QueryAsync(server, ClusterMethods.StartScrub, request, cancellationToken).ConfigureAwait(false);
        return Describe(response.Pass);
    }

    /// <summary>Returns the progress of a pass, or null if the node has restarted or many passes have finished since.</summary>
    /// <param name="server">The node that runs the pass, as <c>host:port</c>. It is called without retries.</param>
    /// <param name="passId">The id from <see cref="StartScrubAsync"/>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<ScrubProgress?> GetScrubAsync(string server, string passId, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(server);
        ArgumentException.ThrowIfNullOrEmpty(passId);
        var request = new GetScrubRequest { PassId = passId };
        GetScrubResponse response = await QueryAsync(server, ClusterMethods.GetScrub, request, cancellationToken).ConfigureAwait(false);
        return response.Pass is null ? null : Describe(response.Pass);
    }

    private static ScrubProgress Describe(ScrubPassInfo pass) => new(pass.NodeId, pass.PassId)
    {
        IsDone = pass.Done,
        TotalBytes = pass.TotalBytes,
        CheckedBytes = pass.CheckedBytes,
        CheckedReplicas = pass.CheckedReplicas,
        RepairedReplicas = pass.RepairedReplicas,
        DamagedReplicas = pass.DamagedReplicas,
        Damage = [.. pass.Damage.Select(Describe)],
    };

    private static ScrubState Describe(ScrubStatusInfo status) => new()
    {
        Period = TimeSpan.FromMilliseconds(status.PeriodMs),
        CycleAge = TimeSpan.FromMilliseconds(status.CycleAgeMs),
        DamagedReplicas = status.DamagedReplicas,
        Damage = [.. status.Damage.Select(Describe)],
    };

    private static ScrubDamage Describe(DamagedReplicaInfo replica) =>
        new(replica.Topic, replica.Partition, replica.Detail, replica.Quarantined);
}
