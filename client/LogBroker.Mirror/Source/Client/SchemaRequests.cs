using System.Text;
using LogBroker.Kafka;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Source.Client;

/// <summary>Follows the registry of a LogBroker through its Kafka port. After the first call it requests only what has changed.</summary>
internal sealed class SchemaRequests(BrokerRouter brokers) : ISourceRegistry
{
    private SourceRegistry _registry = new();
    private long _revision;
    private bool _hasChanged;

    /// <summary>The broker that has reported the revision. After a restart it may have an older metadata log.</summary>
    private (BrokerAddress Address, long RunningSince)? _reportedBy;

    public Func<SchemaId, CancellationToken, Task<bool>>? Lookup => null;

    public async Task<SourceRegistry?> ReadChangesAsync(CancellationToken cancellation)
    {
        for (bool hasMore = true; hasMore;)
        {
            Page? page = await brokers.UseAnyAsync(RequestAsync, cancellation);
            if (page is null && _reportedBy is null)
            {
                return null;
            }

            if (page is not { Response.ErrorCode: 0 })
            {
                brokers.OnStaleMetadata();
                throw new SourceException(SourceFailure.Unavailable, "its schemas cannot be read now, because it has no controller");
            }

            Apply(page);
            hasMore = page.Response.HasMore;
        }

        SourceRegistry? changed = _hasChanged ? _registry : null;
        _hasChanged = false;
        return changed;
    }

    private static SourceVersion VersionOf(string subject, DescribeSchemasResponse.DescribedVersion version) => new(
        new SchemaVersion(subject, version.Number, version.Id, version.IsDeleted),
        new SchemaDefinition(
            (SchemaFormat)version.Format,
            Encoding.UTF8.GetString(version.Text),
            [.. version.References.Select(r => new SubjectReference(r.Name, r.Subject, r.Number))]),
        version.SchemaGuid,
        Unsupported: null);

    private async Task<Page?> RequestAsync(BrokerConnection connection, CancellationToken cancellation)
    {
        if (!connection.Supports(KafkaApi.DescribeSchemas))
        {
            return null;
        }

        (BrokerAddress, long) broker = (connection.Address, connection.RunningSince);
        var request = new DescribeSchemasRequest { ChangedAfter = broker == _reportedBy ? _revision : 0 };
        return new Page(broker, await connection.CallAsync<DescribeSchemasResponse>(KafkaApi.DescribeSchemas, request, cancellation));
    }

    private void Apply(Page page)
    {
        if (page.Broker != _reportedBy)
        {
            _registry = new SourceRegistry();
            _reportedBy = page.Broker;
            _hasChanged = true;
        }

        _hasChanged |= page.Response.Revision != _revision;
        _revision = page.Response.Revision;
        _registry.HighestId = page.Response.HighestId;
        foreach (DescribeSchemasResponse.DescribedSubject subject in page.Response.Subjects)
        {
            _registry.Subjects[subject.Name] = subject.Versions.ToDictionary(v => v.Number, v => VersionOf(subject.Name, v));
            _registry.Levels.Remove(subject.Name);
            if (subject.Compatibility != 0)
            {
                _registry.Levels[subject.Name] = (SchemaCompatibility)subject.Compatibility;
            }
        }

        foreach (DescribeSchemasResponse.HiddenSchema schema in page.Response.Hidden)
        {
            _registry.Hidden[schema.Id] = schema.SchemaGuid;
        }
    }

    private sealed record Page((BrokerAddress Address, long RunningSince) Broker, DescribeSchemasResponse Response);
}
