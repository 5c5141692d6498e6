using System.Text;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using Request = LogBroker.Kafka.DescribeSchemasRequest;
using Response = LogBroker.Kafka.DescribeSchemasResponse;

namespace LogBroker.Server.Kafka;

/// <summary>
/// DescribeSchemas, which Kafka does not have: the subjects that have changed after a revision, for a mirror. The response has every change
/// that was acknowledged before the request, so a mirror that has fetched a record also gets its schema.
/// </summary>
internal sealed class DescribeSchemasHandler(IBroker broker)
    : KafkaHandler<Request, Response>(KafkaApi.DescribeSchemas, Request.VersionMin, Request.VersionMax)
{
    /// <summary>A page ends after the subject that reaches this size.</summary>
    private const int PageBytesTarget = 1024 * 1024;

    protected override async ValueTask<Response?> RespondAsync(Request request, KafkaCall call)
    {
        if (await broker.Schemas.CatchUp(call.Aborted) is not null)
        {
            return new Response { ErrorCode = (short)KafkaError.NotController, Subjects = [], Hidden = [] };
        }

        SchemaCatalog catalog = broker.Schemas.Catalog;
        List<Response.DescribedSubject> subjects = [];
        List<Response.HiddenSchema> hidden = [];
        long revision = catalog.Revision;
        long bytes = 0;
        foreach (SubjectInfo subject in catalog.ChangedAfter(request.ChangedAfter))
        {
            StoredSchema[] schemas = [.. subject.Versions.Select(version => catalog.SchemaOf(version).Schema)];
            if (subject.Name.Length == 0 || call.Caller.MayDescribeTopic(RegistryNames.TopicOf(subject.Name)))
            {
                subjects.Add(Describe(subject, schemas));
                bytes += subject.Versions.Sum(version => (long)catalog.SchemaOf(version).Bytes);
            }
            else
            {
                hidden.AddRange(schemas.Select(schema => new Response.HiddenSchema { Id = schema.Id, SchemaGuid = schema.Guid }));
            }

            if (bytes >= PageBytesTarget)
            {
                revision = subject.Revision;
                break;
            }
        }

        return new Response
        {
            Revision = revision,
            HasMore = revision < catalog.Revision,
            HighestId = catalog.HighestGivenId,
            Subjects = [.. subjects],
            Hidden = [.. hidden],
        };
    }

    private static Response.DescribedSubject Describe(SubjectInfo subject, StoredSchema[] schemas) => new()
    {
        Name = subject.Name,
        Compatibility = (sbyte)(subject.Compatibility ?? 0),
        Versions = [.. subject.Versions.Zip(schemas, Describe)],
    };

    private static Response.DescribedVersion Describe(SchemaVersion version, StoredSchema schema) => new()
    {
        Number = version.Version,
        Id = version.Id,
        SchemaGuid = schema.Guid,
        IsDeleted = version.IsDeleted,
        Format = (sbyte)schema.Definition.Format,
        Text = Encoding.UTF8.GetBytes(schema.Definition.Text),
        References =
        [
            .. schema.Definition.References
                .Select(r => new Response.DescribedReference { Name = r.Name, Subject = r.Subject, Number = r.Version }),
        ],
    };
}
