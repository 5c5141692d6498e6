using LogBroker.Kafka;

namespace LogBroker.Mirror.Source;

/// <summary>A topic's settings, or none and an error.</summary>
internal sealed record SourceTopicConfig(string Topic, IReadOnlyList<SourceSetting> Settings, KafkaError Error = KafkaError.None);

/// <summary>A setting's effective value, which is null if it is unset or sensitive.</summary>
internal readonly record struct SourceSetting(string Name, string? Value, SettingSource Source);

/// <summary>Where a setting's value comes from, with the numbers of Kafka's protocol.</summary>
internal enum SettingSource
{
    Unknown = 0,
    Topic = 1,
    DynamicBroker = 2,
    DynamicBrokerDefault = 3,
    StaticBroker = 4,
    Default = 5,
}
