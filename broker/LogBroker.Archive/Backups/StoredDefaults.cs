using System.Text;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// The object with a cluster's topic defaults. They are in the nodes' configuration, not in the metadata, and decide what retention deletes
/// (A19 in docs/internals/archive.md). Calls throw the store's failures.
/// </summary>
internal static class StoredDefaults
{
    private const int BytesMax = 16 * 1024;

    private static readonly TopicConfig BuiltIn = new();

    /// <summary>The topic keys that make <paramref name="other"/> equal to <paramref name="config"/>.</summary>
    public static Dictionary<string, string> Differences(TopicConfig config, TopicConfig other) => TopicConfigKeys.All
        .Where(key => key.Show(config) != key.Show(other) && key.Apply(other, key.Show(config)).IsOk)
        .ToDictionary(key => key.Key, key => key.Show(config));

    public static Task Write(ClusterStore store, ArchiveKeys keys, TopicConfig defaults)
    {
        string lines = string.Concat(Differences(defaults, BuiltIn).Select(pair => $"{pair.Key}={pair.Value}\n"));
        return store.Put(keys.TopicDefaults, Encoding.UTF8.GetBytes("# Topic defaults that differ from the built-in ones.\n" + lines));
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
