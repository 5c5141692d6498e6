using System.Collections.Immutable;
using Google.Protobuf;
using LogBroker.Protocol;
using Stored = LogBroker.Protocol.Peer.V1.StoredMetadata.Types;

namespace LogBroker.Metadata;

/// <summary>Users, ACLs and quotas as of one metadata record. Immutable; versions share unchanged data.</summary>
public sealed record AccessState
{
    /// <summary>No users, ACLs or quotas.</summary>
    public static AccessState Empty { get; } = new();

    /// <summary>The ACLs.</summary>
    public AccessRules Rules { get; private init; } = AccessRules.Empty;

    /// <summary>The clusters that mirrors have copied an ACL from. An ACL that an operator has created has no entry.</summary>
    public ImmutableDictionary<AccessRule, ImmutableHashSet<string>> MirrorSources { get; private init; } = [];

    /// <summary>The stored SCRAM credentials.</summary>
    public ImmutableDictionary<(string User, ScramMechanism Mechanism), ScramCredential> Credentials { get; private init; } = [];

    /// <summary>The quotas.</summary>
    public ImmutableDictionary<(QuotaEntity Entity, string Key), double> Quotas { get; private init; } = [];

    /// <summary>
    /// The key from which salts of unknown users are derived. All nodes share it: a salt that differed from node to node would show
    /// that the user does not exist.
    /// </summary>
    public byte[] DecoyKey { get; private init; } = [];

    /// <summary>The credentials that the broker derived from one password for all mechanisms.</summary>
    private ImmutableHashSet<(string User, ScramMechanism Mechanism)> SetTogether { get; init; } = [];

    /// <summary>
    /// The state after the changes of one record. The record does not store a credential's origin: credentials count as broker-derived if
    /// they are set for all mechanisms together, with the broker's salt length and iteration count.
    /// </summary>
    public AccessState With(IEnumerable<AccessChange> changes)
    {
        AccessChange[] all = [.. changes];
        AccessChange.OfUser[] ofUsers = [.. all.OfType<AccessChange.OfUser>()];
        var together = ofUsers
            .Where(change => change.Credential is { Salt.Length: ScramMechanism.SaltBytes, Iterations: ScramMechanism.IterationsDefault })
            .GroupBy(change => change.User, change => (change.User, change.Mechanism))
            .Where(keys => keys.Count() == ScramMechanism.All.Count)
            .SelectMany(keys => keys);
        return all.Aggregate(this, static (state, change) => state.With(change)) with
        {
            SetTogether = SetTogether.Except(ofUsers.Select(change => (change.User, change.Mechanism))).Union(together),
        };
    }

    /// <summary>
    /// Returns the changes to a user's credentials, plus the deletions that they imply. If a password was set for all mechanisms and is now
    /// replaced for only one, the other mechanism's credential is deleted, because the old password would still work there.
    /// </summary>
    public IEnumerable<AccessChange.OfUser> RevokingOldPassword(string user, IReadOnlyList<AccessChange.OfUser> changes) => changes.Concat(
        ScramMechanism.All
            .Except(changes.Select(change => change.Mechanism))
            .Where(other => SetTogether.Contains((user, other)) && changes.Any(change => change.Credential is not null))
            .Select(other => new AccessChange.OfUser(user, other, null)));

    /// <summary>The mechanisms for which a user has a credential.</summary>
    public IEnumerable<ScramMechanism> MechanismsOf(string user) => ScramMechanism.All.Where(m => Credentials.ContainsKey((user, m)));

    /// <summary>The users who have a credential, in order of name.</summary>
    public IEnumerable<string> Users() => Credentials.Keys.Select(key => key.User).Distinct().Order(StringComparer.Ordinal);

    /// <summary>The quotas grouped by entity, sorted by the entity's string form.</summary>
    public IEnumerable<(QuotaEntity Entity, Dictionary<string, double> Values)> QuotasByEntity() => Quotas
        .GroupBy(quota => quota.Key.Entity)
        .OrderBy(ofEntity => ofEntity.Key.ToString(), StringComparer.Ordinal)
        .Select(ofEntity => (ofEntity.Key, ofEntity.ToDictionary(quota => quota.Key.Key, quota => quota.Value)));

