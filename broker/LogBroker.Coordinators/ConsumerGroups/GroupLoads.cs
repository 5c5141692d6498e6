namespace LogBroker.Coordinators;

/// <summary>
/// Tracks each member's partition count and finds a topic's least loaded subscriber. A class is the set of members with the same
/// subscription. The members of a class (and of a rack within it) share a sorted set, so that finding the least loaded one takes one
/// look-up for each distinct subscription.
/// </summary>
internal sealed class GroupLoads
{
    private readonly GroupAssignorInput _input;
    private readonly int[] _loads;
    private readonly HashSet<int>[] _topicsOf;
    private readonly List<int>[] _classesOf;
    private readonly int[] _subscribers;
    private readonly SortedSet<(int Load, int Member)>[] _byClass;
    private readonly Dictionary<(int Class, string Rack), SortedSet<(int Load, int Member)>>? _byRack;

    public GroupLoads(GroupAssignorInput input, bool hasRacks)
    {
        _input = input;
        _loads = new int[input.Members.Count];
        _topicsOf = [.. input.Classes.Select(topics => topics.ToHashSet())];
        _byClass = [.. input.Classes.Select(_ => new SortedSet<(int, int)>())];
        _byRack = hasRacks ? [] : null;
        for (int member = 0; member < _loads.Length; member++)
        {
            _byClass[input.Members[member].Class].Add((0, member));
            InRack(member)?.Add((0, member));
        }

        _classesOf = [.. input.Topics.Select(_ => new List<int>())];
        _subscribers = new int[input.Topics.Count];
        for (int classId = 0; classId < input.Classes.Count; classId++)
        {
            foreach (int topic in input.Classes[classId])
            {
                _classesOf[topic].Add(classId);
                _subscribers[topic] += _byClass[classId].Count;
            }
        }
    }

    public bool IsSubscribed(int classId, int topic) => _topicsOf[classId].Contains(topic);

    public int SubscribersOf(int topic) => _subscribers[topic];

    public int Of(int member) => _loads[member];

    public void Add(int member, int change)
    {
        (int, int) before = (_loads[member], member);
        _loads[member] += change;
        (int, int) after = (_loads[member], member);
        SortedSet<(int, int)> ofClass = _byClass[_input.Members[member].Class];
        ofClass.Remove(before);
        ofClass.Add(after);
        if (InRack(member) is { } inRack)
        {
            inRack.Remove(before);
            inRack.Add(after);
        }
    }

    /// <summary>The subscriber with the fewest partitions; one must exist.</summary>
    public int LeastLoaded(int topic)
    {
        (int Load, int Member) least = (int.MaxValue, -1);
        foreach (int classId in _classesOf[topic])
        {
            least = Lower(least, _byClass[classId]);
        }

        return least.Member;
    }

    /// <summary>The subscriber in one of these racks with the fewest partitions, or -1.</summary>
    public int LeastLoadedIn(int topic, IReadOnlyList<string> racks)
    {
        (int Load, int Member) least = (int.MaxValue, -1);
        if (_byRack is null)
        {
            return -1;
        }

        foreach (string rack in racks)
        {
            foreach (int classId in _classesOf[topic])
            {
                if (_byRack.TryGetValue((classId, rack), out SortedSet<(int, int)>? members))
                {
                    least = Lower(least, members);
                }
            }
        }

        return least.Member;
    }

    private static (int Load, int Member) Lower((int Load, int Member) least, SortedSet<(int Load, int Member)> members) =>
        members.Count > 0 && members.Min.CompareTo(least) < 0 ? members.Min : least;

    private SortedSet<(int, int)>? InRack(int member)
    {
        if (_byRack is null || _input.Members[member].Rack.Length == 0)
        {
            return null;
        }

        (int, string) key = (_input.Members[member].Class, _input.Members[member].Rack);
        return _byRack.TryGetValue(key, out SortedSet<(int, int)>? members) ? members : (_byRack[key] = []);
    }
}
