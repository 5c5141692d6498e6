using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Chaos;

/// <summary>
/// Polls the group as an external client. Records committed offsets in the history, and checks that no partition is owned by two members or
/// targeted at two in one epoch. Also sends commits with stale member epochs, which must be rejected. Runs as one task; any thread may read
/// the counts.
/// </summary>
internal sealed class GroupWatch(StormScenario scenario)
{
    private const int ForgeEach = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(3);

    private readonly Dictionary<(int Epoch, TopicPartition Partition), string> _targets = [];
    private readonly Dictionary<string, int> _epochs = [];
    private readonly ConcurrentDictionary<string, int> _forged = [];
    private readonly HashSet<int> _coordinators = [];
    private volatile int _holders;
    private volatile int _coordinator;

    /// <summary>How many members have partitions.</summary>
    public int Holders => _holders;

    /// <summary>The coordinator's node; 0 while it is not known.</summary>
    public int Coordinator => _coordinator;

    /// <summary>How many nodes have coordinated.</summary>
    public int CoordinatorsCount => _coordinators.Count;

    /// <summary>Counts of the errors returned for commits with stale epochs.</summary>
    public IReadOnlyDictionary<string, int> Forged => _forged;

    public async Task RunAsync(CancellationToken stop)
    {
        await using var client = scenario.Load.NewClient("watch");
        for (int i = 0; !stop.IsCancellationRequested; i++)
        {
            try
            {
                await RequestAsync(client, stop);
                long sentNs = GroupHistory.NowNs;
                var described = await client.Groups.DescribeAsync(StormScenario.Group, stop);
                Look(described, sentNs);
                if (i % ForgeEach == 0)
                {
                    await ForgeAsync(described);
                }
            }
            catch (Exception e) when (e is LogBrokerException or RpcException)
            {
                // There is no coordinator at the moment, or the group does not exist yet.
            }
            catch (OperationCanceledException)
            {
                return;
            }

            await Wait.ForAsync(Pause, CancellationToken.None);
        }
    }

    /// <summary>Returns the committed offsets by partition and records them in the history.</summary>
    public async Task<IReadOnlyDictionary<int, long>> RequestAsync(LogBrokerClient client, CancellationToken cancellation)
    {
        long invokedNs = GroupHistory.NowNs;
        var committed = await client.Groups.GetCommittedAsync(StormScenario.Group, cancellation);
        long now = GroupHistory.NowNs;
        foreach (var offset in committed)
        {
            scenario.History.Add(
                new GroupEvent(now, 0, GroupEventKind.Queried, offset.Partition, offset.Offset) { InvokedNs = invokedNs });
        }

        return committed.ToDictionary(offset => offset.Partition, offset => offset.Offset);
    }

    private void Look(GroupDescription described, long sentNs)
    {
        _holders = described.Members.Count(member => member.Held.Count > 0);
        _coordinator = described.CoordinatorNodeId;
        _coordinators.Add(described.CoordinatorNodeId);
        foreach (var twice in described.Members.SelectMany(member => member.Held).GroupBy(p => p).Where(same => same.Count() > 1))
        {
            scenario.Load.AddProblem($"{twice.Key} is held by {twice.Count()} members in epoch {described.Epoch}");
        }

        foreach (var member in described.Members)
        {
            _epochs[member.MemberId] = Math.Max(member.Epoch, _epochs.GetValueOrDefault(member.MemberId));
            scenario.History.Add(new GroupEvent(sentNs, MemberArguments.NumberOf(member.ClientId), GroupEventKind.Heartbeat)
            {
                InvokedNs = sentNs - (long)member.Silence.TotalNanoseconds,
            });
            foreach (var partition in member.Target)
            {
                if (!_targets.TryAdd((described.AssignmentEpoch, partition), member.MemberId)
                    && _targets[(described.AssignmentEpoch, partition)] is var other && other != member.MemberId)
                {
                    scenario.Load.AddProblem(
                        $"{partition} is meant for {member.MemberId} and {other} in epoch {described.AssignmentEpoch}");
                }
            }
        }
    }

    // Commits with a stale epoch, as a zombie member would: it has left, or another member has the partition.
    private async Task ForgeAsync(GroupDescription described)
    {
        (string MemberId, int Epoch, int Partition)[] former =
        [
            .. _epochs.Where(m => m.Value > 0 && described.Members.All(member => member.MemberId != m.Key))
                .Select(m => (m.Key, m.Value, 0)),
            .. from member in described.Members
               from other in described.Members
               where member.Epoch > 1 && other.MemberId != member.MemberId && other.Held.Count > 0
               select (member.MemberId, member.Epoch - 1, other.Held[0].Partition),
        ];
        if (former.Length == 0)
        {
            return;
        }

        var (memberId, epoch, partition) = former[Random.Shared.Next(former.Length)];
        var request = new CommitOffsetsRequest { Group = StormScenario.Group, MemberId = memberId, MemberEpoch = epoch };
        request.Offsets.Add(new CommittedOffset { Topic = StormScenario.Topic, Partition = partition, Offset = 0, LeaderEpoch = -1 });
        try
        {
            await using var node = new NodeClient(scenario.Cluster.Network.ClientAddress(described.CoordinatorNodeId));
            var response = await node.CommitOffsetsAsync(request, CallTime);
            if (response.Offsets[0].Error is { Code: not 0 } error)
            {
                Count(error.Details.Select(d => d.Unpack<Google.Rpc.ErrorInfo>().Reason).FirstOrDefault("?"));
            }
            else
            {
                scenario.Load.AddProblem($"a commit of member {memberId} with its former epoch {epoch} was taken");
            }
        }
        catch (RpcException e)
        {
            Count(e.TryGetDetail<Google.Rpc.ErrorInfo>(out var info) ? info.Reason : $"{e.StatusCode}");
        }
    }

    private void Count(string reason) => _forged.AddOrUpdate(reason, 1, (_, count) => count + 1);
}
