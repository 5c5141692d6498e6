using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Users, access rules and quotas as of one metadata record. A change shares what it does not touch. Immutable.</summary>
public sealed record AccessState
{
    /// <summary>None of them.</summary>
    public static AccessState Empty { get; } = new();

    /// <summary>The access rules.</summary>
    public AccessRules Rules { get; private init; } = AccessRules.Empty;

    /// <summary>What is kept of passwords.</summary>
    public ImmutableDictionary<(string User, ScramMechanism Mechanism), ScramCredential> Credentials { get; private init; } = [];

    /// <summary>The quotas.</summary>
    public ImmutableDictionary<(QuotaEntity Entity, string Key), double> Quotas { get; private init; } = [];

    /// <summary>
    /// The key from which salts of unknown users are derived. All nodes share it: a salt that differed from node to node would show
    /// that the user does not exist.
    /// </summary>
    public byte[] DecoyKey { get; private init; } = [];

    /// <summary>The state after changes.</summary>
    public AccessState With(IEnumerable<AccessChange> changes) => changes.Aggregate(this, static (state, change) => state.With(change));

    /// <summary>The mechanisms for which a user has a credential.</summary>
    public IEnumerable<ScramMechanism> MechanismsOf(string user) => ScramMechanism.All.Where(m => Credentials.ContainsKey((user, m)));

    /// <summary>The users who have a credential, in order of name.</summary>
    public IEnumerable<string> Users() => Credentials.Keys.Select(key => key.User).Distinct().Order(StringComparer.Ordinal);

    /// <summary>The quotas of each entity, in order of its text.</summary>
    public IEnumerable<(QuotaEntity Entity, Dictionary<string, double> Values)> QuotasByEntity() => Quotas
        .GroupBy(quota => quota.Key.Entity)
        .OrderBy(same => same.Key.ToString(), StringComparer.Ordinal)
        .Select(same => (same.Key, same.ToDictionary(quota => quota.Key.Key, quota => quota.Value)));

    private AccessState With(AccessChange change) => change switch
    {
        AccessChange.OfRule(var rule, var holds) => this with { Rules = Rules.With(rule, holds) },
        AccessChange.OfUser(var user, var mechanism, { } set) => this with { Credentials = Credentials.SetItem((user, mechanism), set) },
        AccessChange.OfUser(var user, var mechanism, null) => this with { Credentials = Credentials.Remove((user, mechanism)) },
        AccessChange.OfQuota(var entity, var key, { } value) => this with { Quotas = Quotas.SetItem((entity, key), value) },
        AccessChange.OfQuota(var entity, var key, null) => this with { Quotas = Quotas.Remove((entity, key)) },
        AccessChange.OfDecoyKey(var key) => this with { DecoyKey = key },
        _ => this,
    };
}
