using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Raft;
using Values = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace LogBroker.Metadata;

/// <summary>
/// The cluster's defaults as the metadata stores them, and the controller's rules for changing them. <see cref="EffectiveDefaults"/> has
/// the values that follow from them. docs/internals/defaults.md has the rules. Immutable.
/// </summary>
/// <param name="Set">The values that were set while the cluster ran.</param>
/// <param name="Configured">The values that were taken from the nodes' configuration. A key without one has its built-in value.</param>
/// <param name="Undecided">The keys that have not got their first value yet.</param>
/// <param name="Members">The explicit values with which each member was last started, by node id.</param>
public sealed record ClusterDefaults(
    Values Set, Values Configured, ImmutableSortedSet<string> Undecided, ImmutableSortedDictionary<int, Values> Members)
{
    private const string SetPrefix = "set/";
    private const string ConfiguredPrefix = "configured/";
    private const string UndecidedPrefix = "undecided/";
    private const string MemberPrefix = "node/";

    private static readonly Values NoValues = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>The state before any member has reported its configuration.</summary>
    public static ClusterDefaults Initial => new(
        NoValues, NoValues, DefaultKeys.All.Select(key => key.Name).ToImmutableSortedSet(StringComparer.Ordinal),
        ImmutableSortedDictionary<int, Values>.Empty);

    /// <summary>True if a node of 0.6.0 with the same configuration as some member would use another value. It never heals.</summary>
    public bool NeedsFeature => !Set.IsEmpty || Configured.Remove(DefaultKeys.ReplaceAfter).Any(stored =>
        stored.Value != DefaultKeys.Find(stored.Key)?.BuiltIn && Members.Values.Any(given => !given.ContainsKey(stored.Key)));

    /// <summary>Reads the form that <see cref="ToEntries"/> writes.</summary>
    public static ClusterDefaults FromEntries(IReadOnlyDictionary<string, string> entries)
    {
        Values After(string prefix) => entries.Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal))
            .ToImmutableSortedDictionary(entry => entry.Key[prefix.Length..], entry => entry.Value, StringComparer.Ordinal);

        var members = ImmutableSortedDictionary.CreateBuilder<int, Values>();
        foreach (string key in After(MemberPrefix).Keys)
        {
            if (int.TryParse(key, out int node))
            {
                members[node] = After($"{MemberPrefix}{node}/");
            }
        }

        var undecided = After(UndecidedPrefix).Keys.ToImmutableSortedSet(StringComparer.Ordinal);
        return new(After(SetPrefix), After(ConfiguredPrefix), undecided, members.ToImmutable());
    }

    /// <summary>Its stored form: set/KEY, configured/KEY, undecided/KEY, node/ID and node/ID/KEY.</summary>
    public Values ToEntries()
    {
        Values.Builder entries = NoValues.ToBuilder();
        void Add(string prefix, Values values) => entries.AddRange(values.Select(v => KeyValuePair.Create(prefix + v.Key, v.Value)));

        Add(SetPrefix, Set);
        Add(ConfiguredPrefix, Configured);
        entries.AddRange(Undecided.Select(key => KeyValuePair.Create(UndecidedPrefix + key, "")));
        foreach ((int node, Values given) in Members)
        {
            entries.Add($"{MemberPrefix}{node}", "");
            Add($"{MemberPrefix}{node}/", given);
        }

        return entries.ToImmutable();
    }

    /// <summary>True if both store the same.</summary>
    public bool IsSameAs(ClusterDefaults? other) => other is not null && ToEntries().SequenceEqual(other.ToEntries());

    /// <summary>True if a member is known to have been started with these explicit values.</summary>
    public bool HasReportOf(NodeId node, Values given) => Members.TryGetValue(node.Value, out Values? known) && known.SequenceEqual(given);

    /// <summary>Records the explicit values with which a member was started.</summary>
    public ClusterDefaults WithReport(NodeId node, Values given) => this with { Members = Members.SetItem(node.Value, given) };

    /// <summary>Forgets the reports of nodes that are no members, and stores the values that the members agree on.</summary>
    public ClusterDefaults Settled(IReadOnlyCollection<NodeId> members)
    {
        ClusterDefaults next = this with { Members = Members.RemoveRange(Members.Keys.Except(members.Select(node => node.Value))) };
        Values[] reports = [.. next.Members.Values];
        foreach (DefaultKey key in DefaultKeys.All)
        {
            string[] given = [.. reports.Select(report => report.GetValueOrDefault(key.Name)).OfType<string>()];
            bool isAgreed = Undecided.Contains(key.Name)
                ? reports.Length >= Quorum.Majority(members.Count)
                    && reports.DistinctBy(report => report.GetValueOrDefault(key.Name, key.BuiltIn)).Count() == 1
                : given.Length == members.Count && given.Distinct().Count() == 1;
            if (isAgreed)
            {
                next = next with
                {
                    Configured = given.Length > 0 ? next.Configured.SetItem(key.Name, given[0]) : next.Configured,
                    Undecided = next.Undecided.Remove(key.Name),
                };
            }
        }

        return next;
    }

    /// <summary>True if no member has a key in its configuration.</summary>
    public bool IsLeftOutEverywhere(string key) => !Members.Values.Any(given => given.ContainsKey(key));

    /// <summary>Removes a key's value that was set, and its configured value too if no member has the key any more.</summary>
    public ClusterDefaults Unset(string key) =>
        this with { Set = Set.Remove(key), Configured = IsLeftOutEverywhere(key) ? Configured.Remove(key) : Configured };
}
