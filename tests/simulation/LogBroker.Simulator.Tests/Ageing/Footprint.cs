using System.Text;
using System.Text.RegularExpressions;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>Measures what a simulated node and the archive's store hold. Ids and numbers are left out of the parts' names.</summary>
internal static partial class Footprint
{
    public static IEnumerable<Usage> Of(SimNode node) =>
        [RetainedHeap.Of($"heap of node {node.Id}", node.Broker!), StateOf(node), DirectoryOf(node)];

    /// <summary>Counts objects, because the size of a backup's segments depends on when compaction ran.</summary>
    public static Usage Of(SimObjectStore store)
    {
        var usage = new Usage("objects in the store", noise: 2);
        foreach (string key in store.Objects.Keys)
        {
            usage.Add(WithoutNumbers(key), 1);
        }

        return usage;
    }

    public static Usage HandlesOf(SimNode node)
    {
        var usage = new Usage($"handles of node {node.Id}", noise: 2);
        usage.Add("open files", node.Disk.OpenFiles);
        usage.Add("mappings", node.Disk.Mappings);
        return usage;
    }

    /// <summary>A disk stores and reads whole blocks, and at least one.</summary>
    public static long InBlocks(long bytes) => Math.Max(1, (bytes + SimFile.PageBytes - 1) / SimFile.PageBytes) * SimFile.PageBytes;

    public static string WithoutNumbers(string path) => Numbers().Replace(path, "#");

    private static Usage StateOf(SimNode node)
    {
        var usage = new Usage($"state store of node {node.Id}", noise: 64);
        foreach ((byte[] key, byte[] value) in node.Store.Copy())
        {
            string kind = StateKey.KindOf(key)?.ToString() ?? string.Concat(Encoding.ASCII.GetString(key).TakeWhile(char.IsAsciiLetter));
            usage.Add(kind, key.Length + value.Length);
        }

        usage.Add("tables", node.Tables.Copy().Sum(entry => entry.Key.Length + entry.Value.Length));
        return usage;
    }

    /// <summary>Leaves out the zeros that an active segment has preallocated.</summary>
    private static Usage DirectoryOf(SimNode node)
    {
        var usage = new Usage($"directory of node {node.Id}", noise: 2 * SimFile.PageBytes);
        var directories = new Stack<string>(["/data"]);
        while (directories.TryPop(out string? directory))
        {
            foreach (string name in node.Disk.PeekNames(directory))
            {
                string path = $"{directory}/{name}";
                long bytes = 0;
                if (node.Disk.PeekHasDirectory(path))
                {
                    directories.Push(path);
                }
                else
                {
                    bytes = node.Disk.ReadAll(path).AsSpan().TrimEnd((byte)0).Length;
                }

                usage.Add(WithoutNumbers(path), InBlocks(bytes));
            }
        }

        return usage;
    }

    [GeneratedRegex("[0-9a-f]{8,}|[0-9]+")]
    private static partial Regex Numbers();
}