    internal static Result<AccessState> FromSnapshot(Stored.Access stored)
    {
        Result<MetadataRecord> changes = AccessChangeCodec.Read(stored.Changes.Span);
        Result<MetadataRecord> together = AccessChangeCodec.Read(stored.SetTogether.Span);
        if ((changes.Error ?? together.Error) is { } error)
        {
            return error;
        }

        IEnumerable<AccessChange.OfUser> users = ((MetadataRecord.AccessChanged)together.Value).Changes.OfType<AccessChange.OfUser>();
        return Empty.With(((MetadataRecord.AccessChanged)changes.Value).Changes) with
        {
            SetTogether = [.. users.Select(change => (change.User, change.Mechanism))],
        };
    }

    /// <summary>The changes that add one of the ACLs to another state, with its sources.</summary>
    public IEnumerable<AccessChange.OfRule> AdditionsOf(AccessRule rule) =>
        MirrorSources.TryGetValue(rule, out ImmutableHashSet<string>? sources)
            ? sources.Order(StringComparer.Ordinal).Select(source => new AccessChange.OfRule(rule, IsAdded: true) { MirrorSource = source })
            : [new AccessChange.OfRule(rule, IsAdded: true)];

    internal Stored.Access ToSnapshot() => new()
    {
        Changes = Encode(
        [
            new AccessChange.OfDecoyKey(DecoyKey),
            .. Rules.All.SelectMany(AdditionsOf),
            .. Credentials.Select(entry => new AccessChange.OfUser(entry.Key.User, entry.Key.Mechanism, entry.Value)),
            .. Quotas.Select(entry => new AccessChange.OfQuota(entry.Key.Entity, entry.Key.Key, entry.Value)),
        ]),
        SetTogether = Encode(SetTogether.Select(key => new AccessChange.OfUser(key.User, key.Mechanism, Credential: null))),
    };

    /// <summary>Sorts the changes, because the order of hashed strings differs between processes.</summary>
    private static ByteString Encode(IEnumerable<AccessChange> changes) =>
        ByteString.CopyFrom(AccessChangeCodec.Write([.. changes.OrderBy(change => change.ToString(), StringComparer.Ordinal)]));

    private AccessState With(AccessChange change) => change switch
    {
        AccessChange.OfRule(var rule, var isAdded) { MirrorSource: { } source } => WithMirrored(rule, source, isAdded),
        AccessChange.OfRule(var rule, var isAdded) =>
            this with { Rules = Rules.With(rule, isAdded), MirrorSources = MirrorSources.Remove(rule) },
        AccessChange.OfUser(var user, var mechanism, { } set) => this with { Credentials = Credentials.SetItem((user, mechanism), set) },
        AccessChange.OfUser(var user, var mechanism, null) => this with { Credentials = Credentials.Remove((user, mechanism)) },
        AccessChange.OfQuota(var entity, var key, { } value) => this with { Quotas = Quotas.SetItem((entity, key), value) },
        AccessChange.OfQuota(var entity, var key, null) => this with { Quotas = Quotas.Remove((entity, key)) },
        AccessChange.OfDecoyKey(var key) => this with { DecoyKey = key },
        _ => this,
    };

    private AccessState WithMirrored(AccessRule rule, string source, bool isAdded)
    {
        ImmutableHashSet<string> before = MirrorSources.GetValueOrDefault(rule, []);
        if (before.IsEmpty && Rules.Contains(rule))
        {
            return this; // an operator has created it
        }

        ImmutableHashSet<string> after = isAdded ? before.Add(source) : before.Remove(source);
        return this with
        {
            Rules = Rules.With(rule, isAdded: !after.IsEmpty),
            MirrorSources = after.IsEmpty ? MirrorSources.Remove(rule) : MirrorSources.SetItem(rule, after),
        };
    }
}
