using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Manages the settings of a <c>topic copy</c> target that can reject records. A source may hold records that its current settings reject,
/// so the copy relaxes ("lifts") such a setting when it meets such a record, and restores it at the end. Not thread-safe.
/// </summary>
internal sealed class TargetLimits(CommandContext context, LogBrokerClient client, string topic)
{
    public const string BeforeKey = "message.timestamp.before.max.ms";
    public const string TypeKey = "message.timestamp.type";
    private const string AfterKey = "message.timestamp.after.max.ms";
    private const string PolicyKey = "cleanup.policy";

    private Dictionary<string, TopicConfigEntry> _config = [];
    private bool _needsKeys;
    private long _beforeMs;
    private long _afterMs;

    /// <summary>The lifted settings' original values; null where the topic had none. The dictionary is replaced, never mutated.</summary>
    public IReadOnlyDictionary<string, string?> Originals { get; set; } = new Dictionary<string, string?>();

    /// <summary>True when the target replaces the times of records.</summary>
    public bool UsesAppendTime => ValueOf(TypeKey) == "LogAppendTime";

    /// <summary>Returns the settings that make a topic accept a record that it rejected for this reason; empty for other errors.</summary>
    public static Dictionary<string, string> SettingsFor(ErrorCode reason) => reason switch
    {
        ErrorCode.RecordTooLarge => new() { ["max.message.bytes"] = $"{Limits.BatchBytesMax}" },
        ErrorCode.InvalidTimestamp => new() { [BeforeKey] = $"{long.MaxValue}", [AfterKey] = $"{long.MaxValue}" },

        // Turning compaction off must not let retention start deleting records.
        ErrorCode.RecordWithoutKey => new() { [PolicyKey] = "delete", ["retention.ms"] = "-1", ["retention.bytes"] = "-1" },
        _ => [],
    };

    /// <summary>Loads the target's configuration.</summary>
    public void LoadConfig(TopicDescription target)
    {
        _config = target.Config.ToDictionary(c => c.Key);
        _needsKeys = ValueOf(PolicyKey).Contains("compact", StringComparison.Ordinal);
        _beforeMs = WindowMs(BeforeKey);
        _afterMs = WindowMs(AfterKey);
    }

    /// <summary>True when the broker will probably refuse a record for its key or its time. The producer checks the size itself.</summary>
    public bool MayRefuse(in ConsumedRecord record)
    {
        double aheadMs = (double)record.TimestampMs - context.Host.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return (_needsKeys && record.Key is null) || aheadMs > _afterMs || -aheadMs > _beforeMs;
    }

    /// <summary>Changes settings. It calls <paramref name="saveState"/> first, so that a run after a crash restores them.</summary>
    public async Task LiftAsync(Dictionary<string, string> settings, Action saveState)
    {
        var originals = new Dictionary<string, string?>(Originals);
        foreach (string key in settings.Keys)
        {
            originals.TryAdd(key, _config.GetValueOrDefault(key) is { Origin: ConfigOrigin.Topic } own ? own.Value : null);
        }

        Originals = originals;
        saveState();

        // Not cancellable: an abandoned request could arrive after the one that restores the settings.
        LoadConfig(await client.Topics.UpdateAsync(topic, settings));
    }

    /// <summary>Restores the lifted settings. Returns the failure, or null.</summary>
    public async Task<CliException?> RestoreAsync()
    {
        if (Originals.Count == 0)
        {
            return null;
        }

        try
        {
            await client.Topics.UpdateAsync(
                topic,
                Originals.Where(o => o.Value is not null).ToDictionary(o => o.Key, o => o.Value!),
                [.. Originals.Where(o => o.Value is null).Select(o => o.Key)]);
            context.Info($"restored {string.Join(", ", Originals.Keys)} of topic {topic}");
            Originals = new Dictionary<string, string?>();
            return null;
        }
        catch (LogBrokerException e)
        {
            IEnumerable<string> options =
                Originals.Select(o => o.Value is null ? $"--unset {o.Key}" : "--set " + ShellCommandLine.Quoted($"{o.Key}={o.Value}"));
            return new CliException(
                ErrorText.ExitOf(e),
                $"target {topic}: cannot restore its settings: {ErrorText.Of(e, context)}",
                $"in its cluster, run: logbroker topic alter {topic} {string.Join(' ', options)}");
        }
    }

    private string ValueOf(string key) => _config.GetValueOrDefault(key)?.Value ?? "";

    private long WindowMs(string key) => !UsesAppendTime && HumanUnits.TryParseMilliseconds(ValueOf(key), out long ms) ? ms : long.MaxValue;
}
