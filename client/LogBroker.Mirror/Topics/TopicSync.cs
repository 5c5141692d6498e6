using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.Mirror.Batches;
using LogBroker.Mirror.Comparing;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Topics;

/// <summary>What the mirror does with a topic.</summary>
internal enum TopicAction
{
    Create,
    Continue,
    Convert,
    Skip,
}

/// <summary>A topic after <see cref="TopicSync"/>, with the settings that were changed.</summary>
internal sealed record SyncedTopic(
    TopicPair Pair, TopicAction Action, IReadOnlyDictionary<string, string> Settings, IReadOnlyList<MirrorNote> Notes);

/// <summary>Creates mirror topics, and gives them the source's partitions and settings. It never deletes a topic.</summary>
/// <param name="clusters">The clusters.</param>
/// <param name="validateOnly">Lets the target check every change without applying it.</param>
/// <param name="convertsExisting">See <see cref="MirrorOptions.ConvertsExisting"/>.</param>
internal sealed class TopicSync(MirrorClusters clusters, bool validateOnly = false, bool convertsExisting = false)
{
    private TopicsAdmin Admin => clusters.Target.Topics;

    /// <summary>Returns one result per topic. A topic that the target refuses does not affect the others.</summary>
    public async Task<SyncedTopic[]> RunAsync(TopicListing listing, CancellationToken ct)
    {
        var configs = (await clusters.Source.GetTopicConfigsAsync([.. listing.Pairs.Select(p => p.Name)], ct)).ToDictionary(c => c.Topic);
        var results = new ConcurrentDictionary<string, SyncedTopic>();
        await MirrorClusters.ForEachAsync(listing.Pairs, async (pair, token) =>
        {
            try
            {
                IReadOnlyList<SourceSetting> settings = TopicSettings.WithNewerKeys(configs[pair.Name].Settings);
                results[pair.Name] = FindObstacle(pair, configs[pair.Name], listing) is { } obstacle
                    ? Failed(pair, obstacle)
                    : await SyncAsync(pair, TopicSettings.WithOrigin(settings, pair), token);
            }
            catch (MirrorException e)
            {
                results[pair.Name] = Failed(pair, e.MessageWithHint);
            }
            catch (LogBrokerException e) when (e.IsRefusal() && e.Reason != ErrorCode.TopicAlreadyExists)
            {
                results[pair.Name] = Failed(pair, "the target refuses it: " + e.Message);
            }
        }, ct);
        return [.. listing.Pairs.Select(p => results[p.Name])];
    }

    /// <summary>An existing mirror topic still receives records when its settings cannot be copied.</summary>
    private static SyncedTopic Failed(TopicPair pair, string why) => new(
        pair, pair.IsMirrored ? TopicAction.Continue : TopicAction.Skip, new Dictionary<string, string>(), [pair.Note(why, isError: true)]);

    private string? FindObstacle(TopicPair pair, SourceTopicConfig config, TopicListing listing)
    {
        KafkaError error = pair.Source.Error != KafkaError.None ? pair.Source.Error : config.Error;
        bool mirrorsTarget = config.Settings.Any(
            s => s is { Name: MirrorsAdmin.SourceKey, Value: { } id } && MirrorSourceId.ClusterOf(id) == listing.TargetClusterId);
        if (pair.Target is null && listing.PromotedTopic is { } promoted)
        {
            return $"it is not created, because topic {promoted} was promoted from this source, and this one may have been deleted since; "
                + "to copy it, leave out the promoted topics with --exclude-topics";
        }

        if (error == KafkaError.TopicAuthorizationFailed)
        {
            return "the source's user lacks the permission DescribeConfigs on it";
        }

        if (error != KafkaError.None)
        {
            return $"the source cannot describe it ({error})";
        }

        if (mirrorsTarget)
        {
            return "in the source it is a mirror of the target; promote it there first, or swap the two clusters";
        }

        if (pair.Mismatch is { } mismatch && !convertsExisting)
        {
            return $"{mismatch}; {MirrorException.RecopyHint}";
        }

        if (pair is { Target: not null, SourceId: null } && !convertsExisting)
        {
            return "it is not a mirror topic in the target, so nothing is copied; if it was promoted, stop the mirror or add "
                + "--exclude-topics; otherwise delete it, or see --convert-existing";
        }

        if (pair.Target?.Partitions.Count > pair.Source.Partitions.Count)
        {
            return $"{pair.PartitionMismatch}; {MirrorException.RecopyHint}";
        }

        return null;
    }

