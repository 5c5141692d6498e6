using System.Text;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// The object with a cluster's topic defaults, for a restore of metadata that has none, or by 0.6.0 (A19 in docs/internals/archive.md).
/// Calls throw the store's failures.
/// </summary>
public static class StoredDefaults
{
    private const int BytesMax = 16 * 1024;

    private static readonly TopicConfig BuiltIn = new();

    /// <summary>Writes the object unless it has these defaults, because a store may refuse to replace it.</summary>
    internal static async Task Write(ClusterStore store, ArchiveKeys keys, TopicConfig defaults)
    {
        if (await Read(store, keys) is not { } stored || TopicConfigKeys.Differences(defaults, stored).Count > 0)
        {
            string lines = string.Concat(TopicConfigKeys.Differences(defaults, BuiltIn).Select(pair => $"{pair.Key}={pair.Value}\n"));
            await store.Put(keys.TopicDefaults, Encoding.UTF8.GetBytes("# Topic defaults that differ from the built-in ones.\n" + lines));
        }
    }

    /// <summary>Returns null if the cluster has stored none.</summary>
    public static async Task<TopicConfig?> Read(ClusterStore store, ArchiveKeys keys)
    {
        var bytes = new byte[BytesMax];
        try
        {
            string text = Encoding.UTF8.GetString(bytes, 0, await store.Read(keys.TopicDefaults, 0, bytes));
            return text.Split('\n').Select(line => line.Split('=', 2)).Aggregate(BuiltIn, (config, pair) =>
                pair is [var key, var value] && TopicConfigKeys.Find(key)?.Apply(config, value) is { IsOk: true } applied
                    ? applied.Value
                    : config);
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
    }
}
