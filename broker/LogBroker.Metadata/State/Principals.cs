using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The principals whose ACLs apply to a client: its user, all users, and its groups. Immutable.</summary>
public sealed class Principals(string user, IEnumerable<string> groups)
{
    private readonly HashSet<string> _all =
        [AccessRule.UserPrefix + user, AccessRule.UserPrefix + AccessRule.Any, .. groups.Select(group => AccessRule.GroupPrefix + group)];

    /// <summary>Their values in a dictionary by principal. Goes through the smaller set, as either can have thousands.</summary>
    internal IEnumerable<T> ValuesIn<T>(IReadOnlyDictionary<string, T> byPrincipal) =>
        (byPrincipal.Count < _all.Count ? byPrincipal.Keys.Where(_all.Contains) : _all.Where(byPrincipal.ContainsKey))
            .Select(principal => byPrincipal[principal]);
}
