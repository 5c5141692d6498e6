using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// Writes the cluster's defaults on the controller: the changes that operators request, and those that follow from the members'
/// configuration. docs/internals/defaults.md has the rules. Thread-safe.
/// </summary>
public sealed class DefaultsCommands(
    LocalNode self, LogEnvironment logs, IBrokerThreads threads, ClusterView cluster, Controller controller, ClusterFeatures features)
    : IDefaults
{
    private const int CheckTicks = 20;

    private long _ticks;
    private int _isSettling;
    private volatile MemberList? _settledFor;

    public EffectiveDefaults Current => cluster.Defaults;

    /// <summary>The explicit values of this node, which it reports with its registration.</summary>
    internal ImmutableSortedDictionary<string, string> Own => cluster.OwnDefaults.Explicit;

    /// <summary>True while the controller would record this node's report.</summary>
    internal bool IsReportDue => Current.Stored is { } stored
        ? !stored.HasReportOf(self.Id, Own)
        : cluster.Nodes.All(node => node.Supports(ClusterFeature.Defaults));

    public Task<Result<DefaultsPlan>> Change(DefaultsChange change, CancellationToken cancellation) =>
        controller.Run<DefaultsPlan>(cancellation, async () =>
        {
            Result<DefaultsPlan> plan = DefaultsChecks.Plan(change, cluster.Metadata.State, cluster.OwnDefaults, self.Settings.HasArchive);
            if (!plan.IsOk || plan.Value.After.Stored!.IsSameAs(plan.Value.Before.Stored ?? ClusterDefaults.Initial))
            {
                return plan;
            }

            cluster.PublishNodes();
            BrokerError? error = change.Set.Count > 0 ? features.Refusal(ClusterFeature.Defaults) : null;
            if (error is null && !change.ValidateOnly)
            {
                error = (change.Set.Count > 0 ? await features.CommitUnderLock(ClusterFeature.Defaults) : null)
                    ?? await controller.CommitAndHost(new MetadataRecord.DefaultsChanged(plan.Value.After.Stored));
            }

            return error is null ? plan : error;
        });

    /// <summary>Stores this node's report and a member's, and what follows. Call within <see cref="Controller.Run{T}"/>.</summary>
    internal Task<BrokerError?> Store(NodeRegistration? registration) =>
        DefaultsReports.Store(self, cluster.Metadata.State, registration, controller.CommitAndHost);

    /// <summary>Follows a change of the members, and repeats the report of a single node whose disk was full. Tick thread only.</summary>
    public void Tick()
    {
        if (++_ticks % CheckTicks == 0 && !ReferenceEquals(_settledFor, cluster.MemberList) && cluster.IsController && !logs.Space.IsFull
            && Interlocked.Exchange(ref _isSettling, 1) == 0)
        {
            threads.Start(Settle);
        }
    }

    private async Task Settle()
    {
        try
        {
            _ = await controller.Run<bool>(CancellationToken.None, async () =>
            {
                MemberList members = cluster.Metadata.State.Members;
                if (await Store(registration: null) is { } error)
                {
                    return error;
                }

                _settledFor = members;
                return true;
            });
        }
        finally
        {
            Volatile.Write(ref _isSettling, 0);
        }
    }
}
