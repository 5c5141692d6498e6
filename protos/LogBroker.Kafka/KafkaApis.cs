namespace LogBroker.Kafka;

/// <summary>The versions of an API that can be read and written.</summary>
/// <param name="Api">The API.</param>
/// <param name="Min">The lowest version.</param>
/// <param name="Max">The highest version.</param>
/// <param name="FlexibleFrom">The first version with compact lengths and tagged fields.</param>
public sealed record KafkaApiVersions(KafkaApi Api, short Min, short Max, short FlexibleFrom);

/// <content>Lookup by API key. The table <c>All</c> is in the generated part.</content>
public static partial class KafkaApis
{
    private static readonly KafkaApiVersions?[] VersionsByKey;

    /// <summary>A static constructor runs after the field initializers of all parts of the class, so <c>All</c> is set.</summary>
    static KafkaApis() => VersionsByKey = IndexByKey();

    /// <summary>The versions of an API, or null for a key without messages here.</summary>
    public static KafkaApiVersions? Find(short key) => (ushort)key < VersionsByKey.Length ? VersionsByKey[key] : null;

    private static KafkaApiVersions?[] IndexByKey()
    {
        var byKey = new KafkaApiVersions?[All.Max(a => (short)a.Api) + 1];
        foreach (KafkaApiVersions api in All)
        {
            byKey[(short)api.Api] = api;
        }

        return byKey;
    }
}
