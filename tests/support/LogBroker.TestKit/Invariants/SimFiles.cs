namespace LogBroker.TestKit;

/// <summary>Reads the files of a topic directly from simulated disks, bypassing the brokers.</summary>
internal static class SimFiles
{
    public static string[] Of(SimNode node, string topic) =>
        [.. node.Disk.AllFiles.Where(file => file.StartsWith($"/data/topics/{topic}~", StringComparison.Ordinal))];

    /// <summary>The directory of a simulated file. Simulated paths use forward slashes on every operating system.</summary>
    public static string DirectoryOf(string file) => file[..file.LastIndexOf('/')];

    /// <summary>The segments of the topic's first partition, oldest first.</summary>
    public static string[] SegmentsOf(SimNode node, string topic) =>
        [.. Of(node, topic).Where(file => Path.GetExtension(file) == ".log" && file.Split('/')[4] == "0")];

    /// <summary>Returns the given values that occur in any file of the topic, including files that were set aside.</summary>
    public static HashSet<byte[]> ValuesOn(IEnumerable<SimNode> nodes, string topic, IEnumerable<byte[]> values)
    {
        byte[][] files = [.. nodes.SelectMany(node => Of(node, topic).Select(node.Disk.ReadAll))];
        return [.. values.Where(value => files.Any(file => file.AsSpan().IndexOf(value) >= 0))];
    }
}
