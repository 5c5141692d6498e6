using System.Globalization;

namespace LogBroker.Server.Metrics;

/// <summary>Measures the resident memory of this process without the pages of mapped files, which belong to the page cache.</summary>
internal static class AnonymousMemory
{
    /// <summary>Returns RssAnon where Linux reports it, and else the working set. Other systems map no segments.</summary>
    public static long ReadBytes()
    {
        // In pages: virtual size, resident size, and file-backed resident size.
        if (OperatingSystem.IsLinux() && ReadStatm().Split(' ') is [_, var residentText, var sharedText, ..]
            && long.TryParse(residentText, CultureInfo.InvariantCulture, out long resident)
            && long.TryParse(sharedText, CultureInfo.InvariantCulture, out long shared))
        {
            return Math.Max(0, resident - shared) * Environment.SystemPageSize;
        }

        return Environment.WorkingSet;
    }

    private static string ReadStatm()
    {
        try
        {
            return File.ReadAllText("/proc/self/statm");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return ""; // a sandbox hides it, or no descriptor is free
        }
    }
}
