using System.Globalization;

namespace LogBroker.Server.Metrics;

/// <summary>Measures the resident memory of this process without the pages of mapped files, which belong to the page cache.</summary>
internal static class AnonymousMemory
{
    /// <summary>Returns RssAnon on Linux. Other systems map no segments, so their working set stands in for it.</summary>
    public static long ReadBytes()
    {
        if (!OperatingSystem.IsLinux())
        {
            return Environment.WorkingSet;
        }

        // In pages: virtual size, resident size, and file-backed resident size.
        string[] pages = File.ReadAllText("/proc/self/statm").Split(' ');
        long anonymous = long.Parse(pages[1], CultureInfo.InvariantCulture) - long.Parse(pages[2], CultureInfo.InvariantCulture);
        return anonymous * Environment.SystemPageSize;
    }
}
