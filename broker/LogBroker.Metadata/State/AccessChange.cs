using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>One change to users, ACLs or quotas. Its text is for the audit log and contains no secret. Immutable.</summary>
public abstract record AccessChange
{
    /// <summary>Adds or deletes an ACL.</summary>
    public sealed record OfRule(AccessRule Rule, bool IsAdded) : AccessChange
    {
        /// <summary>True for a Kafka client, which may add harmless rules that match nothing here. Not stored.</summary>
        public bool IsFromKafka { get; init; }

        /// <summary>
        /// For a mirror, the cluster that has or has lost the ACL; otherwise null. Such a change leaves an operator's ACL alone, and
        /// deletes a mirrored one only with its last source. It needs <see cref="ClusterFeature.MirroredAcls"/>.
        /// </summary>
        public string? MirrorSource { get; init; }
    }

    /// <summary>Sets a user's credential for one mechanism; null deletes it.</summary>
    public sealed record OfUser(string User, ScramMechanism Mechanism, ScramCredential? Credential) : AccessChange;

    /// <summary>Sets a quota; null deletes it.</summary>
    public sealed record OfQuota(QuotaEntity Entity, string Key, double? Value) : AccessChange;

    /// <summary>Sets <see cref="AccessState.DecoyKey"/>; added to a cluster's first access change.</summary>
    public sealed record OfDecoyKey(byte[] Key) : AccessChange;

    public sealed override string ToString() => this switch
    {
        OfRule { MirrorSource: { } source } change => $"{(change.IsAdded ? "added" : "deleted")} rule of source {source}: {change.Rule}",
        OfRule change => $"{(change.IsAdded ? "added" : "deleted")} rule: {change.Rule}",
        OfUser change => $"{(change.Credential is null ? "deleted" : "set")} {change.Mechanism.Name} credential of user {change.User}",
        OfQuota { Value: { } value } change => $"set quota {change.Key}={value.ToString(CultureInfo.InvariantCulture)} of {change.Entity}",
        OfQuota change => $"deleted quota {change.Key} of {change.Entity}",
        _ => "set the decoy key",
    };
}
