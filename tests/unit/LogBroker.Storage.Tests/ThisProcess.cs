namespace LogBroker.Storage.Tests;

/// <summary>What the kernel says that this process holds under a directory.</summary>
internal static class ThisProcess
{
    public static int DescriptorsUnder(string root) =>
        Directory.GetFiles("/proc/self/fd").Count(f => TargetOf(f).StartsWith(root, StringComparison.Ordinal));

    public static IEnumerable<string> MapsUnder(string root) =>
        File.ReadLines("/proc/self/maps").Where(line => line.Contains(root, StringComparison.Ordinal));

    /// <summary>The file behind a descriptor of this process; "" for one that another test closed meanwhile.</summary>
    private static string TargetOf(string link)
    {
        try
        {
            return File.ResolveLinkTarget(link, returnFinalTarget: false)?.FullName ?? "";
        }
        catch (FileNotFoundException)
        {
            return "";
        }
    }
}
