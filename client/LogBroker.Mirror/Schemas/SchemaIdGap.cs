using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Schemas;

/// <summary>
/// Makes a promoted cluster skip schema ids, because clients and records may know ids of the source that were never copied. It imports one
/// soft-deleted version with the last id of the gap. A mirror in the other direction copies that like any other, and so learns of the gap.
/// </summary>
internal static class SchemaIdGap
{
    /// <summary>As after a restore: more ids than a registry can hold.</summary>
    public const int Size = 1_000_000;

    public const string Subject = "logbroker.skipped-ids";

    /// <summary>Safe to repeat: it adds no gap while the highest id is this cluster's previous one. A refusal is only reported.</summary>
    public static async Task SkipAsync(LogBrokerClient target, int sourceHighestId, Action<string> notify, CancellationToken ct)
    {
        try
        {
            string cluster = (await target.Cluster.GetMetadataAsync([], ct)).ClusterId;
            string text = $$"""{"type":"record","name":"SkippedIds","doc":"Cluster {{cluster}} was promoted.","fields":[]}""";
            int highest = Math.Max(sourceHighestId, await FindHighestIdAsync(target.Schemas, ct));
            StoredSchema? last = highest > 0 ? await target.Schemas.TryGetVisibleAsync(new SchemaId(highest), ct) : null;
            if (last?.Definition.Text.Contains(cluster, StringComparison.Ordinal) == true || highest >= int.MaxValue - (2 * Size))
            {
                return;
            }

            var end = new SchemaVersion(Subject, Version: 0, highest + Size, IsDeleted: true);
            await target.Schemas.ImportAsync(end, new SchemaDefinition(SchemaFormat.Avro, text), null, ct);
            notify($"new schemas get ids from {end.Id + 1} on");
        }
        catch (LogBrokerException e) when (e.IsRefusal())
        {
            notify($"warning: no schema ids were skipped, so a new schema may get an id that the source has used: {e.Message}");
        }
    }

    private static async Task<int> FindHighestIdAsync(SchemasAdmin registry, CancellationToken ct)
    {
        ConcurrentBag<int> ids = [0];
        IReadOnlyList<SubjectSummary> subjects = await registry.ListSubjectsAsync(includeDeleted: true, cancellationToken: ct);
        await MirrorClusters.ForEachAsync(subjects, async (subject, token) =>
        {
            IReadOnlyList<SchemaVersion> versions = await registry.AllVersionsAsync(subject.Name, token);
            ids.Add(versions.Select(version => version.Id).DefaultIfEmpty().Max());
        }, ct);
        return ids.Max();
    }
}
