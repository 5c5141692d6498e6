using System.Security.Cryptography;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Changes users, ACLs and quotas through the controller. Thread-safe.</summary>
public sealed class AccessCommands(ClusterView cluster, Controller controller, ClusterFeatures features) : IAccess
{
    private const int DecoyKeyBytes = 32;

    private volatile bool _isKnown;

    public AccessState State => cluster.MetadataIfBootstrapped?.State.Access ?? AccessState.Empty;

    public ScramCredential? PreviousCredentialOf(string user, ScramMechanism mechanism) =>
        cluster.MetadataIfBootstrapped?.PreviousCredentials.Find(user, mechanism);

    public bool IsKnown
    {
        get
        {
            if (_isKnown || cluster.MetadataIfBootstrapped is not { Replica: var replica } metadata)
            {
                return _isKnown;
            }

            if (!replica.View.Serves && !replica.Lag.HasReachedEnd)
            {
                // An idle leader does not send its high watermark unless requested.
                replica.Consistency.RequestWatermark();
            }
            else if (metadata.Applied >= replica.Log.Bounds.End)
            {
                _isKnown = true;
            }

            return _isKnown;
        }
    }

    public async Task<Result<AccessChange[]>> Change(Func<AccessState, IEnumerable<AccessChange>> plan, CancellationToken cancellation) =>
        await controller.Run(cancellation, () => Commit(Check(plan)));

    private static IEnumerable<ClusterFeature> FeaturesOf(AccessChange.OfRule change)
    {
        if (change.MirrorSource is not null)
        {
            yield return ClusterFeature.MirroredAcls;
        }

        if (change.IsAdded && PrincipalNames.IsGroupDeny(change.Rule))
        {
            yield return ClusterFeature.GroupDeny;
        }
    }

    private Result<AccessChange[]> Check(Func<AccessState, IEnumerable<AccessChange>> plan)
    {
        AccessChange[] changes = [.. plan(State)];
        if (changes.Select(AccessChecks.Check).FirstOrDefault(error => error is not null) is { } invalid)
        {
            return invalid;
        }

        if (CheckNotPromoted(changes) is { } promoted)
        {
            return promoted;
        }

        AccessState after = State.With(changes);
        int rules = after.Rules.Count + after.MirrorSources.Values.Sum(sources => sources.Count - 1); // each source is stored with the ACL
        (int Count, string What)[] sizes =
            [(rules, "access rules"), (after.Credentials.Count, "credentials"), (after.Quotas.Count, "quotas")];
        return sizes.Max() is { Count: > AccessChecks.EntriesMax } most
            ? new BrokerError(
                ErrorCode.LimitExceeded, $"there would be {most.Count} {most.What}, at most {AccessChecks.EntriesMax} are allowed")
            : changes;
    }

    /// <summary>After a promotion, this cluster's clients depend on the ACLs, while the source may be cleared out.</summary>
    private BrokerError? CheckNotPromoted(AccessChange[] changes)
    {
        IEnumerable<string> sources = changes.OfType<AccessChange.OfRule>().Where(change => !change.IsAdded)
            .Select(change => change.MirrorSource).OfType<string>().Distinct();
        bool HasPromotedTopic(string source) =>
            cluster.Metadata.State.Catalog.Topics.Any(topic => !topic.Config.IsMirror && topic.Config.PromotedFrom == source);
        return sources.FirstOrDefault(HasPromotedTopic) is { } promoted
            ? new BrokerError(
                ErrorCode.NotAMirror,
                $"mirror_source {ShownValue.Of(promoted)}: a topic was promoted from that cluster, so its mirror removes no ACL; "
                + "delete the ACL with: logbroker acl delete")
            : null;
    }

    private async Task<Result<AccessChange[]>> Commit(Result<AccessChange[]> changes)
    {
        if (!changes.IsOk || changes.Value.Length == 0)
        {
            return changes;
        }

        foreach (ClusterFeature feature in changes.Value.OfType<AccessChange.OfRule>().SelectMany(FeaturesOf).Distinct())
        {
            if (await features.CommitUnderLock(feature) is { } refusal)
            {
                return refusal;
            }
        }

        return await controller.Commit(RecordOf(changes.Value)) is { } error ? error : changes;
    }

    private MetadataRecord.AccessChanged RecordOf(AccessChange[] changes) => new(
        State.DecoyKey.Length > 0 ? changes : [new AccessChange.OfDecoyKey(RandomNumberGenerator.GetBytes(DecoyKeyBytes)), .. changes]);
}
