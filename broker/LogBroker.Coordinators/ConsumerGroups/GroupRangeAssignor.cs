using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Co-partitions topics: among topics with the same partition count and subscribers, the partitions with one index form a unit. Subscribers
/// get equal shares of units. Leftover units go to the members that owned the most before, then in order of instance id (or member id). A
/// member keeps, up to its share, the units that it owned in most of their topics. Unassigned units go first to members with capacity in a
/// replica's rack, then in order, which gives contiguous ranges if there are no racks or previous owners. Takes O(partitions log members)
/// per set of topics. Each instance performs one computation.
/// </summary>
internal sealed class GroupRangeAssignor
{
    private readonly GroupAssignorInput _input;
    private readonly int[] _order;
    private readonly int[][] _previousOwners;
    private readonly bool _hasRacks;
    private readonly List<PartitionId>[] _assigned;
    private readonly Dictionary<string, int> _replicasByRack = new(StringComparer.Ordinal);

    public GroupRangeAssignor(GroupAssignorInput input)
    {
        _input = input;
        _order = [.. Enumerable.Range(0, input.Members.Count).OrderBy(m => input.Members[m].OrderKey, StringComparer.Ordinal)];
        _previousOwners = PreviousOwners(input);
        _hasRacks = input.Members.Any(m => m.Rack.Length > 0) && input.Topics.Any(t => t.Racks.Count > 0);
        _assigned = [.. input.Members.Select(_ => new List<PartitionId>())];
    }

    public GroupPartitionSet[] Assign()
    {
        HashSet<int> inUse = [.. _input.Members.Select(m => m.Class)];
        List<int>[] classesOf = [.. _input.Topics.Select(_ => new List<int>())];
        foreach (int classId in inUse.Order())
        {
            foreach (int topic in _input.Classes[classId])
            {
                classesOf[topic].Add(classId);
            }
        }

        foreach (IGrouping<(int, string), int> topics in Enumerable.Range(0, _input.Topics.Count)
            .Where(t => _input.Topics[t].PartitionCount > 0 && classesOf[t].Count > 0)
            .GroupBy(t => (_input.Topics[t].PartitionCount, string.Join(' ', classesOf[t]))))
        {
            HashSet<int> classes = [.. classesOf[topics.First()]];
            Distribute([.. topics], [.. _order.Where(m => classes.Contains(_input.Members[m].Class))]);
        }

        return [.. _assigned.Select(GroupPartitionSet.Of)];
    }

    /// <summary>The previous target owner by topic and partition; -1 for none.</summary>
    private static int[][] PreviousOwners(GroupAssignorInput input)
    {
        int[][] holders = [.. input.Topics.Select(t => new int[t.PartitionCount])];
        var indexOf = new Dictionary<TopicId, int>(input.Topics.Count);
        for (int topic = 0; topic < holders.Length; topic++)
        {
            Array.Fill(holders[topic], -1);
            indexOf[input.Topics[topic].Id] = topic;
        }

        for (int member = 0; member < input.Members.Count; member++)
        {
            foreach (PartitionId partition in input.Members[member].Previous)
            {
                if (indexOf.TryGetValue(partition.Topic, out int topic) && partition.Index < holders[topic].Length)
                {
                    holders[topic][partition.Index] = member;
                }
            }
        }

        return holders;
    }

