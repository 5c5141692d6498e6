using System.CommandLine;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>The options of <c>queue create</c> and <c>queue alter</c> that give settings: common ones by name, and any by key.</summary>
/// <param name="pairsName">The name of the option that takes KEY=VALUE.</param>
internal sealed class QueueSettingOptions(string pairsName)
{
    private const string Duration = "DURATION";

    private readonly Option<string[]> _pairs = Options.Repeatable(pairsName, "-c", "KEY=VALUE", "Any setting; queue describe lists them.");

    private readonly (string Key, Option<string?> Option)[] _named =
    [
        (QueueSetting.Attempts, Options.Text("--attempts", null, "N", "Attempts before a record is dead-lettered; -1 for no limit.")),
        (QueueSetting.BackoffMs, Options.Text("--backoff", null, Duration, "The wait before the second attempt. It then doubles.")),
        (QueueSetting.BackoffMaxMs, Options.Text("--backoff-max", null, Duration, "The limit of that doubling.")),
        (QueueSetting.LockMs, Options.Text("--lock", null, Duration, "How long an unreachable worker keeps its records.")),
        (QueueSetting.TtlMs, Options.Text("--ttl", null, Duration, "Jobs expire this long after they are due, or: never.")),
        (QueueSetting.DeadLetterTopic, Options.Text("--dead-letter-topic", null, "TOPIC", "The dead-letter topic; '' drops dead records.")),
        (QueueSetting.Filter, FilterOption.Create("Deliver only records that match this query, as in search; '' delivers all.")),
    ];

    public Option[] All => [.. _named.Select(named => named.Option), _pairs];

    /// <summary>Adds the value of an option that stands for one setting, if it is given.</summary>
    /// <exception cref="CliException">The setting is also given by its key.</exception>
    public static void Add(Dictionary<string, string> settings, string key, string? value, Option option)
    {
        if (value is not null && !settings.TryAdd(key, value))
        {
            throw CliException.Usage($"{option.Name} and -c both set {key}", "leave out one of them");
        }
    }

    /// <summary>Returns the given settings. The broker checks their ranges.</summary>
    /// <exception cref="CliException">One is malformed, or given twice.</exception>
    public Dictionary<string, string> Read(ParseResult arguments)
    {
        Dictionary<string, string> settings = KeyValuePairs.Parse(arguments.GetRequiredValue(_pairs), pairsName, "queue.backoff.ms=5000");
        foreach ((string key, Option<string?> option) in _named)
        {
            string? text = key == QueueSetting.Filter ? FilterOption.Read(arguments, option) : arguments.GetValue(option);
            if (key == QueueSetting.TtlMs && text == "never")
            {
                text = "-1";
            }

            bool isTime = option.HelpName == Duration && text is not (null or "0" or "-1");
            Add(settings, key, isTime ? OutputText.Plain((long)DurationText.Parse(text!, option.Name).TotalMilliseconds) : text, option);
        }

        return settings;
    }
}
