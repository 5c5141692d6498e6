using LogBroker.Client;
using LogBroker.Mirror.Queues;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Promoting;

/// <summary>
/// Creates the source's queues in the target, at their copied progress. It runs before the topics become writable, so that a promotion
/// which is interrupted does it again, and a later one resets no queue in a topic that was promoted earlier.
/// </summary>
internal sealed class QueuePromotion(LogBrokerClient target, Action<string> notify)
{
    private const string StartKey = "share.auto.offset.reset";

    /// <summary>The settings that cannot change while a queue reads topics, with the values that apply where it stores none.</summary>
    private static readonly Dictionary<string, string> FixedSettings =
        new() { [QueueSetting.Order] = "none", ["queue.schedule"] = "false" };

    /// <exception cref="MirrorException">The target refuses a queue.</exception>
    public async Task CreateAsync(IEnumerable<QueueSnapshot> queues, CancellationToken ct)
    {
        foreach (QueueSnapshot queue in queues.Where(queue => queue.Starts.Count > 0))
        {
            try
            {
                QueueDefinition definition = await AddTopicsAsync(queue, ct);
                await ConfigureAsync(queue, definition, ct); // first, or a waiting worker's dead letters would be dropped
                bool isExact = await TryImportAsync(queue, definition, ct);
                if (!isExact)
                {
                    await ResetAsync(queue, ct);
                }

                string where = isExact ? "with its unfinished records" : "at its oldest unfinished records";
                notify($"queue {ShownValue.Of(queue.Name)} continues {where} in {string.Join(", ", queue.Topics)}");
            }
            catch (LogBrokerException e) when (e.IsRefusal())
            {
                string message = $"nothing was promoted, because the target refuses queue {ShownValue.Of(queue.Name)}: {e.Message}";
                throw new MirrorException(ExitCode.Conflict, message, "fix that, or leave the queue out with --groups");
            }
        }
    }

    /// <summary>After the promotion: deletes the snapshots that no mirror topic needs, and warns of dead letters that must wait.</summary>
    public async Task FinishAsync(IEnumerable<QueueSnapshot> queues, CancellationToken ct)
    {
        HashSet<string>? mirrors = null;
        foreach (QueueSnapshot queue in queues.Where(queue => queue.Starts.Count > 0))
        {
            try
            {
                mirrors ??= await target.Topics.ListAsync(false, ct)
                    .Where(t => t.Mirror is not null).Select(t => t.Name).ToHashSetAsync(null, ct);
                if (queue.Settings.GetValueOrDefault(QueueSetting.DeadLetterTopic) is { } topic && mirrors.Contains(topic))
                {
                    notify(QueueSnapshot.Note(queue.Name, $"its dead letters wait until {topic} is promoted too").ToString());
                }

                IReadOnlyList<GroupOffset> stored = await target.Groups.GetCommittedAsync(queue.Group, ct);
                if (stored.Count > 0 && !stored.Any(offset => mirrors.Contains(offset.Topic)))
                {
                    await target.Groups.DeleteAsync(queue.Group, validateOnly: false, ct);
                }
            }
            catch (LogBrokerException)
            {
                // The topics are promoted, and nothing reads the group's offsets any more.
            }
        }
    }

    private static bool IsFixedOtherwise(QueueSnapshot queue, QueueSetting current) =>
        FixedSettings.TryGetValue(current.Key, out string? byDefault)
        && !current.Value.Equals(queue.Settings.GetValueOrDefault(current.Key, byDefault), StringComparison.OrdinalIgnoreCase);