    /// <summary>Distributes the units of one set of topics among its subscribers.</summary>
    private void Distribute(int[] topics, int[] members)
    {
        int units = _input.Topics[topics[0]].PartitionCount;
        Dictionary<int, List<int>> held = members.ToDictionary(m => m, _ => new List<int>());
        for (int unit = 0; unit < units; unit++)
        {
            if (PreviousOwnerOf(topics, unit, held) is { } holder)
            {
                held[holder].Add(unit);
            }
        }

        var capacity = new Dictionary<int, int>(members.Length);
        foreach (int member in members.OrderByDescending(m => held[m].Count)) // stable sort: ties keep the member order
        {
            capacity[member] = (units / members.Length) + (capacity.Count < units % members.Length ? 1 : 0);
        }

        bool[] isAssigned = new bool[units];
        void AssignUnit(int unit, int member)
        {
            isAssigned[unit] = true;
            capacity[member]--;
            _assigned[member].AddRange(topics.Select(t => new PartitionId(_input.Topics[t].Id, unit)));
        }

        foreach (int member in members)
        {
            // Give up units outside the member's rack first, then the highest indexes.
            string rack = _input.Members[member].Rack;
            foreach (int unit in held[member].OrderByDescending(u => ReplicasIn(topics, u, rack)).Take(capacity[member]).ToArray())
            {
                AssignUnit(unit, member);
            }
        }

        if (_hasRacks)
        {
            AssignByRack(topics, members, isAssigned, capacity, AssignUnit);
        }

        int next = 0;
        foreach (int member in members)
        {
            for (; capacity[member] > 0; next++)
            {
                if (!isAssigned[next])
                {
                    AssignUnit(next, member);
                }
            }
        }
    }

    /// <summary>The subscriber that held a unit in most of its topics, or null.</summary>
    private int? PreviousOwnerOf(int[] topics, int unit, Dictionary<int, List<int>> subscribers)
    {
        if (topics.Length == 1)
        {
            int only = _previousOwners[topics[0]][unit];
            return subscribers.ContainsKey(only) ? only : null;
        }

        return topics.Select(t => _previousOwners[t][unit]).Where(subscribers.ContainsKey)
            .GroupBy(m => m).MaxBy(m => m.Count())?.Key; // on a tie, the owner in the first topic
    }

    /// <summary>Gives each unassigned unit to the rack with most of its replicas, then most capacity. Members fill up in order.</summary>
    private void AssignByRack(int[] topics, int[] members, bool[] isAssigned, Dictionary<int, int> capacity, Action<int, int> assign)
    {
        var queues = members.Where(m => _input.Members[m].Rack.Length > 0 && capacity[m] > 0)
            .GroupBy(m => _input.Members[m].Rack, StringComparer.Ordinal)
            .ToDictionary(r => r.Key, r => new Queue<int>(r), StringComparer.Ordinal);
        var rackCapacity = queues.ToDictionary(q => q.Key, q => q.Value.Sum(m => capacity[m]), StringComparer.Ordinal);
        for (int unit = 0; unit < isAssigned.Length; unit++)
        {
            if (isAssigned[unit])
            {
                continue;
            }

            CountReplicasByRack(topics, unit);
            (int Near, int Free, string Rack) best = (0, 0, "");
            foreach ((string rack, int near) in _replicasByRack)
            {
                int free = rackCapacity.GetValueOrDefault(rack);
                int order = (near, free).CompareTo((best.Near, best.Free));
                bool isBetter = order == 0 ? string.CompareOrdinal(rack, best.Rack) < 0 : order > 0;
                if (free > 0 && isBetter)
                {
                    best = (near, free, rack);
                }
            }

            if (best.Near > 0)
            {
                int member = queues[best.Rack].Peek();
                assign(unit, member);
                rackCapacity[best.Rack]--;
                if (capacity[member] == 0)
                {
                    queues[best.Rack].Dequeue();
                }
            }
        }
    }

    /// <summary>In how many of its topics a unit has a replica in a rack.</summary>
    private int ReplicasIn(int[] topics, int unit, string rack) =>
        _hasRacks && rack.Length > 0 ? topics.Count(t => _input.Topics[t].RacksOf(unit).Contains(rack)) : 0;

    /// <summary>Computes <see cref="ReplicasIn"/> for every rack.</summary>
    private void CountReplicasByRack(int[] topics, int unit)
    {
        _replicasByRack.Clear();
        foreach (int topic in topics)
        {
            foreach (string rack in _input.Topics[topic].RacksOf(unit).Distinct(StringComparer.Ordinal))
            {
                _replicasByRack[rack] = _replicasByRack.GetValueOrDefault(rack) + 1;
            }
        }
    }
}
