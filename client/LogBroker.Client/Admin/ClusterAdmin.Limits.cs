using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

public sealed partial class ClusterAdmin
{
    /// <summary>Lists the prefixes of topic names that have limits, with their use, in order of prefix.</summary>
    public async Task<IReadOnlyList<PrefixUsageDescription>> ListLimitsAsync(CancellationToken cancellationToken = default)
    {
        (ListLimitsResponse response, _) = await _calls
            .CallAsync(ClusterMethods.ListLimits, new ListLimitsRequest(), ControllerRules(isChange: false), cancellationToken)
            .ConfigureAwait(false);
        return
        [
            .. response.Prefixes.Select(usage => new PrefixUsageDescription(
                PrefixLimits.FromMessage(usage.Limits), usage.Topics, usage.Partitions, usage.Bytes, usage.FewestReplicas,
                usage.MemoryTopics)),
        ];
    }

    /// <summary>Replaces all limits of a prefix. Existing topics stay as they are, even if they break a limit. Safe to retry.</summary>
    /// <param name="limits">The prefix and its limits.</param>
    /// <param name="validateOnly">True to check the request and change nothing.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task SetLimitsAsync(PrefixLimits limits, bool validateOnly = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(limits);
        var request = new SetLimitsRequest { Limits = limits.ToMessage(), ValidateOnly = validateOnly };
        return _calls.CallAsync(ClusterMethods.SetLimits, request, ControllerRules(isChange: !validateOnly), cancellationToken);
    }

    /// <summary>Removes all limits of a prefix, if it has any. Safe to retry.</summary>
    public Task DeleteLimitsAsync(string prefix, CancellationToken cancellationToken = default) =>
        SetLimitsAsync(new PrefixLimits(prefix), validateOnly: false, cancellationToken);
}

/// <summary>The limits of a prefix of topic names, and what its topics use.</summary>
/// <param name="Limits">The prefix and its limits.</param>
/// <param name="Topics">The number of its topics.</param>
/// <param name="Partitions">Their partitions.</param>
/// <param name="Bytes">Their size. Each partition counts once, without what only the archive has.</param>
/// <param name="FewestReplicas">The fewest replicas that a partition has; 0 without partitions.</param>
/// <param name="MemoryTopics">The topics with <c>durability=memory</c>.</param>
public sealed record PrefixUsageDescription(
    PrefixLimits Limits, int Topics, int Partitions, long Bytes, int FewestReplicas, int MemoryTopics);
