using LogBroker.Kafka;

namespace LogBroker.Mirror.Source.Client;

/// <summary>The request versions that the client can fill in. Kafka 2.1 and Kafka 4 each have a version in every required range.</summary>
internal static class SourceVersions
{
    /// <summary>Later versions of Fetch name topics by id.</summary>
    public const short FetchByNameMax = 12;

    /// <summary>
    /// Brokers without this version of Metadata, Kafka 2.1 to 2.3, report stale leader epochs during a reassignment, and then refuse every
    /// fetch that names one (KAFKA-9212).
    /// </summary>
    public const short MetadataWithReliableEpochsMin = 9;

    /// <summary>Returns the highest common version, or null.</summary>
    public static short? Choose(KafkaApi api, ApiVersionsResponse.ApiVersion[] offered)
    {
        (int min, int max) = api switch
        {
            KafkaApi.Metadata => (7, 12),
            KafkaApi.Fetch => (10, 13),
            KafkaApi.ListOffsets => (2, 7),
            KafkaApi.FindCoordinator => (1, 3),
            KafkaApi.OffsetFetch => (2, 7),
            KafkaApi.DescribeConfigs => (1, 4),
            KafkaApi.DescribeAcls => (1, 3),
            KafkaApi.SaslHandshake => (1, 1),
            _ => (KafkaApis.Find((short)api)!.Min, KafkaApis.Find((short)api)!.Max),
        };
        return Array.Find(offered, range => range.ApiKey == (short)api) is { } its && its.MinVersion <= max && its.MaxVersion >= min
            ? (short)Math.Min(max, its.MaxVersion)
            : null;
    }
}
