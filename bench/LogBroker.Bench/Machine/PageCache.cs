using LogBroker.Bench.Systems;
using Microsoft.Win32.SafeHandles;

namespace LogBroker.Bench.Machine;

/// <summary>The kernel's page cache, emptied before a cold read.</summary>
public static class PageCache
{
    /// <summary>Writes everything back, then drops only the segments of one topic, in Kafka's layout or ours.</summary>
    /// <exception cref="BenchException">There is no such segment, or the kernel refused.</exception>
    public static void DropLogsBelow(string dataDirectory, string topic)
    {
        NativeFile.SyncEverything();
        string[] segments =
        [
            .. Directory.EnumerateDirectories(dataDirectory, topic + "*", SearchOption.AllDirectories)
                .SelectMany(directory => Directory.EnumerateFiles(directory, "*.log", SearchOption.AllDirectories)),
        ];
        if (segments.Length == 0)
        {
            throw new BenchException($"{dataDirectory} has no segment of the topic {topic}");
        }

        foreach (string segment in segments)
        {
            using SafeFileHandle file = File.OpenHandle(segment, share: FileShare.ReadWrite);
            if (!NativeFile.TryDropFromCache(file))
            {
                throw new BenchException($"{segment} could not be dropped from the page cache");
            }
        }
    }
}
