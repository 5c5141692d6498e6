using System.Globalization;

namespace LogBroker.Storage.Tests;

/// <summary>The descriptors and mappings that this process holds under a directory, read from /proc.</summary>
internal static class ThisProcess
{
    /// <summary>Waits for the paths of the open files, because a prefetch closes its duplicate descriptor on another thread.</summary>
    public static Task UntilOpenFilesAsync(string root, Func<string[], bool> isExpected) =>
        Wait.UntilAsync(() => isExpected(OpenFilesUnder(root)), what: () => $"other files than {string.Join(' ', OpenFilesUnder(root))}");

    public static int DescriptorOf(string path) =>
        int.Parse(Path.GetFileName(Directory.GetFiles("/proc/self/fd").Single(f => TargetOf(f) == path)), CultureInfo.InvariantCulture);

    public static IEnumerable<string> MapsUnder(string root) =>
        File.ReadLines("/proc/self/maps").Where(line => line.Contains(root, StringComparison.Ordinal));

    private static string[] OpenFilesUnder(string root) =>
        [.. Directory.GetFiles("/proc/self/fd").Select(TargetOf).Where(path => path.StartsWith(root, StringComparison.Ordinal))];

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