    private async Task<SyncedTopic> SyncAsync(TopicPair pair, IReadOnlyList<SourceSetting> settings, CancellationToken ct)
    {
        TopicAction action = pair switch
        {
            { Target: null } => TopicAction.Create,
            { IsMirrored: true } => TopicAction.Continue,
            _ => TopicAction.Convert,
        };
        if (action == TopicAction.Convert)
        {
            await CheckConvertibleAsync(pair, ct);
        }

        List<MirrorNote> notes = [.. settings.Select(TopicSettings.WarningOf).OfType<string>().Select(text => pair.Note(text))];
        if (!clusters.Options.CopiesSchemas || (clusters.Options.Registry is null && !TopicSettings.IsOfLogBroker(settings)))
        {
            notes.AddRange(TopicSettings.WarningsWithoutSchemas(pair.Name, settings).Select(text => pair.Note(text)));
        }

        TopicDescription before = pair.Target ?? await ApplyAsync(pair, [], isValidation: true, ct);
        Dictionary<string, string> changes = TopicSettings.ChangesOf(settings, before);
        if (action != TopicAction.Continue)
        {
            changes[MirrorsAdmin.SourceKey] = MirrorSourceId.Of(pair.SourceClusterId, pair.Source.Id);
        }

        TopicDescription after = await RemoveRefusedAsync(pair, changes, notes, ct) ?? before;
        if (action == TopicAction.Continue && after.Config.SequenceEqual(before.Config))
        {
            changes.Clear(); // the clusters only spell a value differently
        }
        else if (!validateOnly)
        {
            after = await ApplyAsync(pair, changes, isValidation: false, ct);
        }

        if (pair.PartitionMismatch is not null)
        {
            after = await Admin.AddPartitionsAsync(pair.Name, pair.Source.Partitions.Count, validateOnly, ct);
        }

        changes.Remove(MirrorsAdmin.SourceKey);
        changes.Remove(MirrorsAdmin.OriginsKey);
        changes.Remove(TopicSettings.InheritedKey);
        return new SyncedTopic(pair with { Target = after }, action, changes, notes);
    }

    /// <summary>Turns refused settings into notes. Returns the topic as the others would leave it, or null if none remain.</summary>
    private async Task<TopicDescription?> RemoveRefusedAsync(
        TopicPair pair, Dictionary<string, string> changes, List<MirrorNote> notes, CancellationToken ct)
    {
        bool IsOptional(string key) => key != MirrorsAdmin.SourceKey && changes.ContainsKey(key);
        while (changes.Count > 0)
        {
            try
            {
                return await ApplyAsync(pair, changes, isValidation: true, ct);
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.InvalidConfig && e.Details.Keys.Any(IsOptional))
            {
                foreach (string key in e.Details.Keys.Where(IsOptional))
                {
                    notes.Add(pair.Note($"the setting {key} is not copied: {e.Details[key]}"));
                    changes.Remove(key);
                }
            }
        }

        return null;
    }

    private Task<TopicDescription> ApplyAsync(TopicPair pair, Dictionary<string, string> settings, bool isValidation, CancellationToken ct)
    {
        void Configure(TopicSpec spec)
        {
            spec.Partitions = pair.Source.Partitions.Count;
            spec.ReplicationFactor = clusters.Options.ReplicationFactor;
            foreach (KeyValuePair<string, string> setting in settings)
            {
                spec.Config.Add(setting);
            }
        }

        return pair.Target is null
            ? Admin.CreateAsync(pair.Name, Configure, isValidation, ct)
            : Admin.UpdateAsync(pair.Name, settings, null, isValidation, ct);
    }

    /// <summary>Checks all partitions first, because a converted topic refuses its producers and follows the source's deletions.</summary>
    private async Task CheckConvertibleAsync(TopicPair pair, CancellationToken ct)
    {
        foreach (TopicPartition partition in pair.Partitions.Take(pair.Target!.Partitions.Count))
        {
            try
            {
                TargetLog log = await TargetLog.ReadAsync(clusters.Target, partition, ct);
                long start = await clusters.GetSourceOffsetAsync(partition, SourceOffsetKind.LogStart, ct);
                if (!log.IsNew && start > log.End)
                {
                    string why = $"the target ends at offset {log.End}, but the source starts at {start}";
                    throw new MirrorException(ExitCode.Conflict, why, MirrorException.RecopyHint);
                }

                // In a compacted topic, records lost by "promote --force" can look like superseded ones, so all keys are compared.
                long? from = pair.IsCompacted ? log.Start : null;
                if (await DivergenceCheck.RunAsync(clusters, partition, log, pair.IsCompacted, ct, from) == 0 && log.LastBatch is not null)
                {
                    throw new MirrorException(ExitCode.Conflict, "the source has none of the target's records", MirrorException.RecopyHint);
                }
            }
            catch (MirrorException e)
            {
                throw new MirrorException(e.Exit, $"it is not converted, because in {partition} {e.Message}", e.Hint);
            }
        }
    }
}
