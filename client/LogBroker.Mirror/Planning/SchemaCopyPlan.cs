using System.Collections.Concurrent;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Schemas;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Mirror.Topics;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Planning;

/// <summary>Compares the registries, and looks up the schemas of each topic's oldest and newest records in both.</summary>
/// <param name="VersionsToCopy">The versions whose id the target lacks; null if the source's registry is not read.</param>
/// <param name="Notes">The schemas that the target lacks or knows as others.</param>
internal sealed record SchemaCopyPlan(int? VersionsToCopy, IReadOnlyList<MirrorNote> Notes)
{
    private const int SampledPartitionsMax = 3;
    private const int SampleBytes = 64 * 1024;
    private const int IdsPerTopicMax = 20;

    public static async Task<SchemaCopyPlan> MakeAsync(
        MirrorClusters clusters, TopicPair[] topics, IReadOnlyDictionary<TopicPartition, long> ends, CancellationToken ct)
    {
        SourceRegistry? source = clusters.OpenRegistry() is { } registry ? await registry.ReadChangesAsync(ct) : null;
        SourceVersion[] versions = [.. source?.Versions.Where(v => !SchemaImport.IsInContext(v.Version.Subject)) ?? []];
        var matches = new ConcurrentDictionary<SchemaId, SchemaMatch>();
        await MirrorClusters.ForEachAsync(versions.DistinctBy(v => v.Version.Id), async (version, token) =>
        {
            SchemaMatch match = await clusters.Target.Schemas.CompareAsync(version, token);
            foreach (var id in version.Ids())
            {
                matches[id] = match;
            }
        }, ct);

        SchemaMatch MatchOf(SourceVersion version) => matches[new SchemaId(version.Version.Id)];
        ConcurrentBag<MirrorNote> notes = [.. versions.Select(v => NoteOn(v, MatchOf(v))).OfType<MirrorNote>()];
        await MirrorClusters.ForEachAsync(topics, async (topic, token) =>
        {
            Dictionary<string, List<SchemaId>> byFinding = [];
            foreach (SchemaId id in (await SampleAsync(clusters, topic, ends, token)).Take(IdsPerTopicMax))
            {
                string? finding = source is null ? await DescribeUnreadAsync(clusters, id, token) : Describe(id, source, matches);
                if (finding is not null)
                {
                    byFinding[finding] = [.. byFinding.GetValueOrDefault(finding, []), id];
                }
            }

            string have = source is null ? "seem to have" : "have";
            foreach ((string finding, List<SchemaId> ids) in byFinding)
            {
                notes.Add(topic.Note($"its records {have} schema {string.Join(", ", ids)}, {finding}"));
            }
        }, ct);
        return new SchemaCopyPlan(
            source is null ? null : versions.Count(v => MatchOf(v) == SchemaMatch.Missing),
            [.. notes.OrderBy(note => note.ToString(), StringComparer.Ordinal)]);
    }

    private static MirrorNote? NoteOn(SourceVersion version, SchemaMatch match)
    {
        string? problem = match == SchemaMatch.Different ? "the target knows that id as another schema"
            : version.Unsupported is { } part ? $"it has {part}, which LogBroker does not support"
            : null;
        (string subject, int number, int id, _) = version.Version;
        return problem is null
            ? null
            : new("subject " + ShownValue.Of(subject), $"version {number}, with id {id}, is not copied: {problem}");
    }

    private static string? Describe(SchemaId id, SourceRegistry source, ConcurrentDictionary<SchemaId, SchemaMatch> matches)
    {
        if (matches.TryGetValue(id, out SchemaMatch match))
        {
            return match switch
            {
                SchemaMatch.Missing => "which the target lacks; 'mirror run' copies it before them",
                SchemaMatch.Different => "which the target knows as another schema; 'mirror run' stops before them",
                _ => null,
            };
        }

        bool isHidden = id.Guid is { } guid ? source.Hidden.ContainsValue(guid) : source.Hidden.ContainsKey(id.Number);
        return isHidden
            ? "whose subject the source's user may not describe; 'mirror run' stops before them unless the target has it"
            : "which the source's registry lacks; if it is from another registry, name that with --source-registry";
    }

    private static async Task<string> DescribeUnreadAsync(MirrorClusters clusters, SchemaId id, CancellationToken ct)
    {
        string finding = await clusters.Target.Schemas.TryGetVisibleAsync(id, ct) is null
            ? "which the target lacks"
            : "which the target may know as another schema";
        return finding + (clusters.Options.CopiesSchemas ? "; to copy schemas, add --source-registry URL" : "; --no-schemas copies none");
    }

    /// <summary>Returns the schemas in the first and last batches of some partitions. An unavailable partition has none.</summary>
    private static async Task<HashSet<SchemaId>> SampleAsync(
        MirrorClusters clusters, TopicPair topic, IReadOnlyDictionary<TopicPartition, long> ends, CancellationToken ct)
    {
        HashSet<SchemaId> ids = [];
        foreach (TopicPartition partition in topic.Partitions.Where(p => ends[p] > 0).Take(SampledPartitionsMax))
        {
            SourceLeader leader = await clusters.FindLeaderAsync(partition, ct);
            long start = await clusters.GetSourceOffsetAsync(partition, SourceOffsetKind.LogStart, ct);

            // The last offset may be a transaction's marker.
            foreach (long offset in new[] { start, Math.Max(start, ends[partition] - 2) }.Distinct())
            {
                var limits = new SourceFetchLimits(SampleBytes, SampleBytes, default);
                using SourceFetch fetch = await clusters.Source.FetchAsync(leader.Broker, [leader.At(offset)], limits, ct);
                if (fetch.Partitions is [{ Error: Kafka.KafkaError.None } fetched])
                {
                    ids.UnionWith(RecordSchemas.Of(CommittedBatches.Of(fetched, offset).Bytes));
                }
            }
        }

        return ids;
    }
}
