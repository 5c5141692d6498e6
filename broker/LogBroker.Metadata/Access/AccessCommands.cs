using System.Security.Cryptography;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Changes users, ACLs and quotas through the controller. Thread-safe.</summary>
internal sealed class AccessCommands(ClusterView cluster, Controller controller) : IAccess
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

    private Result<AccessChange[]> Check(Func<AccessState, IEnumerable<AccessChange>> plan)
    {
        AccessChange[] changes = [.. plan(State)];
        if (changes.Select(AccessChecks.Check).FirstOrDefault(error => error is not null) is { } invalid)
        {
            return invalid;
        }

        AccessState after = State.With(changes);
        (int Count, string What)[] sizes =
            [(after.Rules.Count, "access rules"), (after.Credentials.Count, "credentials"), (after.Quotas.Count, "quotas")];
        return sizes.Max() is { Count: > AccessChecks.EntriesMax } most
            ? new BrokerError(
                ErrorCode.LimitExceeded, $"there would be {most.Count} {most.What}, at most {AccessChecks.EntriesMax} are allowed")
            : changes;
    }

    private async Task<Result<AccessChange[]>> Commit(Result<AccessChange[]> changes)
    {
        if (!changes.IsOk || changes.Value.Length == 0)
        {
            return changes;
        }

        return await controller.Commit(RecordOf(changes.Value)) is { } error ? error : changes;
    }

    private MetadataRecord.AccessChanged RecordOf(AccessChange[] changes) => new(
        State.DecoyKey.Length > 0 ? changes : [new AccessChange.OfDecoyKey(RandomNumberGenerator.GetBytes(DecoyKeyBytes)), .. changes]);
}