    private async Task<QueueDefinition> AddTopicsAsync(QueueSnapshot queue, CancellationToken ct)
    {
        QueueDefinition existing;
        try
        {
            existing = await target.Queues.GetAsync(queue.Name, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownQueue)
        {
            // It starts at the end, so that a waiting worker gets no finished record before the reset.
            var settings = FixedSettings.ToDictionary(s => s.Key, s => queue.Settings.GetValueOrDefault(s.Key, s.Value));
            settings[QueueSetting.DeadLetterTopic] = "";
            settings[StartKey] = "latest";
            if (queue.Settings.TryGetValue(QueueSetting.Filter, out string? filter))
            {
                settings[QueueSetting.Filter] = filter; // before the reset too, or that worker would get records that do not match
            }

            return await target.Queues.CreateAsync(queue.Name, queue.Topics, settings, validateOnly: false, ct);
        }

        string[] missing = [.. queue.Topics.Except(existing.Topics)];
        return missing.Length == 0 ? existing : await target.Queues.UpdateAsync(queue.Name, new() { AddTopics = missing }, false, ct);
    }

    /// <summary>Returns false if the source's state is not known, or the target cannot use it.</summary>
    private async Task<bool> TryImportAsync(QueueSnapshot queue, QueueDefinition definition, CancellationToken ct)
    {
        if (queue.States.Count < queue.Starts.Count || definition.Settings.Any(setting => IsFixedOtherwise(queue, setting)))
        {
            return false;
        }

        await target.Queues.ResetPartitionsAsync(queue.Name, queue.States.Keys.ToDictionary(p => p, _ => Position.End), false, ct);
        try
        {
            await MirrorClusters.ForEachAsync(
                queue.States, async (state, token) => await target.Mirrors.ImportQueueAsync(queue.Name, state.Key, state.Value, token), ct);
            return true;
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnsupportedVersion)
        {
            notify(QueueSnapshot.Note(queue.Name, $"finished and cancelled jobs may run again, because: {e.Message}").ToString());
            return false;
        }
    }

    /// <summary>A partition that the snapshot lacks starts at its first record.</summary>
    private async Task ResetAsync(QueueSnapshot queue, CancellationToken ct)
    {
        Dictionary<TopicPartition, Position> positions = [];
        bool hasUnfinished = false;
        foreach (string topic in queue.Topics)
        {
            IReadOnlyList<ListedOffset> firsts = await target.ListOffsetsAsync(topic, Position.Start, null, ct);
            IReadOnlyList<ListedOffset> ends = await target.ListOffsetsAsync(topic, Position.End, null, ct);
            foreach ((ListedOffset first, ListedOffset end) in firsts.Zip(ends))
            {
                var partition = new TopicPartition(topic, first.Partition);
                long start = Math.Min(queue.Starts.GetValueOrDefault(partition), end.Offset);
                positions[partition] = start > first.Offset ? Position.At(start) : Position.Start;
                hasUnfinished |= Math.Max(start, first.Offset) < end.Offset;
            }
        }

        await target.Queues.ResetPartitionsAsync(queue.Name, positions, validateOnly: false, ct);
        if (hasUnfinished && queue.Settings.GetValueOrDefault(QueueSetting.Filter) is { Length: > 0 } filter)
        {
            string text = $"its filter {ShownValue.Of(filter)} now applies to all unfinished records. If it was set or changed while jobs "
                + "were waiting, those that it does not match are skipped; to run them, widen it and use: logbroker queue reset";
            notify(QueueSnapshot.Note(queue.Name, text).ToString());
        }
    }

    private async Task ConfigureAsync(QueueSnapshot queue, QueueDefinition definition, CancellationToken ct)
    {
        Dictionary<string, string> set = [];
        List<string> unset = [];
        foreach (QueueSetting current in definition.Settings)
        {
            string? wanted = queue.Settings.GetValueOrDefault(current.Key);
            if (IsFixedOtherwise(queue, current))
            {
                string text = $"it existed in the target, and keeps {current.Key}={current.Value}; "
                    + $"the source has {wanted ?? FixedSettings[current.Key]}";
                notify(QueueSnapshot.Note(queue.Name, text).ToString());
            }
            else if (wanted is not null)
            {
                set[current.Key] = wanted;
            }
            else if (!current.IsDefault || current.Key == NewQueueSettings.IdKey) // named, or the broker might choose one
            {
                unset.Add(current.Key);
            }
        }

        await target.Queues.UpdateAsync(queue.Name, new QueueUpdate { Set = set, Unset = unset }, validateOnly: false, ct);
    }
}
