namespace LogBroker.Storage.Tests;

/// <summary>The descriptors and mappings that this process holds under a directory, read from /proc.</summary>
internal static class ThisProcess
{
    public static int DescriptorsUnder(string root) =>
        Directory.GetFiles("/proc/self/fd").Count(f => TargetOf(f).StartsWith(root, StringComparison.Ordinal));

    public static IEnumerable<string> MapsUnder(string root) =>
        File.ReadLines("/proc/self/maps").Where(line => line.Contains(root, StringComparison.Ordinal));

    /// <summary>The file that a descriptor refers to; "" if another test has closed it meanwhile.</summary>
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
