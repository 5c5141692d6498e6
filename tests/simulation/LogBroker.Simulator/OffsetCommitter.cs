using System.Globalization;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Commits offsets for a group with an increasing number in the metadata, sometimes resets them, and reads them back. A read must not
/// return less than was acknowledged before it, or a commit that was never sent, and may be empty only after a reset. One call at a time.
/// Not thread-safe.
/// </summary>
internal sealed class OffsetCommitter(Clients clients, string group, TopicPartition partition)
{
    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private NodeId _to = clients.Any();
    private long _begun;
    private long _reset; // number of the last reset that was begun
    private long _acknowledged;
    private bool _isEnding;

    /// <summary>True when the final read after <see cref="End"/> has completed.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Acknowledged commits.</summary>
    public long Acknowledged => _acknowledged;

    public string Condition => $"group {group} has {_begun} commits begun, {_acknowledged} answered, and asks node {_to} for the last one";

    public void Begin() => Later();

    /// <summary>Stops committing and only reads the committed offset.</summary>
    public void End() => _isEnding = true;

    private void Later() => clients.Cluster.Scheduler.After(
        SimScheduler.Ms(clients.Random.Between(1, clients.Swarm.ProduceMsMax)), Round);

    private void Round()
    {
        if (IsDone)
        {
            return;
        }

        if (_isEnding || clients.Random.Next(4) == 0)
        {
            ReadCommitted();
        }
        else if (clients.Random.Next(10) == 0)
        {
            Reset();
        }
        else
        {
            Commit();
        }
    }

    private void Reset()
    {
        long number = _reset = ++_begun;
        OffsetTarget[] nothing = [new OffsetTarget(partition, -1)];
        clients.Request(_link, _to, b => b.Groups.Alter(group, nothing, false, CancellationToken.None), (end, response) =>
        {
            clients.Cluster.Trace.Note("reset", _to.Value, number, (long)end);
            Ended(number, end, end == CallEnd.Responded ? response.Error : null);
        });
    }

    private void Commit()
    {
        long number = ++_begun;
        var offset = new OffsetToStore(partition, 0, -1, number.ToString(CultureInfo.InvariantCulture));
        var commit = new OffsetCommit(group, "", 0, [offset]);
        clients.Request(_link, _to, b => b.Groups.Commit(commit, CancellationToken.None), (end, response) =>
        {
            Ended(number, end, end != CallEnd.Responded ? null : response.IsOk ? response.Value[0] : response.Error);
        });
    }

    private void Ended(long number, CallEnd end, BrokerError? error)
    {
        if (end == CallEnd.Responded && error is null)
        {
            _acknowledged = number;
            Later();
        }
        else
        {
            Find(error);
        }
    }

    private void ReadCommitted()
    {
        long least = _acknowledged;
        clients.Request(_link, _to, b => b.Groups.FetchCommitted(group, [partition], CancellationToken.None), (end, response) =>
        {
            if (end != CallEnd.Responded || !response.IsOk)
            {
                Find(end == CallEnd.Responded ? response.Error : null);
                return;
            }

            StoredOffset stored = response.Value[0];
            long found = stored.Offset < 0 ? _reset : long.Parse(stored.Metadata, CultureInfo.InvariantCulture);
            clients.Cluster.Trace.Note("committed", _to.Value, found, least, _begun);
            if (found < least || found > _begun)
            {
                throw new SimViolation(
                    "CommitsAreKept", $"group {group}: node {_to} says {found}, {least} was answered before, {_begun} is begun");
            }

            IsDone = _isEnding;
            Later();
        });
    }

    /// <summary>Follows the coordinator hint in an error, or queries any node.</summary>
    private void Find(BrokerError? error)
    {
        if (error?.Metadata.TryGetValue("coordinatorNodeId", out string? text) is true)
        {
            _to = new NodeId(int.Parse(text, CultureInfo.InvariantCulture));
            Later();
            return;
        }

        clients.Request(_link, clients.Any(), b => b.Groups.FindCoordinator(group, CancellationToken.None), (end, place) =>
        {
            _to = end == CallEnd.Responded && place.IsOk ? place.Value.Node : clients.Any();
            Later();
        });
    }
}
