using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>AlterClientQuotas: sets and deletes quotas, atomically per entity.</summary>
internal sealed class AlterClientQuotasHandler(IBroker broker)
    : ControllerHandler<AlterClientQuotasRequest, AlterClientQuotasResponse>(KafkaApi.AlterClientQuotas, 0, 1, broker)
{
    protected override async ValueTask<AlterClientQuotasResponse> ExecuteAsync(
        AlterClientQuotasRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation)
    {
        // Either error fails every entry; a denial takes precedence.
        forwardError = Permissions.CheckCluster(caller) ?? forwardError;
        var entries = new List<AlterClientQuotasResponse.EntryData>();
        foreach (AlterClientQuotasRequest.EntryData entry in request.Entries)
        {
            AdminError error = AdminErrors.Of(forwardError ?? await AlterAsync(entry, request.ValidateOnly, caller, cancellation));
            entries.Add(new()
            {
                ErrorCode = error.Code,
                ErrorMessage = error.Message,
                Entity = Array.ConvertAll(
                    entry.Entity, e => new AlterClientQuotasResponse.EntityData { EntityType = e.EntityType, EntityName = e.EntityName }),
            });
        }

        return new AlterClientQuotasResponse { Entries = [.. entries] };
    }

    private async Task<BrokerError?> AlterAsync(
        AlterClientQuotasRequest.EntryData entry, bool validateOnly, Caller caller, CancellationToken cancellation)
    {
        Result<QuotaEntity> entity = KafkaQuotaEntities.EntityOf(entry.Entity.Select(part => (part.EntityType, part.EntityName)));
        if (!entity.IsOk)
        {
            return entity.Error;
        }

        // As in Kafka, removing a key that does not exist is no error.
        AccessChange[] changes =
        [
            .. entry.Ops
                .Where(op => !op.Remove || QuotaKeys.All.Contains(op.Key) || Broker.Access.State.Quotas.ContainsKey((entity.Value, op.Key)))
                .Select(op => new AccessChange.OfQuota(entity.Value, op.Key, op.Remove ? null : op.Value)),
        ];
        return validateOnly
            ? changes.Select(caller.Connection.Authenticator.Principals.Check).FirstOrDefault(error => error is not null)
            : (await new AuditedChanges(Broker, caller, cancellation).ChangeAccess(_ => changes)).Error;
    }
}
