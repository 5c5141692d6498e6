using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>AlterUserScramCredentials: sets and deletes credentials, atomically per user.</summary>
internal sealed class AlterUserScramCredentialsHandler(IBroker broker)
    : ControllerHandler<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
        KafkaApi.AlterUserScramCredentials, 0, 0, broker)
{
    protected override async ValueTask<AlterUserScramCredentialsResponse> ExecuteAsync(
        AlterUserScramCredentialsRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation)
    {
        // Either error fails every user; a denial takes precedence.
        forwardError = Permissions.CheckCluster(caller) ?? forwardError;
        IEnumerable<Alteration> alterations = request.Deletions.Select(d => new Alteration(d.Name, d.Mechanism, null))
            .Concat(request.Upsertions.Select(u => new Alteration(u.Name, u.Mechanism, u)));
        var results = new List<AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult>();
        foreach (IGrouping<string, Alteration> perUser in alterations.GroupBy(alteration => alteration.User))
        {
            var changes = new List<AccessChange.OfUser>();
            AdminError error = forwardError is not null
                ? AdminErrors.Of(forwardError)
                : perUser.Select(alteration => Plan(alteration, changes)).FirstOrDefault(planned => planned.IsError);
            if (!error.IsError)
            {
                var audited = new AuditedChanges(Broker, caller, cancellation);
                error = AdminErrors.Of((await audited.ChangeAccess(state => state.RevokingOldPassword(perUser.Key, changes))).Error);
            }

            results.Add(new() { User = perUser.Key, ErrorCode = error.Code, ErrorMessage = error.Message });
        }

        return new AlterUserScramCredentialsResponse { Results = [.. results] };
    }

    /// <summary>Validates one deletion or upsertion and adds its change.</summary>
    private AdminError Plan(Alteration alteration, List<AccessChange.OfUser> changes)
    {
        if (ScramMechanism.Find(alteration.Mechanism) is not { } scram)
        {
            return AdminErrors.Create(KafkaError.UnsupportedSaslMechanism, $"mechanism {alteration.Mechanism} is neither 1 nor 2");
        }

        if (changes.Exists(change => change.Mechanism == scram))
        {
            return AdminErrors.Create(KafkaError.DuplicateResource, $"the user's {scram.Name} credential is in the request twice");
        }

        if (alteration.Set is not { } set)
        {
            changes.Add(new(alteration.User, scram, null));
            return Broker.Access.State.MechanismsOf(alteration.User).Contains(scram)
                ? AdminError.None
                : AdminErrors.Create(KafkaError.ResourceNotFound, $"the user has no {scram.Name} credential");
        }

        changes.Add(new(alteration.User, scram, scram.CredentialOf(set.SaltedPassword, set.Salt, set.Iterations)));
        string? problem = set.SaltedPassword.Length != scram.KeyBytes
            ? $"the salted password has {set.SaltedPassword.Length} bytes, but {scram.Name} requires {scram.KeyBytes}"
            : AccessChecks.Check(changes[^1])?.Message;
        return problem is null ? AdminError.None : AdminErrors.Create(KafkaError.UnacceptableCredential, problem);
    }

    private sealed record Alteration(string User, sbyte Mechanism, AlterUserScramCredentialsRequest.ScramCredentialUpsertion? Set);
}
