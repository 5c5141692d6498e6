using System.Text.RegularExpressions;

namespace LogBroker.Storage;

/// <summary>Recognizes the names that the broker gives its files and directories. It deletes no others. Pure.</summary>
public static partial class OwnFiles
{
    /// <summary>True for a segment, an index, a saved cut, <c>log-start</c> and <c>cut.signal</c>, and for their temporary files.</summary>
    public static bool IsOfLog(string name) => LogFile().IsMatch(name);

    public static bool IsOfSearchIndex(string name) => SearchIndexFile().IsMatch(name);

    /// <summary>True for anything below a topic's directory.</summary>
    internal static bool IsOfTopic(DiskEntry entry) =>
        entry.IsDirectory ? DirectoryInTopic().IsMatch(entry.Name) : IsOfLog(entry.Name) || IsOfSearchIndex(entry.Name);

    internal static bool IsOfRocksDb(DiskEntry entry) =>
        !entry.IsDirectory && (entry.Name == RocksStore.DamagedName || RocksDbFile().IsMatch(entry.Name));

    [GeneratedRegex(@"^([0-9]{20}(\.log|\.index|\.timeindex|\.cleaned|(\.[0-9]+)+\.cut)+|log-start|cut\.signal)(\.tmp)?$")]
    private static partial Regex LogFile();

    [GeneratedRegex(@"^[0-9]{20}-[0-9]{20}\.words$")]
    private static partial Regex SearchIndexFile();

    [GeneratedRegex(@"^(search|[0-9]+(\.[0-9]+~deleted|~orphaned-[0-9.]+)?)$")]
    private static partial Regex DirectoryInTopic();

    [GeneratedRegex(@"^(CURRENT|IDENTITY|LOCK|LOG(\.old\.[0-9]+)?|(MANIFEST|OPTIONS)-[0-9]+(\.dbtmp)?|[0-9]{6,}\.(sst|log|dbtmp))$")]
    private static partial Regex RocksDbFile();
}
