using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// A sticky, balanced assignor that runs in O(partitions log members) for identical subscriptions. Partitions stay with their owner if it
/// is still subscribed. Unassigned ones go to the least loaded member, preferably in a replica's rack. Then partitions move from the most
/// to the least loaded member while that improves the balance. With identical subscriptions, loads differ by at most one, a join moves only
/// the new member's share, and a leave moves only that member's partitions. With differing subscriptions, no single move improves the
/// result. Each instance performs one computation.
/// </summary>
internal sealed class GroupUniformAssignor
{
    /// <summary>Each pass improves the balance, so only pathological inputs hit this limit. Their result is still valid.</summary>
    private const int PassesMax = 32;

    private readonly GroupAssignorInput _input;
    private readonly int[] _firstOf;
    private readonly int[] _topicOf;
    private readonly int[] _owner;
    private readonly bool _hasRacks;
    private readonly GroupLoads _loads;
    private readonly List<int>[] _held;

    public GroupUniformAssignor(GroupAssignorInput input)
    {
        _input = input;
        _firstOf = new int[input.Topics.Count + 1];
        for (int topic = 0; topic < input.Topics.Count; topic++)
        {
            _firstOf[topic + 1] = _firstOf[topic] + input.Topics[topic].PartitionCount;
        }

        _topicOf = new int[_firstOf[^1]];
        for (int topic = 0; topic < input.Topics.Count; topic++)
        {
            Array.Fill(_topicOf, topic, _firstOf[topic], input.Topics[topic].PartitionCount);
        }

        _owner = new int[_topicOf.Length];
        Array.Fill(_owner, -1);
        _held = [.. input.Members.Select(_ => new List<int>())];
        _hasRacks = input.Members.Any(m => m.Rack.Length > 0) && input.Topics.Any(t => t.Racks.Count > 0);
        _loads = new GroupLoads(input, _hasRacks);
    }

    public GroupPartitionSet[] Assign()
    {
        KeepPreviousOwners();
        AssignUnowned();
        Balance();
        return [.. _held.Select(partitions => GroupPartitionSet.Of(partitions.Select(Id)))];
    }

    private PartitionId Id(int partition) =>
        new(_input.Topics[_topicOf[partition]].Id, partition - _firstOf[_topicOf[partition]]);

    private IReadOnlyList<string> RacksOf(int partition) =>
        _hasRacks ? _input.Topics[_topicOf[partition]].RacksOf(partition - _firstOf[_topicOf[partition]]) : [];

    private void KeepPreviousOwners()
    {
        var indexOf = new Dictionary<TopicId, int>(_input.Topics.Count);
        for (int topic = 0; topic < _input.Topics.Count; topic++)
        {
            indexOf[_input.Topics[topic].Id] = topic;
        }

        for (int member = 0; member < _input.Members.Count; member++)
        {
            foreach (PartitionId partition in _input.Members[member].Previous)
            {
                if (indexOf.TryGetValue(partition.Topic, out int topic)
                    && partition.Index < _input.Topics[topic].PartitionCount
                    && _loads.IsSubscribed(_input.Members[member].Class, topic)
                    && _owner[_firstOf[topic] + partition.Index] < 0)
                {
                    AssignTo(_firstOf[topic] + partition.Index, member);
                }
            }
        }
    }

    /// <summary>Assigns the unassigned partitions: those with the fewest subscribers first, alternating between topics.</summary>
    private void AssignUnowned()
    {
        int[] unowned = [.. Enumerable.Range(0, _owner.Length)
            .Where(p => _owner[p] < 0 && _loads.SubscribersOf(_topicOf[p]) > 0)
            .OrderBy(p => _loads.SubscribersOf(_topicOf[p]))
            .ThenBy(p => p - _firstOf[_topicOf[p]])
            .ThenBy(p => _topicOf[p])];
        if (_hasRacks)
        {
            int share = _owner.Length / Math.Max(_input.Members.Count, 1);
            foreach (int partition in unowned)
            {
                int inRack = _loads.LeastLoadedIn(_topicOf[partition], RacksOf(partition));
                if (inRack >= 0 && _loads.Of(inRack) < share)
                {
                    AssignTo(partition, inRack);
                }
            }
        }

        foreach (int partition in unowned.Where(p => _owner[p] < 0))
        {
            int least = _loads.LeastLoaded(_topicOf[partition]);
            int inRack = _loads.LeastLoadedIn(_topicOf[partition], RacksOf(partition));
            AssignTo(partition, inRack >= 0 && _loads.Of(inRack) <= _loads.Of(least) ? inRack : least);
        }
    }

    private void Balance()
    {
        bool hasMoved = true;
        for (int pass = 0; hasMoved && pass < PassesMax; pass++)
        {
            hasMoved = false;
            var donors = new SortedSet<(int Load, int Member)>();
            int[] left = new int[_held.Length];
            for (int member = 0; member < _held.Length; member++)
            {
                // Sort what moves first to the end: partitions outside the member's rack, then the highest indexes, so topics alternate.
                _held[member].Sort((one, other) => Rank(one, member).CompareTo(Rank(other, member)));
                left[member] = _held[member].Count;
                donors.Add((-left[member], member));
            }

            while (donors.Count > 0)
            {
                (int Load, int Member) most = donors.Min;
                donors.Remove(most);
                if (MoveOne(most.Member, ref left[most.Member]) is not { } receiver)
                {
                    continue; // none of its partitions can move in this pass
                }

                hasMoved = true;
                donors.Add((-_loads.Of(most.Member), most.Member));
                if (donors.Remove((1 - _loads.Of(receiver), receiver)))
                {
                    donors.Add((-_loads.Of(receiver), receiver));
                }
            }
        }
    }

    private (bool IsFar, int Number, int Topic) Rank(int partition, int member)
    {
        bool isFar = _hasRacks && _input.Members[member].Rack.Length > 0 && !RacksOf(partition).Contains(_input.Members[member].Rack);
        return (isFar, partition - _firstOf[_topicOf[partition]], _topicOf[partition]);
    }

    /// <summary>Moves the last partition in the member's list that improves the balance. Returns its new owner, or null.</summary>
    private int? MoveOne(int donor, ref int left)
    {
        List<int> held = _held[donor];
        for (left = Math.Min(left, held.Count); left > 0; left--)
        {
            int partition = held[left - 1];
            int receiver = _loads.LeastLoadedIn(_topicOf[partition], RacksOf(partition));
            if (receiver < 0 || _loads.Of(receiver) >= _loads.Of(donor) - 1)
            {
                receiver = _loads.LeastLoaded(_topicOf[partition]);
            }

            if (_loads.Of(receiver) < _loads.Of(donor) - 1)
            {
                held.RemoveAt(left - 1);
                _loads.Add(donor, -1);
                AssignTo(partition, receiver);
                return receiver;
            }
        }

        return null;
    }

    private void AssignTo(int partition, int member)
    {
        _owner[partition] = member;
        _held[member].Add(partition);
        _loads.Add(member, 1);
    }
}
