using System.Globalization;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Storage;

namespace LogBroker.Cli;

/// <summary>
/// Checks settings, and writes their values as the broker shows them, such as 86400000 for 1d. So a comparison with the cluster needs no
/// permission to change it. Pure.
/// </summary>
internal static class SettingValues
{
    public const string ArchiveKey = DefaultKeys.ArchivesNewTopics;

    private static readonly DefaultValues BuiltIn = new();

    /// <summary>False for the keys that describe a topic's records or its mirror in one cluster.</summary>
    public static bool IsTopicKeyOfFile(string key) =>
        !TopicConfigKeys.IsState(key) || key is TopicConfigKeys.InheritedRetention or TopicConfigKeys.DeadLetters;

    public static Result<string> OfDefault(string key, string text)
    {
        if (DefaultKeys.Find(key) is not { } known)
        {
            return Invalid(DefaultKeys.UnknownKey(key));
        }

        Result<DefaultValues> applied = known.Apply(BuiltIn, text);
        return applied.IsOk ? known.Show(applied.Value) : applied.Error;
    }

    public static Result<string> OfTopic(string key, string text)
    {
        if (TopicConfigKeys.Find(key) is not { } known)
        {
            return Invalid(TopicConfigKeys.UnknownKey(key));
        }

        Result<TopicConfig> applied = known.Apply(BuiltIn.Topic, text);
        return applied.IsOk ? known.Show(applied.Value) : applied.Error;
    }

    /// <summary>The broker stores a queue's values as they are given, and checks them.</summary>
    public static Result<string> OfQueue(string key, string text)
    {
        if (key == NewQueueSettings.IdKey)
        {
            return Invalid($"{key} is chosen by the broker; leave it out");
        }

        if (key.EndsWith(".ms", StringComparison.Ordinal) && !long.TryParse(text, CultureInfo.InvariantCulture, out _)
            && HumanUnits.TryParseMilliseconds(text, out long ms))
        {
            return ms.ToString(CultureInfo.InvariantCulture);
        }

        return text;
    }

    /// <summary>The value of a key that a topic's description does not list; null for an unknown key.</summary>
    public static string? BuiltInOfTopic(string key) => TopicConfigKeys.Find(key)?.Show(BuiltIn.Topic);

    private static BrokerError Invalid(string message) => new(ErrorCode.InvalidConfig, message);
}
