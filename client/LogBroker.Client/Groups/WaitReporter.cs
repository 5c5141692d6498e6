using LogBroker.Protocol.V1;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client;

/// <summary>
/// Logs why a member gets no records, once for each cause. It describes the group only while the member lacks partitions, and less often
/// the longer that lasts.
/// </summary>
internal sealed class WaitReporter(ConsumerCore core, GroupSession membership)
{
    private const int TicksBetweenRequestsMax = 64;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(2);

    /// <summary>A separate instance, so that a failure here does not clear the coordinator that commits have cached.</summary>
    private readonly CoordinatorCalls _coordinator = new(core.Calls, core.Options.GroupId);
    private string _logged = "";

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        long ticks = 0;
        while (true)
        {
            await Task.Delay(Tick, core.Calls.Options.TimeProvider, stop).ConfigureAwait(false);
            if (!core.Calls.Log.IsEnabled(LogLevel.Warning) || !LacksPartitions())
            {
                ticks = 0;
                _logged = "";
            }
            else if (++ticks > 1 && (long.IsPow2(ticks) || ticks % TicksBetweenRequestsMax == 0))
            {
                await ReportAsync(stop).ConfigureAwait(false);
            }
        }
    }

    private bool LacksPartitions()
    {
        List<HeldPartition> held = core.Partitions.All;
        return membership.Epoch > 0 && (held.Count == 0 || core.Options.Topics.Except(held.Select(static h => h.Id.Topic)).Any());
    }

    private async Task ReportAsync(CancellationToken stop)
    {
        var request = new DescribeGroupRequest { Group = core.Options.GroupId };
        try
        {
            DescribeGroupResponse group = await _coordinator.ReadAsync(
                GroupMethods.DescribeGroup, () => request, core.Calls.Options.RequestTimeout, stop).ConfigureAwait(false);
            string reason = group.Members.FirstOrDefault(m => m.MemberId == membership.MemberId) is { } self
                ? new WaitReasons(group).Of(self)
                : "";
            if (reason.Length > 0 && reason != _logged)
            {
                LogLevel level = reason == WaitReasons.Standby ? LogLevel.Information : LogLevel.Warning;
                LogEvents.MemberWaits(core.Calls.Log, level, request.Group, reason);
            }

            _logged = reason;
        }
        catch (LogBrokerException)
        {
            // The membership reports outages and errors itself.
        }
    }
}
